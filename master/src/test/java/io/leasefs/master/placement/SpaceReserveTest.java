package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SpaceReserveTest {
  @Test
  void replicasThatShareBlocksReserveNoMoreThanThoseOfAFullDisk() {
    assertThat(SpaceReserve.WRITES.bytes(100L << 30, 40)).isEqualTo((5L << 30) + (64 << 20));
  }
}
