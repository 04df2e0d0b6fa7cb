package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;

class RememberedSignalTest {
  @Test
  void signalsBeforeAWaitEndThatWaitOnly() throws InterruptedException {
    AwaitForSignal signal = new RememberedSignal("b");
    signal.signal();
    signal.signal();

    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isTrue();
    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
  }
}
