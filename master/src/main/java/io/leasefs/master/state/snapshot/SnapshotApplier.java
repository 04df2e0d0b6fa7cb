package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.mirror.MirrorTable;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.BucketVersions;
import io.leasefs.master.state.removal.FormerContents;
import io.leasefs.master.state.removal.IfExists;
import io.leasefs.master.state.removal.Successor;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.snapshot.table.TreeCopy;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations on snapshots and clones (protocol, section 13). Each method validates
 * before it modifies, so a thrown {@link LeaseFsException} is a rejection that has changed nothing.
 */
public final class SnapshotApplier {
  private static final int HOLDER_MODE = 0555;

  private final Namespace namespace;
  private final MirrorTable mirrors;
  private final SnapshotTable snapshots;
  private final SnapshotReads reads;

  public SnapshotApplier(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
    this.snapshots = namespace.snapshots;
    this.reads = new SnapshotReads(namespace, mirrors);
  }

  /** The inodes that one operation copies. */
  private record Slice(Inode source, List<Inode> inodes, boolean last) {}

  /** Returns the inode at the target. */
  public Inode copy(CopyTree operation, FileAccess access, long ordinal) {
    TreeCopy begun = stagedFor(operation);
    if (shares(operation, begun)) {
      return takeShared(operation, access, begun, ordinal);
    }
    Slice slice = nextSlice(operation, access, begun);
    if (!slice.last()) {
      throw busy(operation, "is too large for one step");
    }
    if (begun != null) {
      snapshots.staged = null;
    }
    return switch (operation.kind()) {
      case SNAPSHOT, SCHEDULED_SNAPSHOT ->
          addSnapshot(operation, extend(operation, begun, slice, ordinal).root, ordinal);
      case RESTORE -> restore(operation, extend(operation, begun, slice, ordinal).root, ordinal);
      case CLONE, CLONE_REPLACING, CLONE_PRESERVING ->
          addClone(operation, extend(operation, begun, slice, ordinal).root, ordinal);
      case CLONE_INTO_EMPTY -> fill(operation, (Inode.File) slice.source(), ordinal);
    };
  }

  /** Returns how much was copied, which is 0 if nothing was left. */
  public long stage(CopyTree operation, FileAccess access, long ordinal) {
    TreeCopy begun = stagedFor(operation);
    if (begun == null && snapshots.staged != null) {
      throw busy(operation, "must wait for another large copy");
    }
    if (shares(operation, begun)) {
      Slice root = sharedRoot(operation, access, begun);
      snapshots.staged = extend(operation, begun, root, ordinal);
      return namespace.histories.stage(root.source(), Math.max(1, operation.slice()), ordinal);
    }
    Slice slice = nextSlice(operation, access, begun);
    if (slice.source() instanceof Inode.File) {
      return 0;
    }
    snapshots.staged = extend(operation, begun, slice, ordinal);
    return slice.inodes().size();
  }

  public Value dropStaged() {
    if (snapshots.staged != null) {
      namespace.deleted.discard(snapshots.staged.root);
      namespace.histories.endStaging(snapshots.staged.source);
      snapshots.staged = null;
    }
    return Done.DONE;
  }

  public Value expire(Operation.ExpireSnapshot operation, FileAccess access) {
    Inode.Directory snapshot = CopyRules.requireSnapshot(namespace, access, operation.snapshot());
    if (!namespace.schedules.hasExpired(snapshot, operation.wallMillis())) {
      throw LeaseFsException.invalid(operation.snapshot() + ": has not expired");
    }
    return delete(snapshot, operation.wallMillis());
  }

  public Value delete(DeleteSnapshot operation, FileAccess access) {
    return delete(
        CopyRules.requireSnapshot(namespace, access, operation.snapshot()), operation.wallMillis());
  }

  private Value delete(Inode.Directory snapshot, long wallMillis) {
    namespace.snapshotLocks.checkDeletable(snapshot);
    Inode.Directory holder = Objects.requireNonNull(snapshot.parent);
    namespace.schedules.release(snapshot);
    snapshots.count(snapshot, -1);
    namespace.histories.release(snapshot);
    namespace.moves.deletePermanently(snapshot, wallMillis);
    if (holder.children.size() == 0) {
      snapshots.remove(holder);
      namespace.purges.purge(holder);
    }
    return Done.DONE;
  }

