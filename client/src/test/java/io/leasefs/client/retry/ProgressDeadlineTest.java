package io.leasefs.client.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.peer.FailureDetector;
import org.junit.jupiter.api.Test;

class ProgressDeadlineTest {
  private final ProgressDeadline deadline = new ProgressDeadline(20, 0);

  @Test
  void aRecoveryStaysExcusedAfterAnotherFailureButAQueueDoesNot() {
    deadline.attemptFailed();
    deadline.recovering(3);
    deadline.recovering(15);
    deadline.queued(18);
    assertThat(deadline.expiresAt()).isEqualTo(38);

    deadline.attemptFailed();
    assertThat(deadline.expiresAt()).isEqualTo(32);
  }

  @Test
  void aChangeOfTheChunkExcusesOnlyTheConfirmedTimeInQueuesOfItsOwnAttempt() {
    deadline.attemptFailed();
    deadline.queued(1);
    deadline.queued(4);
    deadline.attemptFailed();
    deadline.queued(6);
    deadline.queued(16);
    deadline.chunkChanged();
    deadline.chunkChanged();
    deadline.attemptFailed();
    assertThat(deadline.expiresAt()).isEqualTo(30);
  }

  @Test
  void timeInTheClientsOwnQueueIsExcusedOnceWhateverFailsAfterwards() {
    deadline.queuedInClient(50);
    assertThat(deadline.expiresAt()).isEqualTo(70);
    deadline.attemptFailed();
    assertThat(deadline.expiresAt()).isEqualTo(70);

    deadline.queuedInClient(5);
    deadline.attemptFailed();
    assertThat(deadline.expiresAt()).isEqualTo(75);
  }

  @Test
  void anEndlessQueueInTheClientStillEndsTheOperation() {
    for (int i = 0; i < 10; i++) {
      deadline.queuedInClient(FailureDetector.MAX_WAIT_NANOS / 4);
    }
    assertThat(deadline.expiresAt()).isEqualTo(FailureDetector.MAX_WAIT_NANOS + 20);
  }

  @Test
  void endlessRecoveriesStillEndTheOperation() {
    long length = FailureDetector.MAX_WAIT_NANOS / 4;
    deadline.attemptFailed();
    for (int i = 0; i < 10; i++) {
      deadline.recovering(i * length);
      deadline.recovering((i + 1) * length);
      deadline.attemptFailed();
    }
    assertThat(deadline.expiresAt()).isEqualTo(FailureDetector.MAX_WAIT_NANOS + 20);
  }
}
