package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapLimitTest {
  private double live = 0.75;
  private long objects = 1_000;
  private final HeapLimit limit = new HeapLimit(() -> live, () -> objects);

  @Test
  void deletingMakesRoomBeforeTheHeapShrinks() {
    assertThat(limit.isReached()).isFalse();
    live = 0.85;
    assertThat(limit.isReached()).isTrue();
    objects = 900;
    assertThat(limit.isReached()).isFalse();
    objects = 1_000;
    assertThat(limit.isReached()).isTrue();
    live = 0.5;
    assertThat(limit.isReached()).isFalse();
  }
}
