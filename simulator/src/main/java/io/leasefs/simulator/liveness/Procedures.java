package io.leasefs.simulator.liveness;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Problem;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Takes chunkservers out of service as the manual describes, and checks what each command allows.
 */
final class Procedures {
  private static final long MAINTENANCE_MILLIS = 3_600_000;

  private final Driver driver;
  private final Operator operator;
  private final Survivors survivors;
  private final TruthRules truth;
  private final RecoveryRules recovery;

  Procedures(
      Driver driver,
      Operator operator,
      Survivors survivors,
      TruthRules truth,
      RecoveryRules recovery) {
    this.driver = driver;
    this.operator = operator;
    this.survivors = survivors;
    this.truth = truth;
    this.recovery = recovery;
  }

  void stop() {
    stopIfAllowed(someServers());
  }

  void maintain() {
    List<ServerId> servers = someServers();
    survivors.awaited.addAll(servers);
    operator.run(
        "node maintenance " + servers, admin -> admin.setMaintenance(servers, MAINTENANCE_MILLIS));
    stopIfAllowed(servers);
  }

  private void stopIfAllowed(List<ServerId> servers) {
    String command = "node ok-to-stop " + servers;
    checked(
        command,
        () -> {
          if (operator.run(command, admin -> admin.checkStop(servers)).isPresent()
              || driver.loop.exempts(Exemption.TRUTH_TWO_SERVERS, stopWarns(servers))) {
            return false;
          }
          survivors.awaited.addAll(servers);
          servers.forEach(server -> operator.stop(driver.world.chunkServers().node(server)));
          return true;
        });
  }

  /** A cluster of two servers needs both for writing, so the command passes with a warning. */
  private boolean stopWarns(List<ServerId> servers) {
    List<ServerId> staying =
        survivors.registered().stream()
            .filter(node -> !driver.world.masters().isDraining(node))
            .map(ChunkNode::id)
            .toList();
    return staying.size() <= 2 && staying.stream().filter(id -> !servers.contains(id)).count() < 2;
  }

  /**
   * @param neededServers the drain must end if this many others can take replicas
   */
  void drain(int neededServers) {
    ChunkNode node = driver.pick(survivors.registered());
    ServerId server = node.id();
    String command = "node drain " + server;
    checked(
        command,
        () -> operator.attempt(command, admin -> admin.drain(server, false)) && !drainWarns());
    if (!driver.world.masters().isDraining(node)
        || survivors.targets().size() < neededServers
        || !survivors.includeAllFiles()) {
      return;
    }
    recovery.resolveDrain(() ->
        driver.world.read(view -> view.chunkCountAt(server)) == 0
            ? Optional.empty()
            : Optional.of("'" + command + "' does not end"));
    operator.stop(node);
    recovery.resolve(() ->
        !survivors.registered().contains(node) || remove(server)
            ? Optional.empty()
            : Optional.of("the drained " + server + " cannot be removed"));
  }

  private boolean drainWarns() {
    ClusterStatus status = operator.status();
    return status.limitedByServers() > 0
        || status.leaderProblems().stream()
            .anyMatch(problem -> problem.kind() == Problem.Kind.TOO_FEW_SERVERS);
  }

  /** Prefers a server that is down, since the command refuses the others. */
  void remove() {
    List<ChunkNode> down =
        survivors.registered().stream().filter(node -> !node.isRunning()).toList();
    ServerId server = driver.pick(down.isEmpty() ? survivors.registered() : down).id();
    checked("node rm " + server, () -> remove(server));
  }

  private boolean remove(ServerId server) {
    return operator.attempt("node rm " + server, admin -> admin.removeNode(server));
  }

  /**
   * @param action returns whether the command was carried out without a warning
   */
  private void checked(String command, BooleanSupplier action) {
    boolean unnoticed = survivors.hasUnnoticedFault();
    boolean unreported = survivors.hasUnreportedFault();
    Probe before = truth.probe();
    if (!action.getAsBoolean()) {
      return;
    }
    Optional<String> failure = unnoticed ? Optional.empty() : truth.newFailure(before);
    if (driver.loop.exempts(Exemption.TRUTH_UNNOTICED, unnoticed)
        || driver.loop.exempts(Exemption.TRUTH_RECENT_FAULT, unreported && failure.isPresent())) {
      survivors.recordLosses();
    } else {
      failure.ifPresent(
          what -> driver.fail(TruthRules.NAME, "'" + command + "' gave no warning, but " + what));
    }
  }

  private List<ServerId> someServers() {
    return Stream.generate(() -> driver.pick(survivors.running()).id())
        .limit(driver.random.nextInt(1, 4))
        .distinct()
        .toList();
  }
}
