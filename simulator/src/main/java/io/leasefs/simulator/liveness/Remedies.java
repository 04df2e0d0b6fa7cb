package io.leasefs.simulator.liveness;

import io.leasefs.common.api.Problem;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;

/**
 * Does what the status asks for. It ignores the advice for problems that the cluster must resolve
 * by itself, because draining every dead server would hide a repair that never starts.
 */
final class Remedies {
  private final Driver driver;
  private final Operator operator;
  private final Survivors survivors;
  private final PermanentFaults faults;

  Remedies(Driver driver, Operator operator, Survivors survivors, PermanentFaults faults) {
    this.driver = driver;
    this.operator = operator;
    this.survivors = survivors;
    this.faults = faults;
  }

  /** Returns whether there was anything to do. */
  boolean apply() {
    boolean applied = false;
    for (Problem problem : operator.health().problems()) {
      driver.loop.note("PROBLEM " + problem);
      if (problem.kind() == Problem.Kind.CHUNKS_WAIT_FOR_SERVER) {
        runCommand(problem);
        applied = true;
      } else if (problem.kind() == Problem.Kind.TOO_FEW_SERVERS && !survivors.allowWrites()) {
        addServers();
        applied = true;
      }
    }
    return applied;
  }

  /** Ends the long repair delay of servers that the operator stopped; false if there are none. */
  boolean giveUpStoppedServers() {
    boolean applied = false;
    for (Problem problem : operator.health().problems()) {
      if (problem.kind() == Problem.Kind.SERVER_DOWN
          && survivors.awaited.contains(new ServerId(problem.subject()))) {
        runCommand(problem);
        applied = true;
      }
    }
    return applied;
  }

  private void runCommand(Problem problem) {
    driver.loop.exempted(Exemption.RECOVERY_COMMAND);
    String drain = "node drain " + problem.subject();
    driver.require(
        RecoveryRules.NAME,
        problem.command().equals("leasefs " + drain),
        "the simulator does not know the command of " + problem);
    operator.run(drain, admin -> admin.drain(new ServerId(problem.subject()), false));
  }

  private void addServers() {
    driver.loop.exempted(Exemption.RECOVERY_NEW_SERVER);
    while (!survivors.allowWrites()) {
      ChunkNode node = driver.world.chunkServers().add();
      node.setRack("a");
      faults.blockConnections(node.host());
      driver.world.chunkServers().start(node);
    }
  }
}
