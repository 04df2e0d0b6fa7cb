package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.master.state.ChunkApplier.stale;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Close;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.CloseFile;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReserveChunks;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry.Opening;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.FormerContents;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;

/**
 * Applies the operations of the {@link SmallFiles} protocol. Each change is checked completely
 * before it modifies anything.
 */
final class SmallFileApplier {
  private static final int MAX_REPLICATION = 16;

  /** No write is acknowledged with fewer replicas, unless the file's replication is 1. */
  private static final int MIN_REPLICAS = 2;

  private final Namespace namespace;
  private final SessionTable sessions;
  private final ChunkApplier chunkApplier;
  private final FileApplier fileApplier;
  private final SessionApplier sessionApplier;
  private final IntToLongFunction ordinals;
  private final PathChangeApplier pathChangeApplier;

  /**
   * Takes fresh ordinals from {@code ordinals}, which returns the first of as many as requested.
   */
  SmallFileApplier(
      Namespace namespace,
      SessionTable sessions,
      ChunkApplier chunkApplier,
      FileApplier fileApplier,
      SessionApplier sessionApplier,
      IntToLongFunction ordinals) {
    this.namespace = namespace;
    this.sessions = sessions;
    this.chunkApplier = chunkApplier;
    this.fileApplier = fileApplier;
    this.sessionApplier = sessionApplier;
    this.ordinals = ordinals;
    this.pathChangeApplier = fileApplier.pathChangeApplier;
  }

  Value reserve(ReserveChunks operation, SessionId session, long ordinal) {
    int count = operation.count();
    if (count < 1 || count > SmallFiles.MAX_RESERVED || operation.placements().isEmpty()) {
      throw invalid(
          "a reservation needs a server and 1 to " + SmallFiles.MAX_RESERVED + " handles");
    }
    chunkApplier.checkPlacements(operation.placements());
    Reserved reservation =
        new Reserved(
            session,
            ordinals.applyAsLong(count),
            namespace.inodes.reserveIds(count, ordinal),
            count,
            operation.placements());
    sessions.reservations().add(reservation);
    return reservation;
  }

  /** Releases reservations and ends the session, after the changes of a batch. */
  void finish(SmallFiles.Batch batch, ChangeContext in) {
    for (ChunkHandle first : batch.released()) {
      sessions.reservations().release(in.session(), first.value());
    }
    if (batch.endSession() && namespace.writers.openFiles(in.session()).isEmpty()) {
      sessionApplier.end(in.session(), in.ordinal(), in.wallMillis());
    }
  }

  Inode create(Create create, ChangeContext in) {
    return fileApplier.create(create, List.of(), MAX_REPLICATION, in);
  }

  Inode.File close(Close close, ChangeContext in) {
    SessionId session = in.session();
    Inode.File file = namespace.lookup.requireFile(close.file());
    Reserved reservation = null;
    if (close.content().isPresent()) {
      checkOnlyWriter(file, new Opening(session, close.openNumber(), 0, close.exclusive()));
      reservation = checkContent(close.content().get(), file.replication(), session);
      checkQuota(file, close.content().get().lengthBytes(), close.publication());
      if (close.publication().isEmpty() && namespace.writers.openings(close.file()).isEmpty()) {
        namespace.formerContents.beforeWriting(
            FormerContents.Change.of(file, in.user(), in.trashOrdinal(), in.wallMillis()));
      }
    }
    var _ =
        fileApplier.close(
            new CloseFile(
                in.call(),
                close.file(),
                close.openNumber(),
                Optional.empty(),
                close.publication(),
                /* endSession= */ false,
                in.wallMillis(),
                close.writtenMillis()),
            close.content().isPresent(),
            session,
            in.trashOrdinal());
    if (reservation != null) {
      attach(file, close.content().orElseThrow(), reservation);
      namespace.objectLocks.closed(close.file(), in.wallMillis());
      namespace.privileged.beforeWrite(file, in.call().caller());
    }
    if (reservation != null && close.writtenMillis().isEmpty()) {
      file.changedMillis = in.wallMillis();
      namespace.edit(file).modifiedMillis =
          close.publication().flatMap(Publication::modifiedMillis).orElse(in.wallMillis());
    }
    return file;
  }

