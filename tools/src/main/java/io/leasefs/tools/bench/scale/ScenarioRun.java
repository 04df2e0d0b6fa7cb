package io.leasefs.tools.bench.scale;

import io.leasefs.cli.output.Json;
import io.leasefs.tools.bench.Results;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The sizes, clusters and figures of one run of a {@link Scenario}. */
final class ScenarioRun {
  final int servers;
  final int count;
  final Duration window;
  private final String name;
  private final Supplier<TaskMeter> meters;
  private final Results results;
  private final List<Timeline> timelines = new ArrayList<>();

  ScenarioRun(
      String name,
      int servers,
      int count,
      Duration window,
      Supplier<TaskMeter> meters,
      Results results) {
    this.name = name;
    this.servers = servers;
    this.count = count;
    this.window = window;
    this.meters = meters;
    this.results = results;
  }

  /** A fraction of the servers, for the smaller side of a comparison. */
  int serversDividedBy(int divisor) {
    return Math.max(Scenario.MIN_SERVERS, servers / divisor);
  }

  SimulatedCluster start(int masters, int serverCount) {
    SimulatedCluster cluster = new SimulatedCluster(masters, serverCount, meters.get());
    timelines.add(cluster.time);
    return cluster;
  }

  /** Reports the simulated time, the CPU time and the longest task of a step. */
  void step(SimulatedCluster cluster, String what, Runnable action) {
    Timeline.Cost cost = cluster.time.measure(action);
    report(what, cost.seconds(), "s");
    reportLoad(what, cost);
  }

  void reportLoad(String what, Timeline.Cost cost) {
    report(what + ": load", cost.percentOfCore(), "% of a core");
    report(what + ": longest task", cost.longestTaskMillis(), "ms");
  }

  void report(String what, double value, String unit) {
    results.accept(
        Json.object(
            "workload",
            "scale",
            "scenario",
            name,
            "servers",
            servers,
            "count",
            count,
            "what",
            what,
            "value",
            value,
            "unit",
            unit),
        String.format(Locale.ROOT, "%-11s %-62s %,13.2f %s", name, what, value, unit));
  }

  void finish() {
    report(
        "longest task",
        timelines.stream().mapToDouble(Timeline::longestTaskMillis).max().orElseThrow(),
        "ms");
  }
}
