package io.leasefs.master.state.snapshot;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.OperationPermissions;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.mirror.MirrorTable;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.Successor;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decides whether one snapshot, restore or clone is allowed. It changes nothing. */
final class CopyRules {
  /** The name in the restored directory under which its former entries go to the trash. */
  static final String FORMER_ENTRIES = ".before-restore";

  private final Namespace namespace;
  private final FileAccess access;
  private final CopyTree copy;
  private final FilePath target;
  private final int targetBytes;

  /** False for a promotion, which no quota or limit may prevent. */
  private final boolean limited;

  CopyRules(Namespace namespace, MirrorTable mirrors, FileAccess access, CopyTree copy) {
    this.namespace = namespace;
    this.access = access;
    this.copy = copy;
    this.limited = !mirrors.isPromoting(copy.call());
    this.target = copy.target();
    this.targetBytes = Names.bytes(namespace.lookup.canonical(target).text()).length;
  }

  /** Checks all that does not depend on the entries of the source, and returns the source. */
  Inode checkRequest() {
    access.check(copy.source(), 0);
    access.check(target, 0);
    return switch (copy.kind()) {
      case SNAPSHOT -> checkSnapshot();
      case SCHEDULED_SNAPSHOT -> checkDue(checkSnapshot());
      case RESTORE -> checkRestore();
      case CLONE, CLONE_REPLACING -> checkClone();
      case CLONE_PRESERVING -> checkPreservingClone();
      case CLONE_INTO_EMPTY -> checkCloneInto();
    };
  }

  /** Checks one inode of the source. */
  void checkEntry(Inode top, Inode inode) {
    if (isClone(copy)) {
      access.require(
          copy.source(),
          inode.named(),
          inode instanceof Inode.Directory ? FileAccess.LIST : FileMode.READ);
      if (limited && inode.named() instanceof Inode.File file) {
        namespace.references.checkSharers(file, () -> namespace.lookup.pathOf(file));
      }
    }
    int length = targetBytes;
    if (top instanceof Inode.Directory directory
        && length + directory.pathBytesBelow > FilePath.MAX_PATH_BYTES) {
      for (Inode at = inode; at != null && at.id != top.id; at = at.parent) {
        length += 1 + at.name.length;
      }
      if (length > FilePath.MAX_PATH_BYTES) {
        throw InodeTree.tooLong(target);
      }
    }
  }

  /** Stands for {@link #checkEntry} in a snapshot that does not visit all entries. */
  void checkSharedEntries(Inode.Directory top) {
    Inode tooLong = InodeTree.firstTooLong(top, targetBytes, Inode::isListed);
    if (tooLong != null) {
      throw namespace.has(RuleChange.SNAPSHOT_SHARES)
          ? tooLong(top, tooLong)
          : InodeTree.tooLong(target);
    }
    if (!namespace.shared.hasIdsLeft()) {
      throw LeaseFsException.at(
          target.text(), ErrorCode.NO_SPACE, "the cluster has used all file ids for snapshots");
    }
  }

  /** Names the entry, or else the first directory above it that the caller may not list. */
  private LeaseFsException tooLong(Inode.Directory top, Inode entry) {
    Inode shown = entry;
    for (Inode.Directory at = entry.parent; at != null && at != top.parent; at = at.parent) {
      if (!access.permits(at, FileAccess.LIST)) {
        shown = at;
      }
    }
    return LeaseFsException.at(
        target.text(),
        ErrorCode.INVALID_PATH,
        "a path below it would exceed 4096 bytes; shorten or delete "
            + (shown == entry ? "" : "the longest paths in ")
            + (shown == entry ? pathOfName(entry) : namespace.lookup.pathOf(shown)));
  }

  /** A file with hard links has several paths, and this is the one of the entry. */
  private FilePath pathOfName(Inode entry) {
    return namespace.lookup.pathOf(Objects.requireNonNull(entry.parent)).child(entry.nameText());
  }

  static boolean isClone(CopyTree copy) {
    return !copy.kind().isSnapshot() && copy.kind() != CopyTree.Kind.RESTORE;
  }

