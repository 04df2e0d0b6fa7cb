package io.leasefs.tools.torture;

import com.google.common.collect.ImmutableMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of a {@link WorkloadMix}.
 *
 * @param operations how often each ran
 * @param interrupted steps that a fault interrupted and whose outcome was then resolved
 * @param resources by server; empty on a system without {@code /proc}
 * @param trends empty unless the processes were sampled during the run
 */
public record MixReport(
    Map<String, Long> operations,
    long interrupted,
    Map<String, ResourceLevels> resources,
    Optional<TrendReport> trends,
    List<String> failures) {
  /** For a run that was too slow to start the workloads. */
  public static final MixReport NONE =
      new MixReport(Map.of(), 0, Map.of(), Optional.empty(), List.of());

  public MixReport {
    operations = ImmutableMap.copyOf(operations);
    resources = ImmutableMap.copyOf(resources);
    failures = List.copyOf(failures);
  }
}
