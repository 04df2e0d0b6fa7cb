package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WaitingTest {
  @Test
  void retriesEndAfterNinetySecondsOnTheGivenClock() {
    AtomicLong nanos = new AtomicLong();
    assertThatThrownBy(() ->
            Waiting.retry(
                () -> {
                  nanos.addAndGet(Duration.ofSeconds(40).toNanos());
                  throw new LeaseFsException(ErrorCode.TIMED_OUT, "no answer");
                },
                nanos::get))
        .isInstanceOf(Violation.class)
        .hasMessageContaining("after 90 s");
    assertThat(Duration.ofNanos(nanos.get())).hasSeconds(120);
  }
}
