package io.leasefs.master.log.ratis;

import static io.leasefs.master.log.ratis.FollowerPace.BATCH_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FollowerPaceTest {
  private static final long START = -5 * BATCH_NANOS;

  private final FollowerPace pace = new FollowerPace(START);

  /** Commits ten entries per batch interval, and counts the messages to the follower. */
  private int messagesFor1000Entries(int entriesBehind) {
    int messages = 0;
    for (int index = 1; index <= 1000; index++) {
      long now = START + index * BATCH_NANOS / 10;
      if (pace.delayNanos(now) == 0) {
        pace.entriesSent(now);
        messages++;
      }
      pace.observe(index, index - entriesBehind);
    }
    return messages;
  }

  @Test
  void followerOfTheMajorityGetsEachEntryAtOnce() {
    assertThat(messagesFor1000Entries(0)).isEqualTo(1000);
  }

  @Test
  void followerThatCommitsDoNotWaitForGetsBatches() {
    assertThat(messagesFor1000Entries(1)).isEqualTo(100);
  }

  @Test
  void lateAnswerDoesNotEndTheBatchesButOneThatCompletesAMajorityDoes() {
    pace.entriesSent(START);
    pace.observe(7, 6);

    pace.observe(7, 7);
    assertThat(pace.delayNanos(START + 1)).isEqualTo(BATCH_NANOS - 1);

    pace.observe(8, 8);
    assertThat(pace.delayNanos(START + 1)).isZero();
  }

  @Test
  void entryAfterAPauseIsSentAtOnce() {
    pace.entriesSent(START);
    pace.observe(7, 6);

    assertThat(pace.delayNanos(START + BATCH_NANOS)).isZero();
  }
}