  public Inode rename(RenameSnapshot operation, FileAccess access) {
    Inode.Directory snapshot = CopyRules.requireSnapshot(namespace, access, operation.snapshot());
    FilePath target =
        SnapshotApi.path(namespace.lookup.pathOf(snapshot).parent().parent(), operation.name());
    Inode.Directory holder = namespace.lookup.slotFor(target).existing();
    if (!InodeTree.pathsFit(snapshot, Names.bytes(target.text()).length)) {
      throw InodeTree.tooLong(target);
    }
    namespace.schedules.release(snapshot);
    namespace.tree.unlink(snapshot);
    return attach(holder, snapshot, target, operation.wallMillis());
  }

  // ---------------------------------------------------------------- copying

  private @Nullable TreeCopy stagedFor(CopyTree operation) {
    TreeCopy staged = snapshots.staged;
    return staged != null && staged.isFor(operation) ? staged : null;
  }

  /** A snapshot that was begun below the feature level ends as a full copy. */
  private boolean shares(CopyTree operation, @Nullable TreeCopy begun) {
    return reads.shares(operation) && (begun == null || namespace.shared.isStaged(begun.source));
  }

  private Inode takeShared(
      CopyTree operation, FileAccess access, @Nullable TreeCopy begun, long ordinal) {
    Slice slice = sharedRoot(operation, access, begun);
    if (namespace.histories.exceeds(slice.source(), Math.max(1, operation.slice()))) {
      throw busy(operation, "is too large for one step");
    }
    Inode root = extend(operation, begun, slice, ordinal).root;
    namespace.histories.take(slice.source(), (Inode.Directory) root, ordinal);
    if (begun != null) {
      snapshots.staged = null;
      namespace.histories.endStaging(begun.source);
    }
    return addSnapshot(operation, root, ordinal);
  }

  /** Validates a snapshot that shares its entries. Only its root is an ordinary copy. */
  private Slice sharedRoot(CopyTree operation, FileAccess access, @Nullable TreeCopy begun) {
    CopyRules rules = new CopyRules(namespace, mirrors, access, operation);
    Inode source = settledSource(operation, rules, begun);
    rules.checkSharedEntries((Inode.Directory) source);
    return new Slice(source, begun == null ? List.of(source) : List.of(), /* last= */ true);
  }

  private Inode settledSource(CopyTree operation, CopyRules rules, @Nullable TreeCopy begun) {
    Inode source = rules.checkRequest();
    if (begun != null && begun.source != source.id) {
      throw busy(operation, "was replaced while it was copied");
    }
    if (!reads.unsettledChunks(source).isEmpty()) {
      throw busy(operation, "is still being written");
    }
    return source;
  }

  /** Selects and validates what the operation copies. */
  private Slice nextSlice(CopyTree operation, FileAccess access, @Nullable TreeCopy begun) {
    CopyRules rules = new CopyRules(namespace, mirrors, access, operation);
    Inode source = settledSource(operation, rules, begun);
    List<Inode> inodes = new ArrayList<>();
    Inode next =
        begun == null ? source : TreeCopy.next(source, namespace.lookup.known(begun.lastSource()));
    for (long room = Math.max(1, operation.slice());
        next != null && room > 0;
        next = TreeCopy.next(source, next)) {
      rules.checkEntry(source, next);
      inodes.add(next);
      room -= 1 + (next.named() instanceof Inode.File file ? file.chunks.size() : 0);
    }
    return new Slice(source, inodes, next == null);
  }

  private TreeCopy extend(CopyTree operation, @Nullable TreeCopy begun, Slice slice, long ordinal) {
    InodeAttributes parent =
        CopyRules.isClone(operation) ? cloneParent(operation).attributes : null;
    UnaryOperator<Inode> duplicate =
        inode -> duplicate(operation, inode, inode == slice.source(), parent, ordinal);
    List<Inode> rest = slice.inodes();
    TreeCopy copy = begun;
    if (copy == null) {
      RequestId id = operation.call().id();
      copy =
          new TreeCopy(
              operation.kind(),
              id.client(),
              id.sequence(),
              slice.source().id,
              duplicate.apply(slice.source()));
      rest = rest.subList(1, rest.size());
    }
    copy.extend(namespace.lookup, namespace.tree, rest, duplicate, ordinal);
    return copy;
  }

