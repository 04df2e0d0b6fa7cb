package io.leasefs.client.buffer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FramePermitsTest {
  private static final long HOUR = 3_600_000_000_000L;

  private final CompletableFuture<Boolean> first = new CompletableFuture<>();

  @Test
  void aFrameWaitsUntilAnotherEnds() throws InterruptedException {
    FramePermits permits = new FramePermits(1, HOUR);
    var unused = permits.send(() -> first);
    AtomicBoolean sent = new AtomicBoolean();
    Thread second = new Thread(() -> sent.set(sendAnswered(permits)));
    second.start();
    while (second.isAlive() && second.getState() != Thread.State.WAITING) {
      Thread.sleep(1);
    }
    assertThat(sent).isFalse();
    first.completeExceptionally(new IllegalStateException("refused"));
    second.join();
    assertThat(sent).isTrue();
  }

  @Test
  void anUnansweredFrameLosesItsPermit() {
    FramePermits permits = new FramePermits(1, 1_000_000);
    assertThat(permits.send(() -> first)).isNotDone();
    assertThat(sendAnswered(permits)).isTrue();
  }

  @Test
  void aFrameKeepsItsPermitWhileOthersAreAcknowledgedLate() {
    Queue<Runnable> timers = new ArrayDeque<>();
    FramePermits permits = new FramePermits(1, timers::add);
    assertThat(permits.send(() -> first)).isNotDone();
    timers.remove().run();
    assertThat(permits.send(CompletableFuture<Boolean>::new)).isNotDone();

    first.complete(true);
    timers.remove().run();
    assertThat(permits.available()).isZero();
    timers.remove().run();
    assertThat(permits.available()).isOne();
    assertThat(timers).isEmpty();
  }

  @Test
  void anInterruptEndsTheWaitAndStaysSet() {
    Thread.currentThread().interrupt();
    assertThat(sendAnswered(new FramePermits(0, HOUR))).isTrue();
    assertThat(Thread.interrupted()).isTrue();
  }

  private static boolean sendAnswered(FramePermits permits) {
    return permits.send(() -> CompletableFuture.completedFuture(true)).join();
  }
}
