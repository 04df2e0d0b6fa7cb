package io.leasefs.master.state;

import static io.leasefs.master.state.ChunkApplier.stale;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AcceptMixedFiles;
import io.leasefs.master.log.Operation.AdoptReplicas;
import io.leasefs.master.log.Operation.Concat;
import io.leasefs.master.log.Operation.DisownReplicas;
import io.leasefs.master.log.Operation.FileOperation;
import io.leasefs.master.log.Operation.MarkRestored;
import io.leasefs.master.log.Operation.RestoreOperation;
import io.leasefs.master.log.Operation.Truncate;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkContent;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.SessionTable;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Applies the operations that reconcile a restored log with the replicas (protocol, section 3). A
 * thrown {@link LeaseFsException} is a rejection that has changed nothing.
 */
final class RestoreApplier {
  private final Namespace namespace;
  private final ChunkTable chunks;
  private final SessionTable sessions;
  private final RestoreTable restores;

  RestoreApplier(Namespace namespace, SessionTable sessions) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
    this.sessions = sessions;
    this.restores = namespace.restores;
  }

  Value apply(RestoreOperation operation, long ordinal) {
    switch (operation) {
      case MarkRestored _ -> restores.markRestored();
      case AdoptReplicas o -> adopt(o, ordinal);
      case Operation.AdoptReplacement o -> replace(o, ordinal);
      case DisownReplicas o -> disown(o, ordinal);
      case AcceptMixedFiles o -> accept(namespace.lookup.canonical(o.path()));
    }
    return Done.DONE;
  }

  private void accept(FilePath top) {
    for (FileId file : restores.mixedAfter(new FileId(0), Integer.MAX_VALUE)) {
      if (namespace.lookup.pathOf(namespace.lookup.requireFile(file)).isWithin(top)) {
        restores.unmarkMixed(file);
      }
    }
  }

  /** Begins the generation after a restore. Open chunks keep what was written after the backup. */
  void resume(long ordinal) {
    restores.resume(ordinal);
    namespace.objectLocks.holdAllBuckets();
    chunks.unsealed().forEach(chunk -> noteNewerContent(chunks.get(chunk)));
  }

  /**
   * The file's other chunks may be older than this one: no replica shows that a chunk was copied on
   * write or truncated away after the backup.
   */
  private void noteNewerContent(ChunkEntry chunk) {
    if (namespace.lookup.requireFile(chunk.spec().file()).chunks.size() > 1) {
      restores.markMixed(chunk.spec().file());
    }
  }

  /** Applies a client's operation and notes its writes. Every change of content begins with one. */
  Value track(FileOperation operation, Supplier<Value> change) {
    if (!restores.hasResumed()) {
      return change.get();
    }
    boolean addsMixed =
        operation instanceof Concat concat && concat.sources().stream().anyMatch(this::isMixed);
    Value value = change.get();
    Optional<FileId> written =
        operation.writtenFile().map(path -> new FileId(namespace.lookup.requireFile(path).id));
    written.ifPresent(file -> restores.markWritten(file.value()));
    if (addsMixed) {
      written.ifPresent(restores::markMixed);
    } else if (operation instanceof Truncate truncate && truncate.lengthBytes() == 0) {
      restores.unmarkMixed(truncate.file());
    }
    return value;
  }

  private boolean isMixed(FilePath path) {
    Inode inode = namespace.lookup.tryFind(path);
    return inode != null && restores.isMixed(new FileId(inode.id));
  }

  private void adopt(AdoptReplicas operation, long ordinal) {
    ChunkEntry chunk = requireRestored(operation.chunk());
    checkMembers(chunk, operation.members());
    if (operation.version() < chunk.active().version() || !restores.isOld(operation.version())) {
      throw stale(chunk, "version " + operation.version() + " is not from the lost entries");
    }
    boolean sameVersion = operation.version() == chunk.active().version();
    ChunkEntry adopted =
        withMembers(
            chunk,
            operation.version(),
            operation.members(),
            sameVersion ? chunk.active().firstSerial() : operation.committedSerial());
    if (chunk.isSealed() && chunk.seal().equals(operation.seal())) {
      chunks.put(adopted);
    } else {
      if (chunk.sealedForEver()) {
        throw stale(chunk, "its file has been changed since the restore");
      }
      ChunkEntry fitted = fitIntoFile(chunk, adopted, operation);
      detachSharers(chunk, ordinal);
      chunks.put(fitted);
      contentChanged(fitted, operation, ordinal);
    }
  }

  private void replace(Operation.AdoptReplacement operation, long ordinal) {
    ChunkEntry lost = requireRestored(operation.lost());
    ChunkReference position = new ChunkReference(operation.file(), operation.index());
    AdoptReplicas found = operation.replicas();
    checkMembers(lost, found.members());
    if (!namespace.references.of(lost).contains(position)
        || chunks.find(found.chunk()) != null
        || !restores.isOld(found.chunk().value())
        || !restores.isOld(found.version())) {
      throw stale(lost, "cannot be replaced by " + found.chunk());
    }
    ChunkEntry adopted =
        withMembers(
            lost.at(position).standInFor(found.chunk()),
            found.version(),
            found.members(),
            found.version() == 1 ? 0 : found.committedSerial());
    namespace.references.replace(position, fitIntoFile(lost.at(position), adopted, found));
    contentChanged(adopted, found, ordinal);
    if (operation.unconfirmed()) {
      restores.markMixed(operation.file());
    }
  }

  private void contentChanged(ChunkEntry chunk, AdoptReplicas operation, long ordinal) {
    Inode.File file = namespace.lookup.requireFile(chunk.spec().file());
    namespace.edit(file).setModified(operation.wallMillis());
    namespace.changes.written(file, operation.wallMillis());
    noteNewerContent(chunk);
    namespace.inodes.newContentVersion(file, ordinal);
  }

  /**
   * An inner chunk changes its length only if a truncate made it the last one. The chunks after it
   * were removed then, and keeping them would move their bytes to other offsets.
   */
  private ChunkEntry fitIntoFile(ChunkEntry chunk, ChunkEntry adopted, AdoptReplicas operation) {
    long length = operation.seal().map(ChunkSeal::lengthBytes).orElse(operation.lengthBytes());
    if (!restores.isUnwritten(chunk.spec().file())) {
      throw stale(chunk, "its file has been changed since the restore");
    }
    if (length < 0 || length > chunk.spec().capacityBytes()) {
      throw stale(chunk, "cannot have " + length + " bytes");
    }
    Inode.File file = namespace.lookup.requireFile(chunk.spec().file());
    if (namespace.shared.isStoredCopy(file)) {
      throw stale(chunk, "its file is in a snapshot, which cannot have changed");
    }
    boolean inner = chunk.index() < file.chunks.size() - 1;
    OptionalLong fixedLength = OptionalLong.empty();
    if (chunk.hasFixedLength() && length >= chunk.fixedLength().getAsLong()) {
      fixedLength = chunk.fixedLength();
    } else if (inner && length != chunk.loggedLength().orElseThrow()) {
      removeSuccessors(file, chunk);
    } else if (inner && length == 0 && operation.seal().isEmpty()) {
      throw stale(chunk, "an empty inner chunk cannot be open");
    } else if (inner && length > 0) {
      fixedLength = OptionalLong.of(length);
    }
    return adopted
        .withContent(ChunkContent.fromSeal(operation.seal()), /* forEver= */ false)
        .withFixedLength(fixedLength);
  }

  private void removeSuccessors(Inode.File file, ChunkEntry last) {
    List<ChunkHandle> removed = file.chunks.subList(last.index() + 1, file.chunks.size());
    if (removed.stream().anyMatch(chunks.leased()::contains)) {
      throw new LeaseFsException(
          ErrorCode.BUSY, "chunk " + last.handle() + ": a later chunk has a lease");
    }
    namespace.references.removeFrom(file, last.index() + 1);
    namespace.writers.markTruncated(last.spec().file());
  }

  /**
   * The owner has overwritten the chunk, so the other files were deleted after the backup. They get
   * a chunk without replicas, and never show the owner's newer bytes.
   */
  private void detachSharers(ChunkEntry chunk, long ordinal) {
    List<ChunkReference> sharers = chunks.sharers(chunk.handle());
    if (!sharers.isEmpty()) {
      ChunkReference first = sharers.getFirst();
      ChunkSpec spec =
          new ChunkSpec(
              new ChunkHandle(ordinal),
              first.file(),
              chunk.spec().capacityBytes(),
              chunk.spec().durability());
      ChunkEntry lost =
          ChunkEntry.sealed(
              spec, first.index(), missing(chunk, ordinal), chunk.seal().orElseThrow());
      sharers.forEach(sharer -> namespace.references.replace(sharer, lost));
    }
  }

  private static List<Member> missing(ChunkEntry chunk, long ordinal) {
    return chunk.active().members().stream()
        .map(member -> new Member(member.server(), member.disk(), new ReplicaId(ordinal)))
        .toList();
  }

  /** A chunk keeps its members, but under a replica id that no replica has. */
  private void disown(DisownReplicas operation, long ordinal) {
    ChunkEntry chunk = requireRestored(operation.chunk());
    List<Member> missing = missing(chunk, ordinal);
    ChunkEntry lost =
        withMembers(chunk, chunk.active().version(), missing, chunk.active().firstSerial());
    chunks.put(chunk.isSealed() ? lost : lost.asLost());
  }

  private static ChunkEntry withMembers(
      ChunkEntry chunk, long version, List<Member> members, long firstSerial) {
    return chunk
        .withActive(new Configuration(version, Optional.empty(), members, firstSerial), List.of())
        .withPending(Optional.empty())
        .withLearners(List.of());
  }

  private void checkMembers(ChunkEntry chunk, List<Member> members) {
    long known =
        members.stream()
            .map(Member::server)
            .distinct()
            .filter(server -> sessions.server(server) != null)
            .count();
    if (members.isEmpty() || known != members.size()) {
      throw stale(chunk, "needs members on distinct, registered servers: " + members);
    }
  }

  /**
   * Such a chunk has no lease: raising the generation ended it, and a grant needs a new version.
   */
  private ChunkEntry requireRestored(ChunkHandle handle) {
    ChunkEntry chunk = chunks.require(handle);
    if (!restores.isRestored(chunk)) {
      throw stale(chunk, "has a version from after the restore");
    }
    return chunk;
  }
}
