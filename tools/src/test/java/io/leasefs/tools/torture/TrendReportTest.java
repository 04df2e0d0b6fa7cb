package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TrendReportTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void slowLeakFailsAlthoughBurstsAreFarLarger() {
    assertThat(failures(Resource.HEAP, minute -> minute % 10 == 9 ? 300 : 30 + minute / 2.0))
        .containsExactly("cs1: live heap (MiB) did not level off: [32.5, 37.5, 42.5, 47.5]");
  }

  @Test
  void oneMoreThreadOrDescriptorEveryMinuteFails() {
    assertThat(failures(Resource.THREADS, minute -> 100 + minute)).hasSize(1);
    assertThat(failures(Resource.DESCRIPTORS, minute -> 100 + minute)).hasSize(1);
  }

  @Test
  void warmUpPasses() {
    assertThat(failures(Resource.NATIVE, minute -> 400 - 300 * Math.exp(-minute / 7.0))).isEmpty();
  }

  @Test
  void singleRisePassesWheneverItComes() {
    for (int i = 0; i < 40; i++) {
      int elected = i;
      assertThat(failures(Resource.DESCRIPTORS, minute -> minute < elected ? 30 : 130)).isEmpty();
    }
  }

  @Test
  void logMayGrowUntilItsLimit() {
    assertThat(failures(Resource.RAFT_LOG, minute -> minute)).isEmpty();
    assertThat(failures(Resource.RAFT_LOG, minute -> 2 * minute))
        .containsExactly("cs1: Raft log, checkpoints (MiB) reached 78.0, above the limit of 64");
  }

  @Test
  void shortRunChecksOnlyTheLimitsOfLogs() {
    TrendReport growing = report(Duration.ofMinutes(59), 40, Resource.HEAP, i -> 100 * i);
    assertThat(growing.judged()).isFalse();
    assertThat(growing.failures()).isEmpty();
    assertThat(report(Duration.ofMinutes(1), 1, Resource.EVENTS, _ -> 70).failures()).hasSize(1);
  }

  @Test
  void longRunWithTooFewSamplesFails() {
    assertThat(report(HOUR, 0, Resource.HEAP, _ -> 30).failures()).hasSize(1);
    assertThat(report(HOUR, 19, Resource.HEAP, _ -> 30).failures())
        .containsExactly(
            "cs1 cannot be checked for leaks: its last process has 19 of the 20 samples needed");
  }

  private static List<String> failures(Resource resource, IntToDoubleFunction byMinute) {
    return report(HOUR, 40, resource, byMinute).failures();
  }

  private static TrendReport report(
      Duration duration, int count, Resource resource, IntToDoubleFunction value) {
    List<Map<Resource, Double>> samples =
        IntStream.range(0, count).mapToObj(i -> Map.of(resource, value.applyAsDouble(i))).toList();
    return TrendReport.of(duration, Map.of("cs1", samples));
  }
}
