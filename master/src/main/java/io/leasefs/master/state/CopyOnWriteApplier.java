package io.leasefs.master.state;

import static io.leasefs.master.state.ChunkApplier.stale;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.session.SessionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the operations that give a file its own copy of a shared chunk (protocol, section 13). A
 * thrown {@link LeaseFsException} is a rejection that has changed nothing.
 */
final class CopyOnWriteApplier {
  private static final int MIN_REPLICAS = 2;

  private final Namespace namespace;
  private final SessionTable sessions;
  private final ChunkApplier chunkApplier;

  CopyOnWriteApplier(Namespace namespace, SessionTable sessions, ChunkApplier chunkApplier) {
    this.namespace = namespace;
    this.sessions = sessions;
    this.chunkApplier = chunkApplier;
  }

  Value reserve(ReserveCopy operation, long ordinal) {
    SessionEntry session = sessions.session(operation.session());
    if (session == null) {
      throw new LeaseFsException(
          ErrorCode.UNKNOWN_SESSION, "session " + operation.session() + " has ended");
    }
    chunkApplier.checkPlacements(operation.placements());
    Reserved reservation =
        new Reserved(
            operation.session(), ordinal, Reservations.FOR_COPY, 1, operation.placements());
    sessions.reservations().add(reservation);
    return reservation;
  }

  Value abandon(AbandonCopy operation) {
    sessions.reservations().findActive(operation.copy()).ifPresent(this::release);
    return Done.DONE;
  }

  Value replace(ReplaceChunk operation, long ordinal) {
    Inode.File file = namespace.lookup.requireFile(operation.file());
    int index = operation.index();
    if (index < 0
        || index >= file.chunks.size()
        || file.chunks.value(index) != operation.source().value()
        || namespace.lookup.placeOf(file) == Place.DELETING
        || namespace.writers.openings(operation.file()).isEmpty()) {
      throw stale(operation.source(), "is no longer in an open file");
    }
    ChunkEntry source = new FileReads(namespace).chunk(file, index);
    // A chunk that stopped being shared may have been overwritten since it was copied.
    if (!namespace.chunks.isImmutable(source)
        || !Truncation.isQuiescent(source)
        || !source.isShareable()
        || !source.seal().equals(Optional.of(operation.seal()))) {
      throw stale(operation.source(), "has changed since it was copied");
    }
    Reserved reservation =
        sessions
            .reservations()
            .findActive(operation.copy())
            .filter(_ -> namespace.chunks.find(operation.copy()) == null)
            .orElseThrow(() -> stale(operation.source(), "the reservation of its copy has ended"));
    List<Member> members = new ArrayList<>();
    for (Placement place : reservation.placements()) {
      if (operation.servers().contains(place.server())
          && mayHoldCopy(place.server(), source, operation.anywhere())) {
        members.add(
            new Member(place.server(), place.disk(), new ReplicaId(operation.copy().value())));
      }
    }
    if (members.size() < Math.min(MIN_REPLICAS, file.replication())) {
      throw stale(operation.source(), ReplaceChunk.TOO_FEW_REPLICAS);
    }
    release(reservation);
    ChunkSpec spec =
        new ChunkSpec(
            operation.copy(),
            operation.file(),
            source.spec().capacityBytes(),
            source.spec().durability());
    namespace.references.replaceRetaining(
        ChunkEntry.sealed(spec, index, members, operation.seal()), ordinal);
    return Done.DONE;
  }

  /** A server that has been drained of the source must stay empty. */
  private boolean mayHoldCopy(ServerId id, ChunkEntry source, boolean anywhere) {
    ServerEntry server = sessions.server(id);
    return source.active().memberAt(id).isPresent()
        || (anywhere && server != null && !server.draining());
  }

  private void release(Reserved reservation) {
    sessions.reservations().release(reservation.session(), reservation.firstChunk());
  }
}
