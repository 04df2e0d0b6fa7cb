package io.leasefs.tools.torture;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Collects the counts and failures of all workloads. Thread-safe. */
final class Tally {
  private final Consumer<String> log;
  private final Map<String, Long> operations = new LinkedHashMap<>();
  private final List<String> failures = new ArrayList<>();
  private long interrupted;
  private Optional<TrendReport> trends = Optional.empty();

  Tally(Consumer<String> log) {
    this.log = log;
  }

  /** Adding 0 declares an operation that has to run. */
  synchronized void add(String operation, long count) {
    operations.merge(operation, count, Long::sum);
  }

  /** Records a step that a fault interrupted and whose outcome has been resolved. */
  synchronized void interrupted(String operation, String reason) {
    interrupted++;
    log.accept(operation + " was interrupted and will be repeated: " + reason);
  }

  synchronized void fail(String failure) {
    failures.add(failure);
    log.accept("check failed: " + failure);
  }

  synchronized void sampled(TrendReport report) {
    trends = Optional.of(report);
  }

  synchronized boolean hasFailed() {
    return !failures.isEmpty();
  }

  synchronized boolean hasEverythingRun() {
    return !operations.containsValue(0L);
  }

  /** The declared operations that have not run. */
  synchronized List<String> missing() {
    return operations.keySet().stream()
        .filter(name -> operations.getOrDefault(name, 0L) == 0)
        .toList();
  }

  synchronized MixReport report(Map<String, ResourceLevels> resources) {
    List<String> all = new ArrayList<>(failures);
    trends.ifPresent(report -> all.addAll(report.failures()));
    List<String> missing = missing();
    if (!missing.isEmpty()) {
      all.add("operations that never ran: " + String.join(", ", missing));
    }
    return new MixReport(operations, interrupted, resources, trends, all);
  }
}
