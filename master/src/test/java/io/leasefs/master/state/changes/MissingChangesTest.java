package io.leasefs.master.state.changes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MissingChangesTest {
  @Test
  void aHolderKeepsItsTimesUnlessItsLeaderIsBehind() {
    MissingChanges missing = new MissingChanges();
    missing.dated(500_000, 1);
    assertThat(missing.inOrder(499_800, 500_001)).isEqualTo(499_800);
    assertThat(missing.inOrder(469_800, 470_000)).isEqualTo(500_000);
    assertThat(missing.inOrder(499_900, 500_002)).isEqualTo(500_000);
    assertThat(missing.inOrder(100_000, 100_000)).isEqualTo(100_000);
  }
}
