package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TallyTest {
  @Test
  void operationThatNeverRanIsAFailure() {
    Tally tally = new Tally(_ -> {});
    tally.add("rename", 1);
    tally.add("drain", 0);
    tally.interrupted("drain", "timed out");
    assertThat(tally.hasEverythingRun()).isFalse();
    assertThat(tally.report(Map.of()).failures())
        .containsExactly("operations that never ran: drain");

    tally.add("drain", 1);
    assertThat(tally.hasEverythingRun()).isTrue();
    assertThat(tally.report(Map.of()).failures()).isEmpty();
  }
}
