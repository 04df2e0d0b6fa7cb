package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ControlQueueTest {
  private final ManualClock clock = new ManualClock();
  private final ArrayDeque<Runnable> thread = new ArrayDeque<>();
  private final ControlQueue queue =
      new ControlQueue(ControlQueue.Threads.of(thread::add), clock, 10_000, Runnable::run);
  private int requestsServed;

  @Test
  void requestsGetAQuarterOfTheTimeWhileUrgentTasksNeverEnd() {
    queue.urgent(this::endlessUrgentWork);
    addRequests(5_000);

    runUntilMillis(4_000);

    assertThat(requestsServed).isBetween(950, 1_000);
  }

  @Test
  void pauseDuringAnUrgentTaskDoesNotHoldUpTheNextForLong() {
    addRequests(5_000);
    for (int i = 0; i < 100; i++) {
      queue.urgent(() -> {});
    }
    queue.urgent(() -> clock.passMillis(3_000));
    CompletableFuture<Integer> servedBeforeHeartbeat = new CompletableFuture<>();
    queue.urgent(() -> servedBeforeHeartbeat.complete(requestsServed));

    runUntilMillis(4_000);

    assertThat(servedBeforeHeartbeat).isCompletedWithValue(100);
  }

  private void endlessUrgentWork() {
    clock.passMillis(1);
    queue.urgent(this::endlessUrgentWork);
  }

  private void addRequests(int count) {
    for (int i = 0; i < count; i++) {
      queue.request(
          new CompletableFuture<>(),
          () -> {
            clock.passMillis(1);
            requestsServed++;
          });
    }
  }

  private void runUntilMillis(long millis) {
    while (clock.wallMillis() < millis) {
      thread.remove().run();
    }
  }
}
