package io.leasefs.master.state;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.AllocateSpare;
import io.leasefs.master.log.Operation.AttachSpare;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.session.Spare;
import java.util.Optional;

/** Allocates spare chunks and adds them to their files (protocol, section 5). */
final class SpareApplier {
  private final Namespace namespace;
  private final SessionTable sessions;
  private final ChunkApplier chunkApplier;
  private final FileApplier files;

  SpareApplier(
      Namespace namespace, SessionTable sessions, ChunkApplier chunkApplier, FileApplier files) {
    this.namespace = namespace;
    this.sessions = sessions;
    this.chunkApplier = chunkApplier;
    this.files = files;
  }

  Value allocate(AllocateSpare operation, SessionId session, long ordinal) {
    FileId id = operation.file();
    Inode.File file = files.requireOpen(id, session);
    files.checkNotDeleted(file);
    if (!FileApplier.lastChunk(file).equals(Optional.of(operation.predecessor()))) {
      throw refusal(
          ErrorCode.STALE_VERSION, id, "its last chunk is not " + operation.predecessor());
    }
    if (!ChunkSizing.mayReserve(file.chunkBytes(), namespace.quotas.room(file))) {
      throw refusal(ErrorCode.QUOTA_EXCEEDED, id, "its quota has no room for a whole chunk");
    }
    if (!sessions.spares().hasRoomFor(session)) {
      throw refusal(ErrorCode.INVALID_ARGUMENT, id, "its writer has too many spare chunks");
    }
    if (operation.placements().isEmpty()) {
      throw refusal(ErrorCode.TOO_FEW_SERVERS, id, "no server for its next chunk");
    }
    chunkApplier.checkPlacements(operation.placements());
    ChunkEntry chunk =
        ChunkApplier.newChunk(file, file.chunkBytes(), operation.placements(), ordinal);
    sessions
        .spares()
        .put(
            new Spare(
                chunk,
                session,
                operation.predecessor(),
                namespace.writers.fenceFloor(id),
                operation.placements()));
    return Added.ofNew(chunk.handle(), chunk.index());
  }

  /** Returns {@link Done} only if the spare has never been in the file, and never will be. */
  Value attach(AttachSpare operation, SessionId session) {
    Spare spare = sessions.spares().find(operation.spare()).orElse(null);
    if (spare == null) {
      return earlierOutcome(operation, session);
    }
    if (sessions.session(spare.writer()) == null) {
      return Done.DONE;
    }
    if (!spare.writer().equals(session) || !spare.chunk().spec().file().equals(operation.file())) {
      throw refusal(
          ErrorCode.PERMISSION,
          operation.file(),
          "chunk " + operation.spare() + " is not this writer's spare");
    }
    if (!operation.usable()
        || spare.lease().revoked()
        || !isAwaited(namespace, spare)
        || !trySealPredecessor(spare, operation)) {
      chunkApplier.revoke(spare.chunk());
      return Done.DONE;
    }
    sessions.spares().remove(spare);
    Inode.File file = namespace.lookup.requireFile(operation.file());
    return Added.ofNew(chunkApplier.append(file, spare.chunk()), spare.chunk().index());
  }

  /**
   * An opening from after the allocation does not count, because it may belong to the successor of
   * an exclusive writer in the same session.
   */
  static boolean isAwaited(Namespace namespace, Spare spare) {
    FileId id = spare.chunk().spec().file();
    return namespace.lookup.find(id) instanceof Inode.File file
        && file.chunks.size() == spare.chunk().index()
        && FileApplier.lastChunk(file).equals(Optional.of(spare.predecessor()))
        && namespace.writers.fenceFloor(id) == spare.fenceFloor()
        && namespace.writers.openings(id).stream()
            .anyMatch(opening ->
                opening.session().equals(spare.writer())
                    && opening.token() >= spare.fenceFloor()
                    && opening.openNumber() < spare.chunk().handle().value());
  }

  /** Returns false, having changed nothing, unless AddChunk could create the same chunk now. */
  private boolean trySealPredecessor(Spare spare, AttachSpare operation) {
    Inode.File file = namespace.lookup.requireFile(operation.file());
    Optional<ChunkSeal> seal = Optional.of(operation.predecessorSeal());
    try {
      files.checkNotDeleted(file);
      chunkApplier.checkPlacements(spare.placements());
      if (namespace.chunks.get(spare.predecessor()).hasFixedLength()
          || files.checkedCapacity(file, seal, 0) != spare.chunk().spec().capacityBytes()) {
        return false;
      }
      files.sealBeforeSuccessor(file, file.chunks.size() - 1, seal, operation.wallMillis());
      return true;
    } catch (LeaseFsException rejected) {
      return false; // The writer's AddChunk reports the reason, if it still applies.
    }
  }

  /** The spare has either been discarded, or been added by a request whose reply was lost. */
  private Value earlierOutcome(AttachSpare operation, SessionId session) {
    if (sessions.reservations().hasEnded(operation.spare())) {
      return Done.DONE;
    }
    FileId id = operation.file();
    var _ = files.requireOpen(id, session);
    ChunkEntry chunk = namespace.chunks.find(operation.spare());
    if (chunk != null && chunk.spec().file().equals(id)) {
      return Added.ofExisting(chunk.handle(), chunk.index());
    }
    if (chunk != null || namespace.references.reusesIndexes(id)) {
      throw refusal(ErrorCode.NOT_FOUND, id, "was truncated during the write");
    }
    return Done.DONE;
  }

  private static LeaseFsException refusal(ErrorCode code, FileId file, String reason) {
    return new LeaseFsException(code, "file " + file + ": " + reason);
  }
}
