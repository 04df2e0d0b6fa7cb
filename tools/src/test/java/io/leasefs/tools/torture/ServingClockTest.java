package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ServingClockTest {
  private final AtomicLong now = new AtomicLong();
  private final ServingClock clock = new ServingClock(now::get, Duration.ofNanos(100));

  @Test
  void outagesDoNotCount() {
    now.set(10);
    clock.pause();
    now.set(90);
    clock.pause();
    now.set(170);
    assertThat(clock.nanos()).isEqualTo(10);
    clock.resume();
    now.set(175);
    assertThat(clock.nanos()).isEqualTo(15);
  }

  @Test
  void anOutageThatDoesNotEndCountsAfterItsLimit() {
    clock.pause();
    now.set(130);
    assertThat(clock.nanos()).isEqualTo(30);
  }
}
