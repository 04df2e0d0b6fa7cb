package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WaitingProgressTest {
  private long now;
  private final Waiting waiting = new Waiting("copies", 2, () -> now);

  @Test
  void progressRestartsTheLimit() {
    assertThat(poll(3, 3, 2, 2, 1, 0)).isTrue();
  }

  @Test
  void workThatReturnsIsNoProgress() {
    assertThat(poll(2, 3, 2, 3, 2, 0)).isFalse();
  }

  /** Each poll takes one nanosecond and finds the next amount of work. */
  private boolean poll(long... remaining) {
    return waiting.within(() -> {
      long left = remaining[(int) now++];
      waiting.reportRemaining(left);
      return left == 0;
    });
  }
}
