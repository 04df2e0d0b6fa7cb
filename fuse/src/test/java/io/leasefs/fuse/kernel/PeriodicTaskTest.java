package io.leasefs.fuse.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {
  @Test
  void aTaskThatFailsRunsAgain() throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(3);
    try (ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor()) {
      PeriodicTask.start(
          timer,
          1,
          () -> {
            runs.countDown();
            throw new IllegalStateException("planted by the test");
          });
      assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
    }
  }
}