  private Inode duplicate(
      CopyTree operation,
      Inode inode,
      boolean isRoot,
      @Nullable InodeAttributes parent,
      long ordinal) {
    boolean clone = CopyRules.isClone(operation);
    boolean asNew = clone && operation.kind() != CopyTree.Kind.CLONE_PRESERVING;
    long wall = operation.wallMillis();
    long now = clone ? wall : namespace.changes.missing.inOrder(wall, wall);
    Inode copy =
        inode.duplicate(
            namespace.inodes.reserveIds(1, ordinal), asNew || isRoot ? now : inode.createdMillis);
    if (asNew) {
      copy.setModified(now);
      if (copy.extras != null && !copy.extras.times().isEmpty()) {
        copy.extras = copy.extras.withTimes(ExactTimes.NONE);
      }
      copy.attributes =
          namespace.inodes.share(
              asNew(inode, operation.call().user(), Objects.requireNonNull(parent)));
    }
    boolean named = copy.isRegularFile() && namespace.versions.namesFilesAt(operation.target());
    if (!operation.kind().isSnapshot() && named != copy.attributes.named()) {
      copy.attributes = namespace.inodes.share(copy.attributes.withNamed(named));
    }
    if (clone && copy instanceof Inode.Directory directory) {
      directory.quota = Quota.NONE;
    }
    namespace.inodes.add(copy);
    if (copy instanceof Inode.File file) {
      namespace.tree.shareChunks(file);
    }
    if (!operation.kind().isSnapshot()) {
      if (namespace.has(Feature.CHANGE_TIMES)) {
        copy.changedMillis = now;
      }
      namespace.privileged.afterCopy(copy, operation.call().caller());
    }
    return copy;
  }

  /**
   * Like any new inode, a clone belongs to its creator and to the group of its directory, and
   * inherits that directory's default ACL and file defaults. Without them, it keeps those of its
   * source.
   */
  private InodeAttributes asNew(Inode source, String user, InodeAttributes parent) {
    int setgid = source instanceof Inode.Directory ? namespace.inheritedBits(parent) : 0;
    int mode = source.attributes.mode() | setgid;
    if (source instanceof Inode.File && namespace.has(Feature.CLONES_DROP_SET_ID)) {
      mode &= user.equals(source.attributes.owner()) ? ~0 : ~FileMode.SETUID;
      mode &= parent.group().equals(source.attributes.group()) ? ~0 : ~FileMode.SETGID;
    }
    InodeAttributes owned = source.attributes.withOwner(user, parent.group()).withMode(mode);
    if (source instanceof Inode.Directory) {
      owned = owned.withFileDefaults(parent.fileDefaults().orElse(owned.fileDefaults()));
    }
    return parent.acl().defaults().isEmpty() || source.linkTarget().isPresent()
        ? owned
        : owned.inheriting(parent.acl(), owned.narrowedMode(), source instanceof Inode.Directory);
  }

  // ---------------------------------------------------------------- committing

  private Inode addSnapshot(CopyTree operation, Inode root, long ordinal) {
    Inode.Directory directory = namespace.lookup.requireDirectory(operation.source());
    Inode.Directory holder = directory.snapshotHolder();
    if (holder == null) {
      holder =
          new Inode.Directory(
              namespace.inodes.reserveIds(1, ordinal),
              Names.SNAPSHOTS,
              namespace.inodes.share(directory.attributes.withPermissions(HOLDER_MODE, Acl.NONE)),
              operation.wallMillis());
      snapshots.add(holder);
      namespace.inodes.add(holder);
      namespace.tree.link(directory, holder);
    }
    namespace.deleted.charge(
        attach(holder, root, operation.target(), operation.wallMillis()), holder);
    if (operation.kind() == CopyTree.Kind.SCHEDULED_SNAPSHOT) {
      long expiryMillis = namespace.schedules.add(directory, root, operation.wallMillis());
      namespace.snapshotLocks.lockScheduled(directory, root, expiryMillis, ordinal);
    }
    snapshots.count(root, 1);
    return root;
  }

