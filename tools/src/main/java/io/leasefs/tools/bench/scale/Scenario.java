package io.leasefs.tools.bench.scale;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.bench.Results;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The workloads of {@code leasefs bench scale --scenario}. */
public enum Scenario {
  ALLOCATE(4_000, ClientScenarios::allocate),
  LARGE_FILES(10_000, ClientScenarios::largeFiles),
  CACHE(25_000, ClientScenarios::cache),
  MOUNTS(20_000, ClientScenarios::mounts),
  WRITERS(20_000, ClientScenarios::writers),
  LEASES(30_000, ClientScenarios::leases),
  DELETE(1_000_000, ClientScenarios::delete),
  SNAPSHOTS(1_000_000, SnapshotScenario::run),
  REPAIR(100_000, ServerScenarios::repair),
  DENSE(4_000_000, ServerScenarios::dense),
  STRIPES(100_000, ServerScenarios::stripes),
  FAILOVER(10_000, ServerScenarios::failover),
  LEADER(10_000_000, ServerScenarios::leader);

  public static final int MIN_SERVERS = 10;
  public static final int MAX_SERVERS = 50_000;
  public static final int MIN_COUNT = 100;
  public static final int MAX_COUNT = 100_000_000;
  private static final int MAX_WARM_UP_COUNT = 2_000;

  private final int defaultCount;

  @SuppressWarnings("ImmutableEnumChecker") // a reference to a static method
  private final Consumer<ScenarioRun> steps;

  Scenario(int defaultCount, Consumer<ScenarioRun> steps) {
    this.defaultCount = defaultCount;
    this.steps = steps;
  }

  /** The scenario with this name, or all of them for "all". */
  public static List<Scenario> named(String name) {
    List<Scenario> found =
        Stream.of(values()).filter(one -> name.equals("all") || name.equals(one.label())).toList();
    if (found.isEmpty()) {
      throw invalid(
          "--scenario: no scenario named '" + name + "'",
          "one of: all " + String.join(" ", Stream.of(values()).map(Scenario::label).toList()));
    }
    return found;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Runs the scenario and reports its figures. A small run comes first and is not reported, so that
   * loading classes does not count as a long task.
   *
   * @param count the number of the scenario's chunks, files or sessions, if not its default
   * @param window the longest simulated time for which repair or encoding is measured
   * @throws LeaseFsException if a lease or session is lost
   */
  public void run(int servers, Optional<Integer> count, Duration window, Results results) {
    int size = count.orElse(defaultCount);
    run(
        new ScenarioRun(
            label(),
            MIN_SERVERS,
            Math.clamp(size / 50, MIN_COUNT, MAX_WARM_UP_COUNT),
            window,
            CpuMeter::new,
            (_, _) -> {}));
    run(new ScenarioRun(label(), servers, size, window, CpuMeter::new, results));
  }

  void run(ScenarioRun run) {
    steps.accept(run);
    run.finish();
  }
}
