package io.leasefs.fuse.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReceiverGateTest {
  private static final int CALLER = 7;

  private ReceiverGate gate = new ReceiverGate(Duration.ofHours(1));

  @Test
  void spareThreadsWaitUntilASecondCallerAppears() throws Exception {
    serveAStreakAndReceive(CALLER);
    Thread first = spare();
    Thread second = spare();
    gate.receivedCleanUp();
    serveAStreakAndReceive(CALLER);
    assertThat(first.isAlive() && second.isAlive()).isTrue();

    gate.received(CALLER + 1);
    assertPass(first, second);
  }

  @Test
  void spareThreadsReplaceABlockedOne() throws Exception {
    gate = new ReceiverGate(Duration.ofMillis(100));
    serveAStreakAndReceive(CALLER);
    Thread first = spare();
    Thread second = spare();
    gate.received(CALLER);
    assertPass(first, second);
  }

  @Test
  void unknownCallersMayBeDifferentOnes() throws Exception {
    serveAStreakAndReceive(0);
    assertPass(spare());
  }

  @Test
  void interruptOfTheCheckingThreadLeavesNoOtherWaiting() throws Exception {
    serveAStreakAndReceive(CALLER);
    Thread first = spare();
    Thread second = spare();
    first.interrupt();
    assertPass(first, second);
  }

  private void serveAStreakAndReceive(int caller) {
    for (int i = 0; i < ReceiverGate.STREAK; i++) {
      gate.enter();
      gate.received(caller);
    }
    gate.enter();
  }

  /** Returns a thread that waits at the gate or has passed it. */
  private Thread spare() throws InterruptedException {
    Thread thread = Thread.ofPlatform().daemon().start(gate::enter);
    while (thread.getState() == Thread.State.RUNNABLE
        || thread.getState() == Thread.State.BLOCKED) {
      thread.join(1);
    }
    return thread;
  }

  private static void assertPass(Thread... threads) throws InterruptedException {
    for (Thread thread : threads) {
      assertThat(thread.join(Duration.ofSeconds(20))).isTrue();
    }
  }
}
