package io.leasefs.simulator.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.BarrierBatch;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One master's role and proposals. A subclass decides when and whether they commit. */
abstract class MemoryLog implements OperationLog {
  final ReplicatedState state;
  Role role;
  private final LogWatcher watcher;
  private final List<RoleListener> listeners = new ArrayList<>();
  private final BarrierBatch barriers = new BarrierBatch(() -> propose(new Operation.Barrier()));

  MemoryLog(ReplicatedState state, long term, LogWatcher watcher) {
    this.watcher = watcher;
    this.state = state;
    this.role = new Role(term, false, false, Optional.empty());
  }

  /** Proposes an encoded operation, or with null the no-op that starts a term. */
  abstract void submit(byte @Nullable [] bytes, CompletableFuture<Committed> answer);

  final void become(Role next) {
    role = next;
    listeners.forEach(listener -> listener.changed(next));
  }

  @Override
  public CompletableFuture<Committed> append(Operation operation) {
    watcher.proposals().accept(operation);
    return propose(operation);
  }

  private CompletableFuture<Committed> propose(Operation operation) {
    if (!role.leading()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.NOT_LEADER, "this master does not lead"));
    }
    CompletableFuture<Committed> answer = new CompletableFuture<>();
    submit(OperationCodec.encode(operation), answer);
    return answer;
  }

  @Override
  public CompletableFuture<Committed> barrier() {
    return barriers.barrier();
  }

  @Override
  public Role role() {
    return role;
  }

  @Override
  public void onRole(RoleListener listener) {
    RoleListener watched =
        next -> {
          watcher.roles().changed(next);
          listener.changed(next);
        };
    listeners.add(watched);
    watched.changed(role);
  }

  @Override
  public Map<ServerId, Long> peerWallMillis() {
    return watcher.peerClocks().get();
  }

  @Override
  public Map<ServerId, Long> lastPeerWallMillis() {
    return watcher.lastPeerClocks().get();
  }

  @Override
  public long lastApplied() {
    return state.lastApplied();
  }
}
