package io.leasefs.simulator.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.BarrierBatch;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One master's role and proposals. A subclass decides when and whether they commit. */
abstract class MemoryLog implements OperationLog {
  /** An entry that a leader has proposed. */
  static final class Proposal {
    /** The encoded operation, or null for the no-op that starts a term. */
    final byte @Nullable [] bytes;

    final CompletableFuture<Committed> answer = new CompletableFuture<>();
    final long submitted;

    /**
     * Whether another master may have it, so that it can commit without this leader's knowledge.
     */
    boolean sent;

    /** Whether it is committed. */
    boolean decided;

    private Proposal(byte @Nullable [] bytes, long submitted) {
      this.bytes = bytes;
      this.submitted = submitted;
    }
  }

  final ReplicatedState state;
  final SimulatedProcess process;
  final EventLoop loop;
  final ServerId self;
  final ArrayDeque<Proposal> pending = new ArrayDeque<>();
  Role role;
  private final LogWatcher watcher;
  private final List<RoleListener> listeners = new ArrayList<>();
  private final BarrierBatch barriers = new BarrierBatch(() -> propose(new Operation.Barrier()));

  MemoryLog(ReplicatedState state, long term, SimulatedProcess process, LogWatcher watcher) {
    this.process = process;
    this.loop = process.host().loop();
    this.self = new ServerId(process.host().name());
    this.watcher = watcher;
    this.state = state;
    this.role = new Role(term, false, false, Optional.empty());
  }

  /** Called when a proposal has become pending. */
  abstract void submitted(Proposal proposal);

  /** Starts a term as leader. */
  final void beginTerm(long term) {
    become(new Role(term, true, false, Optional.of(self)));
    var _ = submit(null);
  }

  /**
   * Answers a proposal that has been applied. The no-op has no result, and makes the leader ready.
   */
  final void answer(Proposal proposal, long term, @Nullable Committed committed) {
    if (committed == null) {
      become(new Role(term, true, true, Optional.of(self)));
    } else {
      var _ = proposal.answer.complete(committed);
    }
  }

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
    return submit(OperationCodec.encode(operation));
  }

  private CompletableFuture<Committed> submit(byte @Nullable [] bytes) {
    Proposal proposal = new Proposal(bytes, loop.now());
    pending.addLast(proposal);
    submitted(proposal);
    return proposal.answer;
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

  @Override
  public void close() {
    pending.clear();
  }
}
