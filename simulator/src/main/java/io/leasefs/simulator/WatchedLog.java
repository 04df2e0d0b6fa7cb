package io.leasefs.simulator;

import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A log of which somebody is told what it is asked for, in the task that asks, and its roles. */
final class WatchedLog implements OperationLog {
  private final OperationLog log;
  private final Consumer<Operation> asked;
  private final RoleListener roles;

  WatchedLog(OperationLog log, Consumer<Operation> asked, RoleListener roles) {
    this.log = log;
    this.asked = asked;
    this.roles = roles;
  }

  @Override
  public CompletableFuture<Committed> append(Operation operation) {
    asked.accept(operation);
    return log.append(operation);
  }

  @Override
  public CompletableFuture<Committed> barrier() {
    return log.barrier();
  }

  @Override
  public Role role() {
    return log.role();
  }

  @Override
  public void onRole(RoleListener listener) {
    log.onRole(
        role -> {
          roles.changed(role);
          listener.changed(role);
        });
  }

  @Override
  public boolean alone() {
    return log.alone();
  }

  @Override
  public long lastApplied() {
    return log.lastApplied();
  }

  @Override
  public void close() {
    log.close();
  }
}
