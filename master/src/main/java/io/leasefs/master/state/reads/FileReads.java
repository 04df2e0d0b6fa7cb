package io.leasefs.master.state.reads;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi.OpenChunk;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.FileIndex;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeExtras;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Builds the immutable descriptions of files, directories and the trash that readers receive. */
public final class FileReads {
  private static final int TRASH_PAGE_BYTES = 64 << 10;
  private static final int MESSAGE_BYTES = 16 << 20;

  /** The least that a trash entry takes in a message, besides its path. */
  private static final int TRASH_ENTRY_BYTES = 13;

  private static final int OPEN_CHUNKS_BYTES = 8 << 20;

  /** The most that an open chunk takes in a message, besides its path. */
  private static final int OPEN_CHUNK_BYTES = 32;

  private static final long VERSION_MULTIPLIER = 0x9E3779B97F4A7C15L;

  /** Keeps a derived content version from being 0. */
  private static final long DERIVED_VERSION = 1L << 62;

  private final Namespace namespace;
  private final ChunkTable chunks;

  public FileReads(Namespace namespace) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
  }

  public FileStatus status(FilePath path, Inode entry) {
    FileStatus status = describe(path, entry);
    long arrived = namespace.arrivals.of(entry);
    return arrived == 0 ? status : status.withDetails(status.details().withArrivedMillis(arrived));
  }

  private FileStatus describe(FilePath path, Inode inode) {
    FileId id = new FileId(inode.id);
    return switch (inode) {
      case Inode.Link link -> describe(path, link.file);
      case Inode.Directory directory ->
          new FileStatus(
              path,
              id,
              /* folder= */ true,
              0,
              inode.attributes.replication(),
              inode.attributes.chunkBytes(),
              inode.attributes.durability(),
              inode.modeBits(),
              inode.modifiedMillis,
              inode.createdMillis,
              0,
              visibleChildren(directory),
              inode.attributes.owner(),
              inode.attributes.group(),
              /* lengthIncomplete= */ false,
              new FileDetails(
                  inode.changedMillis,
                  0,
                  Optional.empty(),
                  Xattrs.NONE,
                  2 + directory.subdirectoryCount() - (directory.snapshotHolder() == null ? 0 : 1),
                  inode.exactTimes(),
                  OptionalLong.empty(),
                  /* xattrsHidden= */ false,
                  /* timeSetSinceWrite= */ false,
                  inode.attributes.acl(),
                  versions(directory),
                  0,
                  namespace.shared.originalId(directory),
                  /* beingWritten= */ false));
      case Inode.File file -> {
        FileIndex index = namespace.tree.index(file);
        long length = index.lengthBytes();
        yield new FileStatus(
            path,
            id,
            /* folder= */ false,
            length,
            file.replication(),
            file.chunkBytes(),
            file.durability(),
            inode.modeBits(),
            inode.modifiedMillis,
            inode.createdMillis,
            (int)
                namespace.writers.openings(id).stream()
                    .map(FileEntry.Opening::session)
                    .distinct()
                    .count(),
            file.chunks.size(),
            inode.attributes.owner(),
            inode.attributes.group(),
            !file.chunks.isEmpty() && chunks.lacksLength(file.chunks.getLast()),
            new FileDetails(
                inode.changedMillis,
                contentVersion(file, length),
                inode.linkTarget(),
                Xattrs.NONE,
                namespace.lookup.linkCount(file),
                inode.exactTimes(),
                file.attributes.sparse()
                    ? OptionalLong.of(index.holeBytes())
                    : OptionalLong.empty(),
                /* xattrsHidden= */ false,
                namespace.writers.isTimeSetSinceWrite(id),
                inode.attributes.acl(),
                versions(file),
                0,
                namespace.shared.originalId(file),
                isBeingWritten(file)));
      }
    };
  }

  private VersionDetails versions(Inode.Directory directory) {
    Versioning versioning = namespace.buckets.of(directory);
    ObjectLock lock = namespace.objectLocks.shown(directory);
    return versioning.isOff() && lock.equals(ObjectLock.NONE)
        ? VersionDetails.NONE
        : new VersionDetails(VersionId.NULL, lock, versioning);
  }

  /** A file in a snapshot has another file id, which names no version. */
  private VersionDetails versions(Inode.File file) {
    boolean named = file.attributes.named() && !namespace.snapshots.isReadOnly(file);
    ObjectLock lock = namespace.objectLocks.shown(file);
    return named || !lock.equals(ObjectLock.NONE)
        ? new VersionDetails(
            named ? namespace.versionNumbers.idOf(file) : VersionId.NULL, lock, Versioning.OFF)
        : VersionDetails.NONE;
  }

  /** See {@link FileDetails#contentVersion}. Conditions in the log depend on this formula. */
  private long contentVersion(Inode.File file, long length) {
    if (!namespace.writers.openings(new FileId(file.id)).isEmpty()) {
      return FileDetails.UNSETTLED;
    }
    if (file.extras != null && file.extras.contentVersion() != InodeExtras.DERIVED) {
      return file.extras.contentVersion();
    }
    for (ChunkHandle chunk : chunks.inUse(new FileId(file.id))) {
      if (chunks.unsealed().contains(chunk)) {
        return FileDetails.UNSETTLED;
      }
    }
    return ((file.modifiedMillis * VERSION_MULTIPLIER + length) & Long.MAX_VALUE) | DERIVED_VERSION;
  }

  /** Only a seal reports the writes to an open chunk, unless that is open for a trim or repair. */
  private boolean isBeingWritten(Inode.File file) {
    FileId id = new FileId(file.id);
    return namespace.changes.unfinished.contains(file)
        || (chunks.inUse(id).stream().anyMatch(chunks.unsealed()::contains)
            && namespace.writers.mayWriteOpenChunks(id));
  }

  public boolean isCacheable(FilePath path) {
    return path.anchor().isEmpty()
        && switch (namespace.lookup.tryFind(path)) {
          case null -> true;
          case Inode.Directory _ -> true;
          case Inode.Link _ -> false;
          // A change through one name would not revoke the leases on the others.
          case Inode.File file when namespace.tree.links.hasSeveralNames(file) -> false;
          case Inode.File file ->
              !Names.startsHidden(file.name)
                  && namespace.writers.openings(new FileId(file.id)).isEmpty()
                  && chunks.inUse(new FileId(file.id)).stream()
                      .noneMatch(chunk ->
                          chunks.unsealed().contains(chunk) || chunks.changing().contains(chunk));
        };
  }

  /**
   * Whether a change at this path depends only on the statuses and {@link #conditions} there, and
   * on the quotas of the delegated directory.
   */
  public boolean isPlain(FilePath path, FilePath delegation) {
    Inode inode = namespace.lookup.tryFind(path);
    if (inode == null || !isCacheable(path) || namespace.buckets.overlaps(path)) {
      return false;
    }
    Inode root = namespace.lookup.tryFind(delegation);
    boolean belowRoot = true;
    for (Inode at = namespace.lookup.mainEntry(inode); at != null; at = at.parent) {
      belowRoot &= !at.equals(root);
      if (at instanceof Inode.Directory above
          && (above.holdsSnapshots || (belowRoot && !above.quota.equals(Quota.NONE)))) {
        return false;
      }
    }
    return switch (inode) {
      case Inode.Directory directory ->
          namespace.lookup.unreservedChildren(directory) == visibleChildren(directory);
      case Inode.File _, Inode.Link _ -> namespace.writers.fenceFloor(new FileId(inode.id)) == 0;
    };
  }

  public List<Delegating.Condition> conditions(FilePath path) {
    List<Delegating.Condition> conditions = new ArrayList<>();
    if (namespace.lookup.tryFind(path) instanceof Inode.Directory directory) {
      if (namespace.quotas.isLimited(directory)) {
        conditions.add(Delegating.Condition.UNDER_QUOTA);
      }
      if (directory.snapshotHolder() != null) {
        conditions.add(Delegating.Condition.HAS_SNAPSHOTS);
      }
    }
    return conditions;
  }

  /** Whether this is a plain directory of the caller, and no large copy is being made. */
  public boolean mayDelegate(FilePath path, FileAccess access) {
    return namespace.lookup.tryFind(path) instanceof Inode.Directory directory
        && isPlain(path, path)
        && namespace.quotas.mayDelegate(directory)
        && access.controls(directory)
        && namespace.snapshots.staged == null;
  }

  public Optional<ChunkEntry> chunkAt(FileId id, long offset) {
    if (!(namespace.lookup.find(id) instanceof Inode.File file) || file.chunks.isEmpty()) {
      return Optional.empty();
    }
    int index = file.chunks.size() == 1 ? 0 : namespace.tree.index(file).indexAt(offset);
    return Optional.of(chunk(file, index));
  }

  /** A chunk or hole as it appears in the file. */
  public ChunkEntry chunk(Inode.File file, int index) {
    ChunkHandle handle = file.chunks.get(index);
    FileId id = new FileId(file.id);
    return handle.isHole()
        ? ChunkEntry.hole(new ChunkSpec(handle, id, file.chunkBytes(), file.durability()), index)
        : chunks.get(handle).at(new ChunkReference(id, index));
  }

  public Optional<FileEntry> file(FileId id) {
    if (!(namespace.lookup.find(id) instanceof Inode.File file)) {
      return Optional.empty();
    }
    return Optional.of(
        new FileEntry(
            id,
            namespace.lookup.placeOf(file),
            file.replication(),
            file.chunkBytes(),
            file.durability(),
            file.chunks,
            namespace.writers.openings(id),
            namespace.writers.fenceFloor(id)));
  }

  public List<FileStatus> list(FilePath requested, String after, int limit) {
    FilePath path = namespace.lookup.canonical(requested);
    Inode inode = namespace.lookup.require(path);
    return switch (inode) {
      case Inode.File _, Inode.Link _ -> after.isEmpty() ? List.of(status(path, inode)) : List.of();
      case Inode.Directory directory -> {
        List<FileStatus> found = new ArrayList<>();
        for (Inode child : namespace.lookup.list(directory, after, limit)) {
          found.add(status(path.child(child.nameText()), child));
        }
        yield found;
      }
    };
  }

  /** The totals of a path, with the open chunks whose replicas know the rest. */
  public Usage usageWithOpenChunks(FilePath path) {
    Inode top = namespace.lookup.requireEntry(path);
    Usage totals = namespace.usage(top);
    List<OpenChunk> open = new ArrayList<>();
    long bytes = 0;
    for (ChunkHandle handle : openChunkCandidates(top)) {
      if (!chunks.lacksLength(handle)) {
        continue;
      }
      ChunkEntry chunk = chunks.get(handle);
      Inode.File file = namespace.lookup.requireFile(chunk.spec().file());
      for (Inode entry : namespace.tree.links.entries(file)) {
        if (!entry.isWithin(top) || Names.startsHidden(entry.name)) {
          continue;
        }
        FilePath filePath = namespace.lookup.pathOf(entry);
        bytes += OPEN_CHUNK_BYTES + Names.bytes(filePath.text()).length;
        if (bytes > OPEN_CHUNKS_BYTES) {
          break;
        }
        open.add(
            new OpenChunk(
                filePath,
                chunk.spec().file(),
                namespace.tree.offset(file, file.chunks.size()),
                namespace.tree.links.isFirst(entry) ? chunk.active().members().size() : 0));
      }
      if (bytes > OPEN_CHUNKS_BYTES) {
        break;
      }
    }
    return new Usage(
        totals.files(),
        totals.folders(),
        totals.lengthBytes(),
        totals.storedBytes() + new TrashedOriginals(namespace).storedBytes(top),
        totals.chunks(),
        open,
        bytes > OPEN_CHUNKS_BYTES);
  }

  /** A chunk that can grow reserves bytes in its ancestors, so most directories need no search. */
  private Collection<ChunkHandle> openChunkCandidates(Inode top) {
    return switch (top) {
      case Inode.Link link -> openChunkCandidates(link.file);
      case Inode.Directory directory ->
          directory.reservedBytes == 0 ? List.of() : chunks.unsealed();
      case Inode.File file -> file.chunks.isEmpty() ? List.of() : List.of(file.chunks.getLast());
    };
  }

  public List<Trashed> trash(Optional<String> user) {
    TrashPage all = trashPage(0, user, MESSAGE_BYTES);
    if (all.nextCursor() != 0) {
      throw invalid(
          "the trash has " + namespace.trash.size() + " entries, too many for one message",
          "use a newer client, which lists the trash in pages");
    }
    return all.entries();
  }

  public TrashPage trash(long cursor, Optional<String> user) {
    return trashPage(cursor, user, TRASH_PAGE_BYTES);
  }

  private TrashPage trashPage(long cursor, Optional<String> user, int maxBytes) {
    List<Trashed> found = new ArrayList<>();
    long bytes = 0;
    for (Trash.Entry entry : namespace.trash.before(cursor == 0 ? Long.MAX_VALUE : cursor, user)) {
      bytes += TRASH_ENTRY_BYTES + entry.path().text().length();
      if (bytes > maxBytes) {
        return new TrashPage(found, entry.ordinal() + 1);
      }
      Inode inode = namespace.lookup.known(entry.inode()).named();
      boolean directory = inode instanceof Inode.Directory;
      long length = namespace.usage(inode).lengthBytes();
      found.add(
          new Trashed(
              entry.path(),
              new FileId(inode.id),
              directory,
              entry.deletedMillis(),
              length,
              inode.linkTarget().isPresent()));
    }
    return new TrashPage(found, 0);
  }

  /** Children that a listing shows. */
  int visibleChildren(Inode.Directory directory) {
    int count = namespace.lookup.unreservedChildren(directory);
    if (namespace.writers.hasUnfinishedPuts()) {
      // Their names have a common prefix, so they are adjacent.
      for (Iterator<Inode> rest = directory.children.from(Names.HIDDEN); rest.hasNext(); ) {
        Inode child = rest.next();
        if (!Names.startsHidden(child.name)) {
          break;
        }
        count -= namespace.writers.isUnfinishedPut(child.id) ? 1 : 0;
      }
    }
    return count;
  }
}
