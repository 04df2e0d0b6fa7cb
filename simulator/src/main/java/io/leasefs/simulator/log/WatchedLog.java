package io.leasefs.simulator.log;

import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A log that reports its role changes, and each proposal from within the proposing task. */
public final class WatchedLog implements OperationLog {
  private final OperationLog log;
  private final Consumer<Operation> proposals;
  private final RoleListener roles;

  public WatchedLog(OperationLog log, Consumer<Operation> proposals, RoleListener roles) {
    this.log = log;
    this.proposals = proposals;
    this.roles = roles;
  }

  @Override
  public CompletableFuture<Committed> append(Operation operation) {
    proposals.accept(operation);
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
