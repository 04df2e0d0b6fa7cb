package io.leasefs.simulator.liveness;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Makes the calls of an operator's commands, each from a new process. */
final class Operator {
  private final Driver driver;

  Operator(Driver driver) {
    this.driver = driver;
  }

  ClusterStatus status() {
    return run("status", AdminApi::status);
  }

  /** The simulated log cannot list its members, so this has no problems of masters. */
  ClusterHealth health() {
    return ClusterHealth.of(status(), List.of());
  }

  /** Runs a command that must succeed. */
  <T> T run(String command, Function<AdminApi, CompletableFuture<T>> call) {
    return driver.await("'" + command + "'", start(command, call));
  }

  /** Runs a command that may be refused, and returns whether it succeeded. */
  <T> boolean attempt(String command, Function<AdminApi, CompletableFuture<T>> call) {
    return driver.failureOf("'" + command + "'", start(command, call)).isEmpty();
  }

  private <T> CompletableFuture<T> start(
      String command, Function<AdminApi, CompletableFuture<T>> call) {
    driver.loop.note("COMMAND " + command);
    return driver.newClient(Driver.User.OPERATOR).router.askAdmin(command, 0, call);
  }

  /** Stops a chunkserver as SIGTERM does. */
  void stop(ChunkNode node) {
    driver.world.chunkServers().stop(node, () -> {});
    driver.require(
        RecoveryRules.NAME,
        driver.poll(RecoveryRules.BOUND_NANOS, () -> !node.isRunning()),
        node.id() + " does not stop");
  }
}