  /** The content counts where the file is after the close. */
  private void checkQuota(Inode.File file, long bytes, Optional<Publication> publication) {
    if (publication.isPresent()
        && namespace.lookup.findOrNull(
                namespace.lookup.canonical(publication.get().target()).parent())
            instanceof Inode.Directory target) {
      Inode replaced = namespace.lookup.findOrNull(publication.get().target());
      namespace.quotas.checkMove(file, bytes, target, replaced);
    } else {
      namespace.quotas.checkGrowth(file, bytes);
    }
  }

  Inode.File put(Put put, ChangeContext in) {
    Create wanted = namespace.withFileDefaults(put.file());
    Create create = put.content().isEmpty() ? wanted : checkStoredAs(wanted, put.file());
    FileApplier.checkNewFile(create, MAX_REPLICATION, in);
    fileApplier.locks.checkOptions(create.path(), put.options(), in.wallMillis());
    long ordinal = in.trashOrdinal();
    Optional<Reserved> reservation =
        put.content().map(content -> checkContent(content, create.replication(), in.session()));
    long id =
        reservation.isPresent() && in.newId().isEmpty()
            ? fileId(reservation.get(), put.content().orElseThrow())
            : in.ids(namespace).getAsLong();
    Inode.File file =
        namespace.putFile(
            id,
            create,
            pathChangeApplier.check(create.path(), put.replace(), put.options()),
            put.content().map(Content::lengthBytes).orElse(0),
            in.user(),
            ordinal,
            in.wallMillis());
    reservation.ifPresent(reserved -> attach(file, put.content().orElseThrow(), reserved));
    if (wanted.replication() != create.replication()) {
      namespace.setReplication(file, wanted.replication());
    }
    namespace.edit(file).modifiedMillis = put.modifiedMillis().orElse(in.wallMillis());
    if (!put.options().xattrs().isEmpty()) {
      namespace.inodes.setXattrs(file, namespace.privileged.admitted(put.options().xattrs()));
    }
    fileApplier.locks.published(file, put.options(), in.wallMillis());
    return file;
  }

  /**
   * The chunk size and durability of stored replicas cannot change, so the client must store them
   * again. If it has left only the replication to the directory, as older clients do, then replicas
   * are added or removed after the commit instead.
   */
  private static Create checkStoredAs(Create wanted, Create stored) {
    if (!wanted.equals(stored)
        && stored
            .choices()
            .filter(chosen -> !chosen.chunkBytes() || !chosen.durability())
            .isPresent()) {
      throw LeaseFsException.at(
          stored.path().text(),
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.OTHER_FILE_DEFAULTS,
          "was not stored with the file defaults of its directory");
    }
    return stored;
  }

