package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How seeds draw their workloads. */
class WorkloadTest {
  private static final int SEEDS = 2_000;

  @ParameterizedTest
  @ValueSource(longs = {1, 20_000_001})
  void everyPairMeetsOftenAndIndependently(long first) {
    List<Set<Workload>> draws =
        LongStream.range(first, first + SEEDS).mapToObj(Workload::draw).toList();
    for (Workload one : Workload.values()) {
      for (Workload other : Workload.values()) {
        if (one != other) {
          double expected = share(draws, Set.of(one)) * share(draws, Set.of(other));
          assertThat(share(draws, Set.of(one, other)))
              .as("%s with %s", one, other)
              .isGreaterThan(1.0 / 25)
              .isBetween(0.7 * expected, 1.3 * expected);
        }
      }
    }
  }

  private static double share(List<Set<Workload>> draws, Set<Workload> together) {
    return (double) draws.stream().filter(drawn -> drawn.containsAll(together)).count() / SEEDS;
  }
}