  private Inode restore(CopyTree operation, Inode root, long ordinal) {
    Inode.Directory directory = namespace.lookup.requireDirectory(operation.target());
    Inode.Directory holder = Objects.requireNonNull(directory.snapshotHolder());
    Inode.Directory former = (Inode.Directory) root;
    namespace.tree.unlink(holder);
    directory.children.forEach(old -> namespace.changes.leaving(old, operation.wallMillis()));
    namespace.tree.exchangeEntries(directory, former);
    directory.children.forEach(made -> namespace.changes.arrived(made, operation.wallMillis()));
    namespace.tree.link(directory, holder);
    if (namespace.has(RuleChange.RESTORE_KEEPS_SETTINGS)) {
      namespace.settings.passOn(former, directory);
    }
    former.name = Names.bytes(CopyRules.FORMER_ENTRIES);
    former.attributes = directory.attributes;
    former.quota = Quota.NONE;
    directory.setModified(operation.wallMillis());
    namespace.arrivals.record(directory, operation.wallMillis());
    if (former.children.size() == 0) {
      namespace.deleted.discard(former);
    } else {
      FilePath path = namespace.lookup.pathOf(directory).child(CopyRules.FORMER_ENTRIES);
      namespace.deleted.formerAncestors.add(former, directory);
      namespace.trash.add(
          new Trash.Entry(
              ordinal,
              former.id,
              path,
              operation.wallMillis(),
              operation.call().user(),
              /* expendable= */ false));
    }
    namespace.deleted.charge(former, directory);
    return directory;
  }

  private Inode addClone(CopyTree operation, Inode root, long ordinal) {
    Inode.Directory parent = cloneParent(operation);
    Inode existing = namespace.lookup.entryOrNull(operation.target());
    FilePath path = existing == null ? operation.target() : namespace.lookup.pathOf(existing);
    if (existing != null) {
      namespace.removals.remove(
          existing,
          path,
          IfExists.TRASH,
          Successor.of(root),
          operation.call().user(),
          ordinal,
          operation.wallMillis());
    }
    Inode clone = attach(parent, root, path, operation.wallMillis());
    namespace.versions.placed(clone, BucketVersions.Arrival.WHOLE, operation.wallMillis());
    return clone;
  }

  private Inode.Directory cloneParent(CopyTree operation) {
    Inode existing = namespace.lookup.entryOrNull(operation.target());
    return existing == null
        ? namespace.lookup.slotFor(operation.target()).existing()
        : Objects.requireNonNull(existing.parent);
  }

  private Inode fill(CopyTree operation, Inode.File source, long ordinal) {
    Inode.File file = namespace.lookup.requireFile(operation.target());
    namespace.formerContents.beforeWriting(
        FormerContents.Change.of(file, operation.call().user(), ordinal, operation.wallMillis()));
    namespace.edit(file).chunks = source.chunks;
    if (source.attributes.sparse()) {
      namespace.inodes.markSparse(file);
    }
    file.setModified(operation.wallMillis());
    namespace.changes.written(file, operation.wallMillis());
    namespace.inodes.newContentVersion(file, ordinal);
    namespace.privileged.beforeWrite(file, operation.call().caller());
    namespace.tree.shareChunks(file);
    namespace.restores.markWritten(file.id);
    namespace.objectLocks.closed(new FileId(file.id), operation.wallMillis());
    return file;
  }

  private Inode attach(Inode.Directory parent, Inode inode, FilePath path, long wallMillis) {
    namespace.edit(inode).name = Names.bytes(path.name());
    namespace.tree.attach(parent, inode, wallMillis);
    return inode;
  }

  private static LeaseFsException busy(CopyTree operation, String why) {
    return LeaseFsException.at(operation.source().text(), ErrorCode.BUSY, why);
  }
}
