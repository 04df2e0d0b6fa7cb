package io.leasefs.simulator.log;

import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A log that reports its role changes, and each proposal from within the proposing task. */
public final class WatchedLog implements OperationLog {
  private final OperationLog log;
  private final Consumer<Operation> proposals;
  private final RoleListener roles;
  private final Supplier<Map<ServerId, Long>> peerClocks;
  private final Supplier<Map<ServerId, Long>> lastPeerClocks;

  public WatchedLog(
      OperationLog log,
      Consumer<Operation> proposals,
      RoleListener roles,
      Supplier<Map<ServerId, Long>> peerClocks,
      Supplier<Map<ServerId, Long>> lastPeerClocks) {
    this.log = log;
    this.proposals = proposals;
    this.roles = roles;
    this.peerClocks = peerClocks;
    this.lastPeerClocks = lastPeerClocks;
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
    log.onRole(role -> {
      roles.changed(role);
      listener.changed(role);
    });
  }

  @Override
  public boolean alone() {
    return log.alone();
  }

  @Override
  public Map<ServerId, Long> peerWallMillis() {
    return peerClocks.get();
  }

  @Override
  public Map<ServerId, Long> lastPeerWallMillis() {
    return lastPeerClocks.get();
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
