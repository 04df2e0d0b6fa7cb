package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReplayEstimateTest {
  @Test
  void replayIsSlowUntilItsEndIsNear() {
    assertThat(samples(1_200, 100, 200, 300, 400)).containsExactly(false, true, true, false);
  }

  @Test
  void onePauseDoesNotMakeItSlow() {
    assertThat(samples(5_000, 1_000, 1_000, 2_000)).containsOnly(false);
  }

  @Test
  void fewWaitingEntriesAreNoReplay() {
    assertThat(samples(110, 100, 100, 100, 100)).containsOnly(false);
  }

  private static List<Boolean> samples(long committed, long... applied) {
    ReplayEstimate estimate = new ReplayEstimate(8);
    return LongStream.of(applied).mapToObj(index -> estimate.sample(index, committed)).toList();
  }
}