  Inode.File rewrite(Delegating.Rewrite rewrite, ChangeContext in) {
    Inode.File file = namespace.lookup.requireRegularFile(FilePath.ofId(rewrite.file()));
    namespace.holds.checkWritable(file, in.session());
    if (file.chunks.size() > 1
        || namespace.writers.fenceFloor(rewrite.file()) > 0
        || !namespace.writers.openings(rewrite.file()).isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.NOT_EMPTY, "file " + rewrite.file() + ": has another writer");
    }
    if (!FileApplier.isFree(namespace.chunks, file.chunks)) {
      throw new LeaseFsException(ErrorCode.BUSY, "file " + rewrite.file() + ": is being repaired");
    }
    Optional<Reserved> reservation =
        rewrite.content().map(content -> checkContent(content, file.replication(), in.session()));
    rewrite
        .content()
        .ifPresent(content -> checkQuota(file, content.lengthBytes(), Optional.empty()));
    long ordinal = in.trashOrdinal();
    namespace.formerContents.empty(
        FormerContents.Change.of(file, in.user(), ordinal, in.wallMillis()), !rewrite.keepFormer());
    reservation.ifPresent(reserved -> attach(file, rewrite.content().orElseThrow(), reserved));
    namespace.inodes.newContentVersion(file, ordinal);
    namespace.privileged.beforeWrite(file, in.call().caller());
    namespace.changes.written(file, in.wallMillis());
    namespace.edit(file).modifiedMillis = rewrite.modifiedMillis();
    file.changedMillis = in.wallMillis();
    namespace.objectLocks.closed(rewrite.file(), in.wallMillis());
    return file;
  }

  private static long fileId(Reserved reservation, Content content) {
    return reservation.firstFile() + (content.chunk().value() - reservation.firstChunk());
  }

  private void attach(Inode.File file, Content content, Reserved reservation) {
    ReplicaId replica = new ReplicaId(content.chunk().value());
    List<Member> members = new ArrayList<>();
    for (Placement place : reservation.placements()) {
      members.add(new Member(place.server(), place.disk(), replica));
    }
    namespace.chunks.addSmall(
        ChunkEntry.sealed(
            new ChunkSpec(
                content.chunk(), new FileId(file.id), file.chunkBytes(), file.durability()),
            0,
            members,
            content.seal()));
    namespace.tree.setChunks(file, file.chunks.plus(content.chunk().value()));
    namespace.versionNumbers.markEmptyVersion(file, /* isEmpty= */ false);
  }

  /** Concurrent writers and fencing tokens need a primary to order the writes. */
  private void checkOnlyWriter(Inode.File file, Opening opening) {
    FileId id = new FileId(file.id);
    fileApplier.checkNotDeleted(file);
    if (opening.exclusive() && !namespace.writers.openings(id).contains(opening)) {
      throw new LeaseFsException(
          ErrorCode.FENCED, "file " + id + ": the writer has lost its lease");
    }
    if (!file.chunks.isEmpty()
        || namespace.writers.fenceFloor(id) > 0
        || !namespace.writers.openings(id).stream().allMatch(opening::equals)) {
      throw new LeaseFsException(ErrorCode.NOT_EMPTY, "file " + id + ": has another writer");
    }
  }

  private Reserved checkContent(Content content, int replication, SessionId session) {
    ChunkHandle chunk = content.chunk();
    int maxBytes =
        namespace.has(Feature.LARGE_PUTS) ? SmallFiles.MAX_PUT_BYTES : SmallFiles.MAX_FILE_BYTES;
    if (content.lengthBytes() < 1 || content.lengthBytes() > maxBytes) {
      throw invalid("chunk " + chunk + ": invalid length " + content.lengthBytes());
    }
    Reserved reservation =
        sessions
            .reservations()
            .findActive(chunk)
            .filter(found -> found.session().equals(session))
            .orElseThrow(() -> stale(chunk, "its reservation has ended"));
    if (namespace.chunks.find(chunk) != null
        || namespace.lookup.find(new FileId(fileId(reservation, content))) != null) {
      throw invalid("chunk " + chunk + ": is already committed");
    }
    if (reservation.placements().size() < Math.min(MIN_REPLICAS, replication)) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "chunk " + chunk + ": too few replicas for replication " + replication);
    }
    for (Placement place : reservation.placements()) {
      // A restart may have lost the replica, and a drained server must stay empty.
      ServerEntry server = sessions.server(place.server());
      if (server == null
          || isDrained(server)
          || !server.session().equals(Optional.of(place.session()))) {
        throw stale(chunk, place.server() + " has restarted, is down or is draining");
      }
    }
    return reservation;
  }

  /** An unfinished drain also moves the new replica, which costs less than storing all again. */
  private boolean isDrained(ServerEntry server) {
    return server.draining()
        && (namespace.chunks.countAt(server.server()) == 0
            || !namespace.has(RuleChange.COMMITS_DURING_DRAINS));
  }
}
