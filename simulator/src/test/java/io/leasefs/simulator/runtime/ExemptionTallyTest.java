package io.leasefs.simulator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExemptionTallyTest {
  private final ExemptionTally tally = new ExemptionTally();

  /** The limits were computed separately, with exact fractions. */
  @ParameterizedTest
  @CsvSource({"0, 0", "1, 1", "3, 3", "4, 3", "20, 6", "500, 28", "2000, 73"})
  void limitIsTheBinomialQuantile(long runs, long limit) {
    assertThat(ExemptionTally.limit(runs, 0.02)).isEqualTo(limit);
  }

  @Test
  void limitOfALongRangeIsCloseToTheShare() {
    assertThat(ExemptionTally.limit(1_000_000, 0.02)).isBetween(20_600L, 20_700L);
  }

  @Test
  void runCountsOnceHoweverOftenItUsesAnExemption() {
    tally.add(using(Exemption.I7_PAUSED, 10_000));

    assertThat(tally.runsUsing()).isEqualTo(Map.of("I7.paused", 1));
    assertThat(tally.excesses()).isEmpty();
  }

  @Test
  void oneRunBeyondTheLimitIsAnExcess() {
    long limit = ExemptionTally.limit(500, Exemption.I7_PAUSED.maxShare());
    for (int run = 1; run < 500; run++) {
      tally.add(run <= limit ? using(Exemption.I7_PAUSED, 1) : new Coverage());
    }
    assertThat(tally.excesses()).isEmpty();

    tally.add(using(Exemption.I7_PAUSED, 1));

    assertThat(tally.excesses())
        .containsExactly(
            "the exemption I7.paused is used by %s of 500 schedules, and its limit is %s"
                .formatted(limit + 1, limit));
  }

  private static Coverage using(Exemption exemption, long times) {
    return new Coverage(Map.of(), Map.of(exemption.label(), times), Map.of(), Map.of());
  }
}
