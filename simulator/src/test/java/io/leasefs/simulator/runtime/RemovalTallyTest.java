package io.leasefs.simulator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class RemovalTallyTest {
  @Test
  void onlyALongRangeMissesTheReasonsThatItNeverReached() {
    RemovalTally tally = new RemovalTally();
    tally.add(new Coverage(Map.of(), Map.of(), Map.of("purged", 7L), Map.of()));
    for (long runs = 1; runs < RemovalTally.LONG_RANGE; runs++) {
      assertThat(tally.missed()).isEmpty();
      tally.add(new Coverage());
    }
    assertThat(tally.runsReaching()).containsEntry("purged", 1L).containsEntry("excess", 0L);
    assertThat(tally.missed())
        .contains("excess", "ordered")
        .doesNotContain("purged", "ordered_during_copy");
  }
}