  /** The snapshot at this path, if the caller may manage it. */
  static Inode.Directory requireSnapshot(Namespace namespace, FileAccess access, FilePath path) {
    access.check(path, 0);
    Inode.Directory directory = namespace.lookup.requireDirectory(path.parent().parent());
    requireOwner(access, path, directory);
    return SnapshotReads.require(directory, path);
  }

  static void requireOwner(FileAccess access, FilePath path, Inode directory) {
    if (!access.isUnrestricted() && !access.owns(directory)) {
      throw access.denied(path, "does not own " + access.describe(directory));
    }
  }

  private Inode checkSnapshot() {
    Inode.Directory directory = namespace.lookup.requireDirectory(copy.source());
    if (!target.equals(SnapshotApi.path(copy.source(), target.name()))) {
      throw invalid(target + ": is not a snapshot of " + copy.source());
    }
    requireOwner(access, copy.source(), directory);
    checkWritable(directory, copy.source());
    Inode.Directory holder = directory.snapshotHolder();
    if (holder == null && directory.children.get(Names.SNAPSHOTS) != null) {
      throw LeaseFsException.at(
          target.parent().text(),
          ErrorCode.ALREADY_EXISTS,
          "is an ordinary entry; rename it before taking a snapshot");
    }
    var _ = namespace.lookup.slotFor(target, /* parents= */ true);
    if (limited) {
      checkRoomForSnapshot(directory, holder);
    }
    return directory;
  }

  private void checkRoomForSnapshot(Inode.Directory directory, Inode.@Nullable Directory holder) {
    if (holder != null && holder.children.size() >= SnapshotApi.MAX_PER_DIRECTORY) {
      throw limit("a directory has at most " + SnapshotApi.MAX_PER_DIRECTORY + " snapshots");
    }
    // With shares, the limit follows the leader's heap, so the leader checks it before it logs.
    if (!namespace.has(RuleChange.SNAPSHOT_SHARES)
        && namespace.snapshots.count() >= SnapshotApi.MAX_SNAPSHOTS) {
      throw limit("a cluster has at most " + SnapshotApi.MAX_SNAPSHOTS + " snapshots");
    }
    namespace.quotas.checkSnapshot(directory);
  }

  private Inode checkDue(Inode directory) {
    if (namespace
        .schedules
        .due(new FileId(directory.id), copy.wallMillis())
        .filter(ScheduleTable.Due::snapshot)
        .isEmpty()) {
      throw invalid(copy.source() + ": no snapshot is due");
    }
    return directory;
  }

  private Inode checkRestore() {
    if (!copy.source().parent().parent().equals(target)) {
      throw invalid(copy.source() + ": is not a snapshot of " + target);
    }
    Inode.Directory snapshot = requireSnapshot(namespace, access, copy.source());
    Inode.Directory directory = namespace.lookup.requireDirectory(target);
    if (namespace.buckets.overlaps(target)) {
      throw LeaseFsException.at(
          target.text(),
          ErrorCode.INVALID_ARGUMENT,
          "overlaps a versioned bucket; use 'leasefs restore', which keeps the versions of its files");
    }
    if (!namespace.has(RuleChange.PRIVATE_NAMES)) {
      checkNoSnapshotsBelow(directory);
    }
    if (!access.isUnrestricted()) {
      OperationPermissions permissions = new OperationPermissions(access);
      FileAccess.forEachDirectory(directory, one -> permissions.checkDeleteEntries(target, one));
    }
    checkNoSnapshotsBelow(directory);
    FilePath former = namespace.lookup.pathOf(directory).child(FORMER_ENTRIES);
    for (Inode entry : directory.children) {
      int length = Names.bytes(former.text()).length + 1 + entry.name.length;
      if (!entry.holdsSnapshots()
          && (length > FilePath.MAX_PATH_BYTES
              || (entry instanceof Inode.Directory below && !InodeTree.pathsFit(below, length)))) {
        throw InodeTree.tooLong(former);
      }
    }
    checkQuota(directory, snapshot, directory);
    namespace.quotas.checkRetainEntries(directory);
    return snapshot;
  }

  /** Its refusals name subdirectories, so it must follow the check of the permissions. */
  private void checkNoSnapshotsBelow(Inode.Directory directory) {
    namespace.snapshotLocks.checkNoScheduleBelow(directory);
    namespace
        .snapshots
        .within(directory)
        .filter(holder -> holder.parent != directory)
        .findFirst()
        .ifPresent(holder -> {
          throw SnapshotTable.inTheWay(target, namespace.lookup.pathOf(holder));
        });
  }

