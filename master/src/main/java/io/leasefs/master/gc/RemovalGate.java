package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.server.events.EventSink;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The one way by which the master gives up stored data (protocol, "Removing replicas"). Other
 * components decide which replica is unwanted, and {@link RemovalProofs} decides whether enough
 * remains. Control loop only.
 *
 * <p>A removal that does not pass is not stored. Its chunk stays under watch, so the component asks
 * again at the next check.
 */
public final class RemovalGate {
  /** A leader records one event for each of this many chunks. The metric counts all refusals. */
  private static final int MAX_REFUSAL_EVENTS = 1_000;

  private final ChunkSet refused = new ChunkSet();
  private final EventSink events;
  private final RemovalProofs proofs;
  private final ReplicaDeleter deleter;

  public RemovalGate(EventSink events, RemovalProofs proofs, ReplicaDeleter deleter) {
    this.events = events;
    this.proofs = proofs;
    this.deleter = deleter;
  }

  /** Whether the caller may now propose the operation that carries out the removal. */
  public boolean admits(Removal removal) {
    boolean proven = isProven(removal);
    if (proven) {
      events.removed(removal.reason().label());
    }
    return proven;
  }

  /**
   * Deletes the reported replica if that is proven to be safe, and returns whether it is. The
   * server refuses if the replica has changed since its report.
   *
   * @param entry null if the chunk is not in the log
   */
  public boolean delete(
      RemovalReason reason, @Nullable ChunkEntry entry, ServerId server, ReplicaReport report) {
    Removal removal =
        entry == null
            ? new Removal.OfUnknownChunk(reason, report.spec().handle(), server)
            : new Removal.OfReplica(reason, entry, server, report.replica());
    boolean repeated = deleter.wasOrdered(server, removal.chunk());
    if (!(repeated ? isProven(removal) : admits(removal))) {
      return false;
    }
    if (reason == RemovalReason.OPERATOR) {
      deleter.send(server, report);
    } else {
      deleter.delete(server, report, /* urgent= */ entry != null);
    }
    return true;
  }

  /** Like {@link #admits}, for a caller that is still choosing among several replicas. */
  public boolean isProven(Removal removal) {
    Verdict verdict = proofs.judge(removal);
    if (verdict == Verdict.REFUSED) {
      recordRefusal(removal);
    }
    return verdict == Verdict.PROVEN;
  }

  private void recordRefusal(Removal removal) {
    boolean first = refused.size() < MAX_REFUSAL_EVENTS && !refused.contains(removal.chunk());
    if (first) {
      refused.add(removal.chunk());
    }
    Optional<ServerId> server =
        switch (removal) {
          case Removal.OfReplica one -> Optional.of(one.server());
          case Removal.OfUnknownChunk one -> Optional.of(one.server());
          case Removal.ForStripe _, Removal.OfStripe _ -> Optional.empty();
        };
    events.refusedRemoval(removal.reason().label(), server, removal.chunk(), first);
  }
}
