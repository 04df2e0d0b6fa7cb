package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How seeds draw their workloads. */
class WorkloadTest {
  private static final int SEEDS = 2_000;
  private static final Set<Set<Workload>> TOGETHER =
      Set.of(
          Set.of(Workload.LOCKS, Workload.RANGE_LOCKS),
          Set.of(Workload.BUCKETS, Workload.CONTENTS));

  @ParameterizedTest
  @ValueSource(longs = {1, 20_000_001})
  void everyPairMeetsOftenAndIndependently(long first) {
    List<Set<Workload>> draws =
        LongStream.range(first, first + SEEDS).mapToObj(Workload::draw).toList();
    // These runs have loads of their own, and ignore the other workloads.
    Set<Workload> combined =
        EnumSet.complementOf(EnumSet.of(Workload.OVERLOAD, Workload.BLACKOUT, Workload.SHORTAGE));
    for (Workload one : combined) {
      for (Workload other : combined) {
        if (one != other && !TOGETHER.contains(Set.of(one, other))) {
          double expected = share(draws, Set.of(one)) * share(draws, Set.of(other));
          assertThat(share(draws, Set.of(one, other)))
              .as("%s with %s", one, other)
              .isGreaterThan(1.0 / 25)
              .isBetween(0.7 * expected, 1.3 * expected);
        }
      }
    }
  }

  @Test
  void workloadsThatBelongTogetherRunInTheSameSeeds() {
    assertThat(LongStream.rangeClosed(1, SEEDS).mapToObj(Workload::draw))
        .allMatch(drawn -> drawn.contains(Workload.LOCKS) == drawn.contains(Workload.RANGE_LOCKS))
        .allMatch(drawn -> drawn.contains(Workload.BUCKETS) == drawn.contains(Workload.CONTENTS));
  }

  private static double share(List<Set<Workload>> draws, Set<Workload> together) {
    return (double) draws.stream().filter(drawn -> drawn.containsAll(together)).count() / SEEDS;
  }
}