  private Inode checkClone() {
    Inode source = requireCloneSource();
    boolean replace = copy.kind() == CopyTree.Kind.CLONE_REPLACING;
    new OperationPermissions(access).checkCreate(target, replace);
    Names.checkNotReserved(namespace.lookup.entryPath(target).name());
    Inode existing =
        replace && source instanceof Inode.File && namespace.lookup.findOrNull(target) != null
            ? namespace.lookup.requireFile(target)
            : null;
    Inode.Directory parent =
        existing == null
            ? namespace.lookup.slotFor(target).existing()
            : namespace.lookup.requireEntry(target).parent;
    if (parent == null) {
      throw deleted(target);
    }
    checkWritable(parent, target);
    if (parent.isWithin(source) || existing == source) {
      throw invalid(copy.source() + ": cannot be cloned into itself (" + target + ")");
    }
    namespace.lockGuard.checkArrival(source, target);
    if (existing != null) {
      namespace.writers.checkReplaceWithToken(target, existing.id, 0);
      namespace.versions.checkReplace(namespace.lookup.requireEntry(target), Successor.of(source));
      namespace.quotas.checkRetain(namespace.lookup.requireEntry(target));
    }
    if (limited) {
      checkQuota(parent, source, existing);
    }
    return source;
  }

  private Inode checkPreservingClone() {
    namespace.level.require(RuleChange.PRESERVING_CLONES);
    if (!access.isUnrestricted()) {
      throw access.denied(target, "must be an administrator to keep the owners of a clone");
    }
    return checkClone();
  }

  private Inode checkCloneInto() {
    var _ = requireCloneSource();
    Inode.File source = namespace.lookup.requireRegularFile(copy.source());
    Inode.File file = namespace.lookup.requireRegularFile(target);
    FileId id = new FileId(file.id);
    if (!access.mayWrite(id)) {
      access.require(target, file, FileMode.WRITE);
    }
    checkWritable(file, target);
    namespace.lockGuard.checkUnlocked(target);
    if (!file.chunks.isEmpty()) {
      throw LeaseFsException.at(target.text(), ErrorCode.NOT_EMPTY, "is not empty");
    }
    if (namespace.writers.exclusiveOpening(id).isPresent()) {
      namespace.writers.checkNoWriter(target, id);
    }
    if (namespace.writers.fenceFloor(id) > 0) {
      throw LeaseFsException.at(
          target.text(), ErrorCode.FENCED, "has a fencing token and cannot receive a clone");
    }
    if (source.durability().ofChunks() != file.durability().ofChunks()
        || source.chunkBytes() > file.chunkBytes()) {
      throw invalid(
          target + ": needs the durability and at least the chunk size of " + copy.source());
    }
    namespace.quotas.checkGrowth(file, namespace.usage(source).lengthBytes());
    return source;
  }

  private Inode requireCloneSource() {
    Inode source = namespace.lookup.require(copy.source());
    if (source.holdsSnapshots()) {
      throw invalid(copy.source() + ": name one snapshot to clone");
    }
    if (namespace.lookup.placeOf(source) == FileEntry.Place.DELETING) {
      throw deleted(copy.source());
    }
    access.require(copy.source(), source, FileMode.READ);
    return source;
  }

  private void checkWritable(Inode inode, FilePath path) {
    if (namespace.snapshots.isReadOnly(inode)) {
      throw ErrorReason.READ_ONLY_SNAPSHOT.at(path.text());
    }
    if (!namespace.lookup.isVisible(inode)) {
      throw deleted(path);
    }
  }

  private void checkQuota(
      Inode.@Nullable Directory directory, Inode source, @Nullable Inode replaced) {
    Usage usage = namespace.usage(source);
    namespace.quotas.checkAdd(
        directory, usage.lengthBytes(), usage.files() + usage.folders(), replaced);
  }

  private LeaseFsException limit(String rule) {
    return LeaseFsException.at(
        copy.source().text(), ErrorCode.QUOTA_EXCEEDED, rule + "; delete one first");
  }

  private static LeaseFsException deleted(FilePath path) {
    return LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "has been deleted");
  }
}
