package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.Removal;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.JoinReplica;
import io.leasefs.master.log.Operation.OrderReplica;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.RemoveReplica;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.server.events.EventSink;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Logs the addition and removal of replicas, one operation per chunk at a time. The log packs
 * concurrent operations into one entry.
 */
public final class MembershipLog {
  private static final int MAX_IN_FLIGHT = 2_000;
  private static final long RETRY_NANOS = 1_000_000_000;

  /** Chunks with an operation in flight, or waiting to retry. */
  private final Set<ChunkHandle> busy = new HashSet<>();

  private final Map<ServerId, Long> leavingBytes = new HashMap<>();
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final EventSink events;
  private final ChunkUpdates chunkUpdates;
  private final RemovalGate gate;

  public MembershipLog(
      TermContext context, Proposer log, ChunkUpdates chunkUpdates, RemovalGate gate) {
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.events = context.events();
    this.chunkUpdates = chunkUpdates;
    this.gate = gate;
  }

  boolean isBusy(ChunkHandle chunk) {
    return busy.contains(chunk);
  }

  /** Whether repair should pause until operations complete. */
  boolean isFull() {
    return busy.size() >= MAX_IN_FLIGHT;
  }

  /** The bytes of the replicas whose removal from this server is being logged. */
  long leavingBytes(ServerId server) {
    return leavingBytes.getOrDefault(server, 0L);
  }

  void addLearner(ChunkEntry entry, Placement place) {
    order(entry, place, Optional.empty());
  }

  /** Adds a learner whose copy overwrites the member on that server. Returns whether it may. */
  boolean replace(ChunkEntry entry, Placement place, RemovalReason reason) {
    Member member = entry.active().memberAt(place.server()).orElseThrow();
    boolean admitted = admits(entry, member, reason);
    if (admitted) {
      order(entry, place, Optional.of(member.replica()));
    }
    return admitted;
  }

  private boolean admits(ChunkEntry entry, Member member, RemovalReason reason) {
    return !isBusy(entry.handle()) && gate.admits(new Removal.OfReplica(reason, entry, member));
  }

  private void order(ChunkEntry entry, Placement place, Optional<ReplicaId> replaced) {
    ChunkHandle chunk = entry.handle();
    propose(
        chunk,
        new OrderReplica(term.number(), chunk, place, replaced, entry.isSealed()),
        /* thenPause= */ false,
        () -> {});
  }

  /** Makes a learner that has copied a sealed chunk a member. */
  void promote(ChunkHandle chunk, Learner learner, ChunkSeal seal) {
    Member member = learner.member();
    propose(
        chunk,
        new JoinReplica(
            chunk,
            member.server(),
            member.replica(),
            learner.incarnation(),
            seal.lengthBytes(),
            seal.checksum()),
        /* thenPause= */ false,
        () -> events.record(EventKind.REPLICA_ADDED, member.server(), chunk, 0, Map.of()));
  }

  /** Repeats the operation until it has a result, and then calls back. */
  void readmit(Operation.ReadmitReplica operation, Runnable whenDecided) {
    ChunkHandle chunk = operation.chunk();
    busy.add(chunk);
    log.propose(
        operation,
        (committed, _) -> {
          if (committed == null) {
            tasks.after(RETRY_NANOS, () -> readmit(operation, whenDecided));
            return;
          }
          if (committed.result().isApplied()) {
            events.record(
                EventKind.REPLICA_ADDED,
                operation.replica().member().server(),
                chunk,
                0,
                Map.of("why", "readmitted"));
          }
          release(chunk);
          whenDecided.run();
        });
  }

  /** Removes a member or learner from the log, if that is proven to be safe. */
  void remove(ChunkEntry entry, Member member, RemovalReason reason) {
    if (!admits(entry, member, reason)) {
      return;
    }
    ChunkHandle chunk = entry.handle();
    boolean failedCopy = entry.learner(member.server(), member.replica()).isPresent();
    propose(
        chunk,
        new RemoveReplica(term.number(), chunk, member.server(), member.replica()),
        failedCopy,
        () ->
            events.record(
                EventKind.REPLICA_REMOVED,
                member.server(),
                chunk,
                0,
                Map.of("why", reason.text())));
  }

  private void propose(
      ChunkHandle chunk, Operation operation, boolean thenPause, Runnable onApplied) {
    if (!busy.add(chunk)) {
      return;
    }
    Runnable uncount =
        operation instanceof RemoveReplica removal ? countLeaving(removal) : () -> {};
    log.propose(
        operation,
        (committed, _) -> {
          uncount.run();
          boolean applied = committed != null && committed.result().isApplied();
          if (applied) {
            onApplied.run();
          }
          if (applied && !thenPause) {
            release(chunk);
          } else {
            tasks.after(RETRY_NANOS, () -> release(chunk));
          }
        });
  }

  /** Lets the chunk's repair take its next step. */
  private void release(ChunkHandle chunk) {
    busy.remove(chunk);
    chunkUpdates.announce(chunk);
  }

  /** Returns the action that undoes the count. */
  private Runnable countLeaving(RemoveReplica removal) {
    ChunkEntry entry = metadata.chunk(removal.chunk());
    long bytes = entry == null ? 0 : entry.seal().map(ChunkSeal::lengthBytes).orElse(0L);
    leavingBytes.merge(removal.server(), bytes, Long::sum);
    return () -> leavingBytes.merge(removal.server(), -bytes, Long::sum);
  }
}
