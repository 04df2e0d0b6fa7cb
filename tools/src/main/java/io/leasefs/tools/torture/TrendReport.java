package io.leasefs.tools.torture;

import com.google.common.collect.ImmutableMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides whether every process's use of resources has levelled off.
 *
 * @param judged whether the run was long enough to tell a leak from the warm-up; the sizes of logs
 *     are checked in any case
 * @param processes by name; one that was never sampled has no trends
 */
public record TrendReport(boolean judged, Map<String, Map<Resource, Trend>> processes) {
  private static final Duration MIN_DURATION = Duration.ofHours(1);
  private static final int MIN_SAMPLES = 20;

  public TrendReport {
    processes = ImmutableMap.copyOf(processes);
  }

  /** Summarizes each process's samples, oldest first, from a run of this duration. */
  static TrendReport of(Duration duration, Map<String, List<Map<Resource, Double>>> samples) {
    Map<String, Map<Resource, Trend>> processes = new LinkedHashMap<>();
    samples.forEach((name, own) -> processes.put(name, trends(own)));
    return new TrendReport(duration.compareTo(MIN_DURATION) >= 0, processes);
  }

  private static Map<Resource, Trend> trends(List<Map<Resource, Double>> samples) {
    Map<Resource, Trend> trends = new EnumMap<>(Resource.class);
    for (Resource resource : Resource.values()) {
      if (samples.stream().anyMatch(sample -> sample.containsKey(resource))) {
        trends.put(
            resource,
            Trend.of(samples.stream().map(sample -> sample.getOrDefault(resource, 0.0)).toList()));
      }
    }
    return trends;
  }

  /** One line for each resource that has not levelled off, or process that cannot be judged. */
  public List<String> failures() {
    List<String> failures = new ArrayList<>();
    processes.forEach((name, trends) -> check(name, trends, failures));
    return failures;
  }

  private void check(String name, Map<Resource, Trend> trends, List<String> failures) {
    int samples = trends.values().stream().mapToInt(Trend::samples).max().orElse(0);
    if (judged && samples < MIN_SAMPLES) {
      failures.add(
          "%s cannot be checked for leaks: its last process has %d of the %d samples needed"
              .formatted(name, samples, MIN_SAMPLES));
    }
    trends.forEach((resource, trend) -> {
      if (resource.rule() == Resource.Rule.SIZE) {
        if (trend.peak() > resource.limit()) {
          failures.add(
              "%s: %s reached %s, above the limit of %d"
                  .formatted(name, resource.label(), trend.peak(), resource.limit()));
        }
      } else if (judged && samples >= MIN_SAMPLES && trend.keepsGrowing(resource.limit())) {
        failures.add(
            "%s: %s did not level off: %s".formatted(name, resource.label(), trend.medians()));
      }
    });
  }
}
