package io.leasefs.client.blocking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ThreadSchedulerTest {
  @Test
  void runsDueTasksSkipsCancelledOnesAndRunsTheRestAtClose() throws InterruptedException {
    LinkedBlockingQueue<String> ran = new LinkedBlockingQueue<>();
    try (ThreadScheduler scheduler = new ThreadScheduler()) {
      scheduler.after(Long.MAX_VALUE, () -> ran.add("at close"));
      scheduler.after(
          0,
          () -> {
            scheduler.after(1_000_000, () -> ran.add("cancelled")).cancel();
            scheduler.after(5_000_000, () -> ran.add("due"));
          });
      assertThat(ran.take()).isEqualTo("due");
    }
    assertThat(ran.take()).isEqualTo("at close");
    assertThat(ran).isEmpty();
  }

  @Test
  void aTaskScheduledAfterCloseRunsOutsideTheCallersStack() throws InterruptedException {
    LinkedBlockingQueue<Thread> ran = new LinkedBlockingQueue<>();
    ThreadScheduler scheduler = new ThreadScheduler();
    scheduler.close();
    scheduler.after(Long.MAX_VALUE, () -> ran.add(Thread.currentThread()));
    assertThat(ran.take()).isNotSameAs(Thread.currentThread());
  }
}
