package io.leasefs.simulator.liveness;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.Problem;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.StoredFiles;
import io.leasefs.simulator.world.BrokenDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;

/** Truth: what the status and the commands tell an operator is what clients then find. */
final class TruthRules {
  static final String NAME = "TRUTH";

  /** How long the status may take to learn of a fault. */
  private static final long DETECTION_NANOS = 40 * Driver.SECOND;

  private final Driver driver;
  private final Operator operator;
  private final StoredFiles files;
  private final Survivors survivors;
  private long detectedByNanos;

  TruthRules(Driver driver, Operator operator, StoredFiles files, Survivors survivors) {
    this.driver = driver;
    this.operator = operator;
    this.files = files;
    this.survivors = survivors;
  }

  void faultOccurred() {
    detectedByNanos = driver.loop.now() + DETECTION_NANOS;
  }

  /**
   * Runs a probe, which must succeed if the status reports no problem from its start to its end.
   */
  Probe probe() {
    boolean healthy = driver.loop.evaluates(NAME, isHealthy());
    Probe probe = Probe.run(driver, files);
    Optional<String> failure = probe.anyFailure();
    if (healthy
        && failure.isPresent()
        && isHealthy()
        && !driver.loop.exempts(
            Exemption.TRUTH_RECENT_FAULT, driver.loop.now() < detectedByNanos)) {
      driver.fail(NAME, "the status reports no problem, but " + failure.get());
    }
    return probe;
  }

  /** Describes something that worked in an earlier probe, and fails now. */
  Optional<String> newFailure(Probe before) {
    driver.loop.evaluated(NAME);
    Probe after = probe();
    return after
        .readFailure(
            survivors.files().stream()
                .filter(file -> !before.readFailures().containsKey(file))
                .toList())
        .or(() -> after.writeFailure().filter(_ -> before.writeFailure().isEmpty()));
  }

  /** Describes what the status gets wrong now. It may need some time to learn of a fault. */
  Optional<String> misstatement() {
    ClusterStatus status = operator.status();
    if (status.tolerance().isEmpty()) {
      return Optional.of("the status does not say what can be lost");
    }
    int claimed = status.tolerance().get().servers();
    if (claimed > survivors.tolerance()) {
      return Optional.of(
          "the status says 'can lose "
              + claimed
              + "', but the cluster can lose "
              + survivors.tolerance());
    }
    List<Problem> problems = ClusterHealth.of(status, List.of()).problems();
    return survivors.registered().stream()
        .filter(node -> !driver.world.masters().isDraining(node))
        .flatMap(node -> omission(node, problems).stream())
        .findFirst()
        .or(() -> miscountedDisks(status));
  }

  private Optional<String> omission(ChunkNode node, List<Problem> problems) {
    boolean named =
        problems.stream()
            .filter(problem -> problem.subject().equals(node.id().name()))
            .map(Problem::kind)
            .anyMatch(kind ->
                kind == Problem.Kind.SERVER_DOWN || kind == Problem.Kind.SERVER_UNREACHABLE);
    // A server without a working disk cannot register again, so it may also count as down.
    return (survivors.isReachable(node) ? !named || !node.hasWorkingDisk() : named)
        ? Optional.empty()
        : Optional.of(
            node.id()
                + (named ? " works" : " is out of reach")
                + ", but the status has "
                + problems);
  }

  private Optional<String> miscountedDisks(ClusterStatus status) {
    long broken = survivors.brokenDisks().filter(BrokenDisk::isNoticed).count();
    long besideWorking =
        survivors.running().stream()
            .filter(ChunkNode::hasWorkingDisk)
            .flatMap(node -> node.brokenDisks().stream())
            .filter(BrokenDisk::isNoticed)
            .count();
    return status.disks().failed() >= besideWorking && status.disks().failed() <= broken
        ? Optional.empty()
        : Optional.of(broken + " disks give errors, but the status has " + status.disks());
  }

  private boolean isHealthy() {
    return operator.health().state() == ClusterHealth.State.HEALTHY;
  }
}
