package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AddChunk;
import io.leasefs.master.log.Operation.CloseFile;
import io.leasefs.master.log.Operation.CreateFile;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.OpenForWrite;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Opened;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Step;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.FileEntry.Opening;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.mirror.MirrorGuard;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.removal.FormerContents;
import io.leasefs.master.state.removal.Purges;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;

/**
 * Applies the operations that write and purge files (protocol, section 8). Each method validates
 * before it modifies, so a thrown {@link LeaseFsException} is a rejection that has changed nothing.
 */
final class FileApplier {
  /** The limit in logged entries. New requests have a lower one. */
  static final int MAX_REPLICATION = 64;

  /** Stands for the last chunk in a close of format 1. */
  private static final ChunkHandle UNNAMED = new ChunkHandle(0);

  private final Namespace namespace;
  private final ChunkTable chunks;
  private final ChunkApplier chunkApplier;
  private final SessionApplier sessionApplier;
  private final MirrorGuard mirrorGuard;
  private final FileReads reads;
  private final ModificationTimes times;
  final PathChangeApplier pathChangeApplier;
  final ObjectLockApplier locks;

  FileApplier(
      Namespace namespace,
      ChunkApplier chunkApplier,
      SessionApplier sessionApplier,
      MirrorGuard mirrorGuard) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
    this.chunkApplier = chunkApplier;
    this.sessionApplier = sessionApplier;
    this.mirrorGuard = mirrorGuard;
    this.reads = new FileReads(namespace);
    this.pathChangeApplier = new PathChangeApplier(namespace, sessionApplier::owner);
    this.locks = new ObjectLockApplier(namespace);
    this.times = new ModificationTimes(namespace);
  }

  /** Decides the reply now, because a later operation may move or remove the inode. */
  Touched touched(Inode inode) {
    if (inode.named() instanceof Inode.File file && !file.chunks.isEmpty()) {
      chunks.effects().routine(file.chunks.getLast());
      reportIfInUse(new FileId(file.id));
    }
    FileStatus status = reads.status(namespace.lookup.pathOf(inode), inode);
    return new Touched(
        new FileId(inode.named().id),
        Optional.of(status.withDetails(status.details().forReplyToChange())));
  }

  private void reportIfInUse(FileId file) {
    if (!chunks.inUse(file).isEmpty()) {
      chunks.effects().file(file);
    }
  }

  // ---------------------------------------------------------------- writing

  Value create(CreateFile operation, ChangeContext in) {
    Terms.checkSame(operation.term(), in.term());
    Inode.File file = create(operation.change(), operation.firstChunk(), MAX_REPLICATION, in);
    Optional<ChunkHandle> chunk = lastChunk(file);
    return new Opened(
        new FileId(file.id),
        in.session(),
        in.ordinal(),
        chunk,
        chunk.isPresent(),
        touched(file).status());
  }

  /** Creates and opens a file, with a first chunk if there are placements and room for it. */
  Inode.File create(
      Create request, List<Placement> firstChunk, int maxReplication, ChangeContext in) {
    Create create = namespace.withFileDefaults(request);
    checkNewFile(create, maxReplication, in);
    boolean replaces = create.overwrite() && namespace.lookup.findOrNull(create.path()) != null;
    if (replaces) {
      namespace.removals.deleteForOverwrite(
          create.path(), in.user(), in.ordinal(), in.wallMillis());
    }
    InodeLookup.Slot slot = namespace.lookup.slotFor(create.path(), create.parents());
    chunkApplier.checkPlacements(firstChunk);
    if (!replaces) {
      namespace.checkQuota(slot, 0);
    }
    // Without room to spare, the first write asks for a chunk that fits.
    boolean withChunk =
        !firstChunk.isEmpty()
            && create.replication() == request.replication() // The servers were chosen for that.
            && (!namespace.has(RuleChange.REVISED_RULES)
                || ChunkSizing.mayReserve(
                    create.chunkBytes(), namespace.quotas.room(slot.existing())));
    if (withChunk) {
      namespace.quotas.checkOpenChunk(slot.existing(), create.chunkBytes());
    }
    Inode.File file =
        namespace.createFile(
            slot, create, in.session(), in.user(), in.ids(namespace), in.wallMillis());
    namespace.writers.open(file, new Opening(in.session(), in.ordinal(), 0, create.exclusive()));
    if (withChunk) {
      var _ = chunkApplier.create(file, file.chunkBytes(), firstChunk, in.ordinal());
    }
    return file;
  }

  static void checkNewFile(Create create, int maxReplication, ChangeContext in) {
    checkReplication(create.replication(), maxReplication);
    if (create.chunkBytes() < ChunkSpec.MIN_CAPACITY
        || create.chunkBytes() > ChunkSpec.MAX_CAPACITY) {
      throw invalid("chunk size " + create.chunkBytes() + ": must be 1 MiB to 1 GiB");
    }
    if (!in.noSpace().isEmpty()) {
      throw new LeaseFsException(ErrorCode.NO_SPACE, in.noSpace());
    }
  }

  static void checkReplication(int goal, int max) {
    if (goal < 1 || goal > max) {
      throw invalid("replication is 1 to " + max + ", not " + goal);
    }
  }

  Value open(OpenForWrite operation, SessionId session, long ordinal) {
    Inode.File file = namespace.lookup.requireRegularFile(operation.path());
    FileId id = new FileId(file.id);
    if (!operation.expected().orElse(id).equals(id)) {
      throw LeaseFsException.at(
          operation.path().text(), ErrorCode.NOT_FOUND, "the file has been moved or replaced");
    }
    if (namespace.writers.exclusiveOpening(id).isPresent()) {
      namespace.writers.checkNoWriter(operation.path(), id);
    }
    namespace.holds.checkWritable(file, session);
    checkToken(file, operation.token());
    beforeWriting(file, operation, ordinal);
    if (operation.token() > namespace.writers.fenceFloor(id)) {
      chunks.inUse(id).forEach(chunks.effects()::changed);
    }
    namespace.writers.open(
        file, new Opening(session, ordinal, operation.token(), /* exclusive= */ false));
    namespace.inodes.newContentVersion(file, ordinal);
    namespace.privileged.beforeWrite(file, operation.call().caller());
    return new Opened(id, session, ordinal, lastChunk(file), /* born= */ false, Optional.empty());
  }

  Value openExclusive(Operation.OpenExclusive operation, SessionId session, long ordinal) {
    Inode.File file = namespace.lookup.requireRegularFile(operation.path());
    FileId id = new FileId(file.id);
    namespace.holds.checkWritable(file, session);
    checkToken(file, 0);
    namespace.writers.checkNoWriter(operation.path(), id);
    // Until the seal, the previous writer can still append in the version that it knows.
    if (!lastChunk(file).map(chunks::get).map(ChunkEntry::hasFinalLength).orElse(true)) {
      throw LeaseFsException.at(operation.path().text(), ErrorCode.BUSY, "is still being closed");
    }
    beforeWriting(file, operation, ordinal);
    namespace.writers.open(file, new Opening(session, ordinal, 0, /* exclusive= */ true));
    namespace.inodes.newContentVersion(file, ordinal);
    namespace.privileged.beforeWrite(file, operation.call().caller());
    return new Opened(id, session, ordinal, lastChunk(file), /* born= */ false, Optional.empty());
  }

  private void beforeWriting(Inode.File file, Operation.FileOperation opening, long ordinal) {
    namespace.formerContents.beforeWriting(
        FormerContents.Change.of(file, opening.call().user(), ordinal, opening.wallMillis()));
  }

  Value recoverLease(Operation.RecoverLease operation) {
    Inode.File file = namespace.lookup.requireFile(operation.path());
    FileId id = new FileId(file.id);
    WriterTable writers = namespace.writers;
    writers
        .exclusiveOpening(id)
        .ifPresent(held -> {
          writers.close(id, held.session(), held.openNumber());
          namespace.objectLocks.closed(id, 0);
        });
    return touched(file);
  }

  /**
   * Adds a chunk after the one that the client names, or returns the successor that it has.
   *
   * <p>After a truncate, a new chunk can have the same index as a removed one, so the index and
   * seal from the client are ignored. The result is then the file's last chunk, or a new chunk if
   * the last one's length is already logged.
   */
  Value addChunk(AddChunk operation, SessionId session, long ordinal) {
    Inode.File file = requireOpen(operation.file(), session);
    int count = file.chunks.size();
    // Truncation reuses indexes, so the client's index and seal may be those of a removed chunk.
    boolean truncated = namespace.references.reusesIndexes(operation.file());
    Optional<ChunkHandle> last = lastChunk(file);
    if (truncated && last.isPresent() && chunks.get(last.get()).loggedLength().isEmpty()) {
      return Added.ofExisting(last.get(), count - 1);
    }
    int index = truncated ? count - 1 : operation.afterIndex();
    Optional<ChunkSeal> seal = truncated ? Optional.empty() : operation.seal();
    if (index < -1 || index >= count) {
      throw invalid("file " + operation.file() + ": no chunk " + index + " among " + count);
    }
    if (index + 1 < count) {
      return Added.ofExisting(file.chunks.get(index + 1), index + 1);
    }
    checkNotDeleted(file);
    if (operation.placements().isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS, "file " + operation.file() + ": no server for its next chunk");
    }
    chunkApplier.checkPlacements(operation.placements());
    long capacity = checkedCapacity(file, seal, operation.neededBytes());
    if (last.isPresent() && !chunks.get(last.get()).hasFixedLength()) {
      sealBeforeSuccessor(file, index, seal, operation.wallMillis());
    }
    ChunkHandle chunk = chunkApplier.create(file, capacity, operation.placements(), ordinal);
    return Added.ofNew(chunk, index + 1);
  }

  /** Returns the capacity of the file's next chunk, or throws if its quotas have no room. */
  long checkedCapacity(Inode.File file, Optional<ChunkSeal> seal, int neededBytes) {
    Optional<ChunkHandle> last = lastChunk(file);
    long released = last.map(chunk -> releasedBySeal(chunk, seal)).orElse(0L);
    if (!namespace.has(RuleChange.REVISED_RULES)) {
      namespace.quotas.checkOpenChunk(file, file.chunkBytes() - released);
      return file.chunkBytes();
    }
    long room = namespace.quotas.room(file);
    if (room == Long.MAX_VALUE) {
      return file.chunkBytes();
    }
    long needed =
        neededBytes > 0 ? Math.min(neededBytes, ChunkSpec.MIN_CAPACITY) : ChunkSpec.MIN_CAPACITY;
    namespace.quotas.checkGrowth(file, needed - released);
    long previous =
        last.map(
                chunk -> chunks.usage(chunk).lengthBytes() + chunks.reservedBytes(chunk) - released)
            .orElse(-1L);
    long roomAfterSeal = Math.min(room, Long.MAX_VALUE / 2) + released;
    return ChunkSizing.capacity(file.chunkBytes(), needed, previous, roomAfterSeal);
  }

  /** The part of a chunk's reserved bytes that stops counting when it gets a successor. */
  private long releasedBySeal(ChunkHandle chunk, Optional<ChunkSeal> seal) {
    long written =
        chunks.get(chunk).loggedLength().isPresent()
            ? 0
            : seal.map(ChunkSeal::lengthBytes).orElse(0L) - chunks.usage(chunk).lengthBytes();
    return chunks.reservedBytes(chunk) - written;
  }

  /** No chunk has a successor before its own length is logged. */
  void sealBeforeSuccessor(Inode.File file, int index, Optional<ChunkSeal> seal, long wallMillis) {
    ChunkEntry last = chunks.get(file.chunks.get(index));
    if (seal.isPresent()) {
      chunkApplier.checkSeal(last, seal.get());
    } else if (!last.isSealed()) {
      throw ChunkApplier.stale(last, "its length is not known yet");
    }
    if (last.isSealed() && last.pending().isPresent()) {
      // An earlier attempt of this change may already have reopened the chunk at some member.
      boolean begunAgain = last.pending().get().version() > last.active().version() + 1;
      if (begunAgain || last.pending().get().step() == Step.RECOVERING) {
        throw new LeaseFsException(
            ErrorCode.BUSY, "chunk " + last.handle() + ": is being reopened");
      }
      chunks.put(last.withPending(Optional.empty()));
    } else if (seal.isPresent()) {
      chunkApplier.logSeal(last, seal.get(), wallMillis);
    }
  }

  Value truncate(Operation.Truncate operation, SessionId session, long ordinal) {
    Inode.File file = requireOpen(operation.file(), session);
    checkNotDeleted(file);
    Truncation.apply(namespace, chunks, file, operation, ordinal);
    reportIfInUse(operation.file());
    return Done.DONE;
  }

  Value makeHole(Operation.MakeHole operation, SessionId session, long ordinal) {
    Inode.File file = requireOpen(operation.file(), session);
    checkNotDeleted(file);
    new Holes(namespace, file).apply(operation.change(), ordinal, operation.wallMillis());
    reportIfInUse(operation.file());
    return Done.DONE;
  }

  Value concat(Operation.Concat operation, long ordinal) {
    Inode.File target = Concatenation.apply(namespace, chunks, operation, ordinal);
    namespace.inodes.newContentVersion(target, ordinal);
    namespace.privileged.beforeWrite(target, operation.call().caller());
    namespace.objectLocks.closed(new FileId(target.id), operation.wallMillis());
    return touched(target);
  }

  /** Ends an opening. A small file is closed {@code withContent}, which the caller then adds. */
  Value close(CloseFile operation, boolean withContent, SessionId session, long ordinal) {
    Inode.File file = namespace.lookup.requireFile(operation.file());
    Optional<ChunkEntry> last = lastChunk(file).map(chunks::get);
    boolean open =
        namespace.writers.openings(operation.file()).stream()
            .anyMatch(o ->
                o.session().equals(session)
                    && o.openNumber() == operation.openNumber()
                    && o.token() >= namespace.writers.fenceFloor(operation.file()));
    boolean seals = open && last.isPresent() && isOf(last.get(), operation.sealed());
    if (seals) {
      chunkApplier.checkSeal(last.get(), operation.sealed().orElseThrow().seal());
    }
    if (operation.publication().isPresent()) {
      if (!open) {
        throw new LeaseFsException(
            ErrorCode.UNKNOWN_SESSION,
            "file " + operation.file() + ": is not open in session " + session);
      }
      publish(
          file,
          operation.publication().get(),
          operation.call().user(),
          ordinal,
          operation.wallMillis());
    }
    ModificationTimes.Times before = times.settled(file);
    boolean keepsTime = !withContent && namespace.writers.isTimeSetSinceWrite(operation.file());
    if (open) {
      times.closing(operation.file());
    }
    if (seals && !last.get().isSealed()) {
      chunkApplier.logSeal(
          last.get(), operation.sealed().orElseThrow().seal(), operation.wallMillis());
    }
    namespace.writers.close(operation.file(), session, operation.openNumber());
    if (withContent || operation.writtenMillis().isPresent()) {
      namespace.changes.written(file, operation.wallMillis());
    }
    // A mirror that has stopped the writers may have sent the file's time in its last round.
    if (open
        && operation.writtenMillis().isPresent()
        && !keepsTime
        && mirrorGuard.refusalOfWriters(operation.file()).isEmpty()) {
      times.written(file, before, operation.writtenMillis().get(), operation.wallMillis());
    }
    operation
        .publication()
        .flatMap(Publication::modifiedMillis)
        .ifPresent(modified -> times.set(file, modified));
    if (operation.publication().isPresent()) {
      locks.published(file, operation.publication().get().options(), operation.wallMillis());
    } else if (open) {
      namespace.objectLocks.closed(operation.file(), operation.wallMillis());
    }
    if (operation.endSession()) {
      sessionApplier.end(session, ordinal, operation.wallMillis());
    }
    return touched(file);
  }

  /** Validates, then renames. No later step of the close can fail. */
  private void publish(
      Inode.File file, Publication publication, String user, long ordinal, long wallMillis) {
    FilePath from = namespace.lookup.pathOf(file);
    if (!namespace.lookup.isVisible(file) || namespace.lookup.findOrNull(from) != file) {
      throw LeaseFsException.at(from.text(), ErrorCode.NOT_FOUND, "has been deleted");
    }
    if (namespace.tree.links.hasSeveralNames(file)) {
      throw LeaseFsException.at(
          from.text(), ErrorCode.INVALID_ARGUMENT, "has hard links; close it, then rename it");
    }
    locks.checkClose(file, publication.target(), publication.options(), wallMillis);
    var to =
        new PathChange.Publish(publication.target(), publication.replace(), publication.options());
    var _ = pathChangeApplier.publish(from, to, user, ordinal, wallMillis);
  }

  private static boolean isOf(ChunkEntry last, Optional<SealedChunk> sealed) {
    return sealed
        .map(SealedChunk::chunk)
        .filter(chunk -> chunk.equals(UNNAMED) || chunk.equals(last.handle()))
        .isPresent();
  }

  void checkNotDeleted(Inode.File file) {
    if (namespace.lookup.placeOf(file) == Place.DELETING || namespace.lookup.isMarker(file)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, "file " + new FileId(file.id) + ": has been deleted");
    }
  }

  Inode.File requireOpen(FileId id, SessionId session) {
    Inode.File file = namespace.lookup.requireFile(id);
    if (namespace.purges.isPartlyPurged(id)) {
      checkNotDeleted(file);
    }
    long token = -1;
    for (Opening opening : namespace.writers.openings(id)) {
      if (opening.session().equals(session)) {
        token = Math.max(token, opening.token());
      }
    }
    if (token < 0) {
      throw new LeaseFsException(
          ErrorCode.UNKNOWN_SESSION, "file " + id + ": is not open in session " + session);
    }
    checkToken(file, token);
    return file;
  }

  private void checkToken(Inode.File file, long token) {
    long floor = namespace.writers.fenceFloor(new FileId(file.id));
    if (token < floor) {
      throw LeaseFsException.at(
          namespace.lookup.pathOf(file).text(),
          ErrorCode.FENCED,
          "token " + token + " is below " + floor);
    }
  }

  static Optional<ChunkHandle> lastChunk(Inode.File file) {
    return file.chunks.isEmpty() ? Optional.empty() : Optional.of(file.chunks.getLast());
  }

  // ---------------------------------------------------------------- purging

  Value emptyTrash(EmptyTrash operation) {
    return new Counted(
        namespace.removals.emptyTrash(
            operation.deletedBeforeMillis(),
            FileAccess.trashOwner(operation.call().flatMap(Operation.ClientCall::caller))));
  }

  Value purge(PurgeFiles operation) {
    long purged = chunks.releaseDetached(Trash.STEP);
    purged += namespace.histories.sweepBeforePurge(operation.files().size());
    for (FileId id : operation.files()) {
      Inode inode = namespace.lookup.findEntry(id);
      if (inode == null || namespace.lookup.placeOf(inode) != Place.DELETING) {
        continue;
      }
      boolean free =
          switch (inode) {
            case Inode.File file ->
                !namespace.tree.links.isLinked(file) && mayPurge(namespace, chunks, file);
            case Inode.Link _ -> true;
            case Inode.Directory directory -> directory.children.size() == 0;
          };
      if (free) {
        namespace.purges.purgeStep(inode);
        purged++;
      }
    }
    return new Counted(purged);
  }

  /** The first step of a purge checks all chunks, and each later step only its own. */
  static boolean mayPurge(Namespace namespace, ChunkTable chunks, Inode.File file) {
    Purges purges = namespace.purges;
    return !namespace.objectLocks.isLocked(file)
        && isFree(
            chunks,
            purges.isPartlyPurged(new FileId(file.id)) ? purges.nextToPurge(file) : file.chunks);
  }

  /** Whether all these chunks are sealed, with no lease and no pending reconfiguration. */
  static boolean isFree(ChunkTable chunks, List<ChunkHandle> handles) {
    for (ChunkHandle handle : handles) {
      ChunkEntry chunk = chunks.findActive(handle);
      if (chunk == null) {
        continue;
      }
      if (!chunk.isSealed() || chunk.lease().isPresent() || chunk.pending().isPresent()) {
        return false;
      }
    }
    return true;
  }
}
