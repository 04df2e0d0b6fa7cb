package io.leasefs.master.state.removal;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.graph.Traverser;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.OperationPermissions;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.bucket.ObjectLockGuard;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.removal.VersionedKey.Version;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.trash.Trash.Kept;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the files that leave the keys of versioned buckets as old versions, and deletes those. A
 * method that throws {@link LeaseFsException} has changed nothing.
 */
public final class BucketVersions {
  /** How a file comes to its key. */
  public enum Arrival {
    /** It is new and empty, and its creator may go on to write it. */
    CREATED,
    /** It has its content already, and was not in the bucket under this name. */
    WHOLE,
    /** From another key of the same bucket. */
    MOVED
  }

  private static final InodeAttributes MARKER =
      InodeAttributes.ofFile(0444, 1, Durability.REPLICATED, ChunkSpec.MIN_CAPACITY);
  private final CoreTables core;
  private final DirectorySettings settings;
  private final BucketTable buckets;
  private final ObjectLocks objectLocks;
  private final ObjectLockGuard lockGuard;
  private final Quotas quotas;
  private final TrashMoves moves;
  private final LongSupplier ordinals;

  public BucketVersions(
      CoreTables core,
      DirectorySettings settings,
      BucketTable buckets,
      ObjectLocks objectLocks,
      ObjectLockGuard lockGuard,
      Quotas quotas,
      TrashMoves moves,
      LongSupplier ordinals) {
    this.core = core;
    this.settings = settings;
    this.buckets = buckets;
    this.objectLocks = objectLocks;
    this.lockGuard = lockGuard;
    this.quotas = quotas;
    this.moves = moves;
    this.ordinals = ordinals;
  }

  // ---------------------------------------------------------------- arriving

  /**
   * Must be called for each entry that has got a name, unless it is an old version that returns.
   */
  public void placed(Inode entry, Arrival arrival, long wallMillis) {
    core.arrivals.record(entry, wallMillis);
    Inode.Directory bucket = entry.isRegularFile() ? buckets.bucketOf(entry) : null;
    if (bucket == null) {
      return;
    }
    VersionedKey key = key(core.lookup.pathOf(entry));
    dropOldName(key, entry);
    if (isEnabled(bucket)) {
      name(entry.named());
    } else if (!entry.named().attributes.named()) {
      displaceNullVersion(key.path, wallMillis);
    }
    if (arrival == Arrival.WHOLE) {
      objectLocks.placed(entry, wallMillis);
      if (core.level.has(Feature.KEPT_CONTENT)) {
        core.versionNumbers.markEmptyVersion(entry.named(), core.tree.quotaBytes(entry) == 0);
      }
    }
  }

  /** Whether the files that are copied to or below this path get version ids. */
  public boolean namesFilesAt(FilePath path) {
    Inode.Directory bucket = buckets.bucketOf(path);
    return bucket != null && isEnabled(bucket);
  }

  void name(Inode file) {
    if (!file.attributes.named()) {
      core.inodes.edit(file).attributes = core.inodes.share(file.attributes.withNamed(true));
    }
  }

  /** With hard links, a file can return to a key. It is then one version, and not two. */
  private void dropOldName(VersionedKey key, Inode entry) {
    Trash.Entry old = key.entryWith(core.versionNumbers.of(entry.named()));
    if (old != null) {
      core.deleted.discard(old);
    }
  }

  private void displaceNullVersion(FilePath key, long wallMillis) {
    Trash.Entry old = core.trash.kept.nullVersion(key);
    if (old != null && old.isMarker()) {
      core.deleted.discard(old);
    } else if (old != null) {
      replace(
          old,
          Trash.Entry.ofExpendable(ordinals.getAsLong(), old.inode(), key, wallMillis, old.user()));
    }
  }

  void replace(Trash.@Nullable Entry old, Trash.Entry entry) {
    if (old != null) {
      core.trash.remove(old);
    }
    core.trash.add(entry);
    core.deleted.recharge(core.lookup.known(entry.inode()));
  }

  /** Returns an action that brings back the null version that a new file at this path displaces. */
  public Runnable undoAt(FilePath path) {
    Trash.Entry old = core.trash.kept.nullVersion(core.lookup.canonical(path));
    return () -> {
      if (old != null) {
        core.deleted.pendingDeletion.remove(core.lookup.known(old.inode()));
        replace(core.trash.ofInode(old.inode()), old);
      }
    };
  }

  // ---------------------------------------------------------------- moving

  /** Checks that an entry, or the content of a file, may leave its path for another. */
  public void checkMove(Inode moved, FilePath from, FilePath to) {
    if (buckets.isBucket(moved)) {
      throw LeaseFsException.at(
          from.text(),
          ErrorCode.PERMISSION,
          "a versioned bucket cannot be moved; copy its files to a new bucket instead");
    }
    Inode.Directory source = buckets.bucketOf(moved);
    Inode.Directory target = buckets.bucketOf(to);
    if (source != null && moved instanceof Inode.Directory directory) {
      lockGuard.checkRemovable(directory, from); // A move by copying would stop at that lock.
    }
    if (source != null && source != target) {
      throw mustCopy(moved, from, "cannot be moved out of its versioned bucket");
    }
    lockGuard.checkMove(moved, from);
    if (target != null
        && buckets.of(target).objectLock()
        && moved instanceof Inode.Directory directory
        && directory.children.size() > 0) {
      throw mustCopy(
          moved, from, "only an empty directory can be moved in a bucket with object lock");
    }
  }

  /** Clients answer MUST_COPY with a copy, so it is not given where that would lose a setting. */
  private LeaseFsException mustCopy(Inode moved, FilePath path, String why) {
    if (moved instanceof Inode.Directory top && hasSettingWithin(top)) {
      return LeaseFsException.at(
          path.text(),
          ErrorCode.FILE_IN_USE,
          "this move needs a copy, which would lose a quota, erasure coding policy or snapshot"
              + " schedule at or below it; remove that, and set it again after the move");
    }
    return LeaseFsException.at(
        path.text(),
        ErrorCode.INVALID_ARGUMENT,
        ErrorReason.MUST_COPY,
        why + "; copy it and delete the original");
  }

  private boolean hasSettingWithin(Inode.Directory top) {
    return Iterables.any(
        BucketTable.directoriesWithin(top), one -> settings.isSetOn((Inode.Directory) one));
  }

  /** Also checks that the bucket has room for all the entries that a rename adds. */
  public void checkRename(Inode moved, FilePath from, FilePath to, @Nullable Inode existing) {
    checkMove(moved, from, to);
    Inode.Directory bucket = buckets.bucketOf(moved);
    if (bucket != null && hasOldVersions(moved, from)) {
      quotas.checkVersionCount(
          bucket,
          growthByMarker(bucket, from)
              + (existing == null ? 0 : growth(bucket, existing, to, Successor.REGULAR_FILE)));
    }
  }

  private boolean hasOldVersions(Inode moved, FilePath from) {
    return moved.isRegularFile() && !core.trash.kept.at(from, Long.MAX_VALUE).isEmpty();
  }

  public void renamed(Inode entry, FilePath from, String user, long wallMillis) {
    Inode.Directory bucket = buckets.bucketOf(from);
    if (bucket != null && hasOldVersions(entry, from)) {
      VersionedKey key = key(from);
      leaving(key, entry);
      var _ = addMarker(bucket, key, user, wallMillis);
    }
    placed(entry, bucket == null ? Arrival.WHOLE : Arrival.MOVED, wallMillis);
  }

  public void exchanged(Inode one, FilePath from, Inode other, FilePath to, long wallMillis) {
    if (hasOldVersions(one, from)) {
      leaving(key(from), one);
    }
    if (hasOldVersions(other, to)) {
      leaving(key(to), other);
    }
    placed(one, Arrival.MOVED, wallMillis);
    placed(other, Arrival.MOVED, wallMillis);
  }

  // ---------------------------------------------------------------- removing

  /**
   * Removes an entry if it is or contains a file of a versioned bucket, and returns whether it has.
   */
  boolean remove(Inode entry, FilePath path, Successor successor, String user, long wallMillis) {
    if (buckets.isBucket(entry)) {
      checkEmpty(entry, path);
    }
    if (entry instanceof Inode.Directory directory) {
      lockGuard.checkRemovable(directory, path);
    }
    Inode.Directory bucket = buckets.bucketOf(entry);
    if (bucket == null || core.tree.usage(entry).files() == 0) {
      return false;
    }
    if (entry instanceof Inode.Directory) {
      removeTree(bucket, entry, path, user, wallMillis);
      return true;
    }
    if (entry.isRegularFile()) {
      checkRemove(bucket, entry, path, successor);
      var _ = removeFile(bucket, entry, path, successor, user, wallMillis);
    }
    return entry.isRegularFile();
  }

  /** Fails as the replacement of this entry by a regular file, or by something else, would. */
  public void checkReplace(Inode entry, Successor successor) {
    Inode.Directory bucket = entry.isRegularFile() ? buckets.bucketOf(entry) : null;
    if (bucket != null) {
      checkRemove(bucket, entry, core.lookup.pathOf(entry), successor);
    }
  }

  /** Removes a regular file from its bucket, once {@link #checkKeep} has allowed that. */
  public void removeChecked(Inode entry, String user, long wallMillis) {
    Inode.Directory bucket = Objects.requireNonNull(buckets.bucketOf(entry));
    var _ =
        removeFile(bucket, entry, core.lookup.pathOf(entry), Successor.NO_FILE, user, wallMillis);
  }

  /** Checks one step that gives some live files new versions, and removes others. */
  void checkKeep(List<Inode> replaced, List<Inode> removed) {
    Multiset<Inode.Directory> added = LinkedHashMultiset.create();
    List<Inode> retained = new ArrayList<>();
    for (Inode entry : Iterables.concat(replaced, removed)) {
      Inode.Directory bucket = Objects.requireNonNull(buckets.bucketOf(entry));
      Successor successor = replaced.contains(entry) ? Successor.REGULAR_FILE : Successor.NO_FILE;
      added.add(bucket, growth(bucket, entry, core.lookup.pathOf(entry), successor));
      if (keeps(bucket, entry)) {
        retained.add(entry);
      }
    }
    added.forEachEntry(quotas::checkVersionCount);
    quotas.checkRetain(retained);
    checkVersionRoom(retained);
  }

  private void checkRemove(
      Inode.Directory bucket, Inode entry, FilePath path, Successor successor) {
    if (successor == Successor.REGULAR_FILE || quotasRefuseDeletions()) {
      boolean kept = keeps(bucket, entry);
      quotas.checkVersionCount(bucket, growth(bucket, entry, path, successor));
      moves.checkRetention(entry, kept ? IfExists.TRASH : IfExists.TRASH_EXPENDABLE);
      checkVersionRoom(kept ? List.of(entry) : List.of());
    }
  }

  private void checkVersionRoom(List<Inode> kept) {
    long bytes = kept.stream().mapToLong(entry -> core.tree.usage(entry).lengthBytes()).sum();
    kept.forEach(entry -> quotas.checkVersionRoom(entry.parent, bytes));
  }

  private boolean quotasRefuseDeletions() {
    return !core.level.has(Feature.VERSION_QUOTAS);
  }

  /** How many more old versions and markers the bucket has after a removal, at most. */
  private int growth(Inode.Directory bucket, Inode entry, FilePath path, Successor successor) {
    if (!entry.isRegularFile()) {
      return 0;
    }
    return (keeps(bucket, entry) ? 1 : 0)
        + (successor == Successor.REGULAR_FILE ? 0 : growthByMarker(bucket, path));
  }

  private int growthByMarker(Inode.Directory bucket, FilePath key) {
    return isEnabled(bucket) || core.trash.kept.nullVersion(key) == null ? 1 : 0;
  }

  private boolean isEnabled(Inode.Directory bucket) {
    return buckets.of(bucket).state() == Versioning.State.ENABLED;
  }

  boolean keeps(Inode.Directory bucket, Inode entry) {
    return isEnabled(bucket) || entry.named().attributes.named();
  }

  /** Returns the marker, or the entry if it is replaced. */
  private Inode removeFile(
      Inode.Directory bucket,
      Inode entry,
      FilePath path,
      Successor successor,
      String user,
      long wallMillis) {
    VersionedKey key = key(path);
    leaving(key, entry);
    core.arrivals.keep(entry);
    Kept kept =
        keeps(bucket, entry)
            ? Kept.ofFile(entry.named().attributes.named(), key.directory.attributes)
            : null;
    moves.moveToTrash(
        entry,
        new Trash.Entry(
            ordinals.getAsLong(), entry.id, path, wallMillis, user, kept == null, kept));
    if (kept == null) {
      core.deleted.recent.add(entry);
    }
    return successor == Successor.REGULAR_FILE ? entry : addMarker(bucket, key, user, wallMillis);
  }

  /** An old null version that went by its file id because of the live file keeps that id. */
  void leaving(VersionedKey key, Inode entry) {
    dropOldName(key, entry);
    Trash.Entry old = core.trash.kept.nullVersion(key.path);
    if (old != null && !entry.named().attributes.named()) {
      name(core.lookup.known(old.inode()).named());
      replace(old, old.asNamed());
    }
  }

  private Inode addMarker(Inode.Directory bucket, VersionedKey key, String user, long wallMillis) {
    boolean named = isEnabled(bucket);
    if (!named) {
      displaceNullVersion(key.path, wallMillis);
    }
    long ordinal = ordinals.getAsLong();
    InodeAttributes directory = key.directory.attributes;
    Inode marker =
        new Inode.File(
            core.inodes.reserveIds(1, ordinal),
            Names.bytes(key.path.name()),
            core.inodes.share(MARKER.withOwner(user, directory.group()).withNamed(named)),
            wallMillis);
    core.inodes.add(marker);
    core.deleted.formerAncestors.add(marker, key.directory);
    core.trash.add(
        Trash.Entry.ofKept(
            ordinal, marker.id, key.path, wallMillis, user, Kept.ofMarker(named, directory)));
    core.deleted.charge(marker, key.directory);
    VersionId id = named ? core.versionNumbers.idOf(marker) : VersionId.NULL;
    record(Cause.MARKER, key, marker, id, wallMillis);
    return marker;
  }

  private void record(Cause cause, VersionedKey key, Inode entry, VersionId id, long wallMillis) {
    String above = core.lookup.pathOf(key.directory).text();
    byte[] rest = Names.bytes(key.path.text().substring(above.length() + 1));
    core.changes.versionRemoved(cause, key.directory, rest, entry, id, wallMillis);
  }

  /** Removes one entry after the other, each directory after its entries, as a mount would. */
  private void removeTree(
      Inode.Directory bucket, Inode top, FilePath path, String user, long wallMillis) {
    List<Inode> entries = firstEntries(top);
    checkOneStep(entries, path);
    long added = 0;
    boolean keepsAny = false;
    for (Inode entry : entries) {
      if (hasVersions(entry)) {
        added += growth(bucket, entry, core.lookup.pathOf(entry), Successor.NO_FILE);
        keepsAny |= keeps(bucket, entry);
      }
    }
    if (quotasRefuseDeletions()) {
      quotas.checkVersionCount(bucket, added);
      if (keepsAny) {
        quotas.checkRetain(top);
      }
    }
    for (Inode entry : entries.reversed()) {
      FilePath at = core.lookup.pathOf(entry);
      if (hasVersions(entry)) {
        var _ = removeFile(bucket, entry, at, Successor.NO_FILE, user, wallMillis);
      } else if (entry.isListed()) {
        moves.moveToTrash(
            entry, Trash.Entry.ofExpendable(ordinals.getAsLong(), entry.id, at, wallMillis, user));
      } else {
        moves.deletePermanently(entry, wallMillis);
      }
    }
  }

  private static boolean hasVersions(Inode entry) {
    return entry.isRegularFile() && !BucketTable.isOutside(entry);
  }

  /** A tree from the top down, without what is staged in it, and up to one more than a step. */
  private static List<Inode> firstEntries(Inode top) {
    Traverser<Inode> walk =
        Traverser.forTree(inode ->
            inode instanceof Inode.Directory directory && !BucketTable.isOutside(inode)
                ? directory.children
                : List.<Inode>of());
    return ImmutableList.copyOf(Iterables.limit(walk.depthFirstPreOrder(top), Trash.STEP + 1));
  }

  private static void checkOneStep(List<Inode> entries, FilePath path) {
    if (entries.size() > Trash.STEP) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.NOT_EMPTY,
          ErrorReason.TREE_TOO_LARGE,
          "in a versioned bucket, at most "
              + Trash.STEP
              + " entries are deleted at once; delete it in parts");
    }
  }

  private void checkEmpty(Inode bucket, FilePath path) {
    List<Inode> entries = core.tree.usage(bucket).files() == 0 ? List.of() : firstEntries(bucket);
    if (core.trash.kept.countIn(bucket) > 0
        || entries.stream().anyMatch(BucketVersions::hasVersions)) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.NOT_EMPTY,
          ErrorReason.HAS_VERSIONS,
          "is a versioned bucket that still has files, old versions or delete markers; "
              + "delete them with 'leasefs versioning rm --all -r'");
    }
    checkOneStep(entries, path);
  }

  // ---------------------------------------------------------------- old versions

  public VersionedKey key(FilePath path) {
    return new VersionedKey(core, path);
  }

  /**
   * The entry of a version that is not a marker, or else of the live file, if the caller sees it.
   */
  public Inode requireVersion(FilePath path, Optional<VersionId> id, FileAccess access) {
    access.check(path, 0);
    Version version = key(core.lookup.entryPath(path)).find(id, access);
    if (version == null || version.isMarker()) {
      throw id.isEmpty() ? ErrorReason.NO_SUCH_PATH.at(path.text()) : noSuchVersion(path, id.get());
    }
    return version.entry();
  }

  private static LeaseFsException noSuchVersion(FilePath path, VersionId id) {
    return LeaseFsException.at(
        path.text(), ErrorCode.NOT_FOUND, ErrorReason.NO_SUCH_VERSION, "has no version " + id);
  }

  /** Checks the caller's permissions too. Returns the new marker, or the deleted version. */
  public Inode delete(
      FilePath requested,
      PathChange.DeleteVersion change,
      FileAccess access,
      String user,
      long wallMillis) {
    access.check(requested, 0);
    FilePath path = core.lookup.entryPath(requested);
    Inode.Directory bucket = buckets.bucketOf(path);
    if (bucket == null) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.VERSIONING_STATE,
          "is not in a versioned bucket");
    }
    VersionedKey key = key(path);
    Version version = change.version().isEmpty() ? null : key.find(change.version(), access);
    if (!access.isUnrestricted()) {
      new OperationPermissions(access)
          .checkDeleteVersion(
              path,
              key.directory,
              version == null ? change.version().isEmpty() ? key.live : null : version.entry());
    }
    if (change.version().isEmpty()) {
      return hide(bucket, key, user, wallMillis);
    }
    if (version == null) {
      throw noSuchVersion(path, change.version().get());
    }
    if ((change.onlyIfOld() && deletionChangesLiveTree(key, version))
        || change.age().filter(age -> !key.hasAge(version, age)).isPresent()) {
      throw ErrorReason.CONDITION_FAILED.at(path.text());
    }
    if (version.id().isImplied()) {
      return promote(Objects.requireNonNull(version.old()), wallMillis);
    }
    Inode.File file = (Inode.File) version.entry().named();
    lockGuard.checkDeletable(path, file, change.bypassGovernance() ? access : null);
    deletePermanently(key, version, wallMillis);
    objectLocks.deleted(file);
    return version.entry();
  }

  private static boolean deletionChangesLiveTree(VersionedKey key, Version version) {
    Trash.Entry old = version.old();
    if (old == null || version.id().isImplied()) {
      return true;
    }
    Trash.Entry below = version.latest() ? key.newestBelow(old.ordinal()) : null;
    return below != null && !below.isMarker();
  }

  private Inode hide(Inode.Directory bucket, VersionedKey key, String user, long wallMillis) {
    if (key.occupant != null && key.occupant.named().linkTarget().isPresent()) {
      throw ErrorReason.IS_A_SYMLINK.at(key.path.text());
    }
    if (key.live == null) {
      quotas.checkVersionCount(bucket, growthByMarker(bucket, key.path));
      return addMarker(bucket, key, user, wallMillis);
    }
    checkRemove(bucket, key.live, key.path, Successor.NO_FILE);
    return removeFile(bucket, key.live, key.path, Successor.NO_FILE, user, wallMillis);
  }

  /** Apart from a suspended bucket's null versions, no version is lost in any other way. */
  private void deletePermanently(VersionedKey key, Version version, long wallMillis) {
    Trash.Entry old = version.old();
    if (old == null) {
      if (quotasRefuseDeletions()) {
        moves.checkRetention(version.entry(), IfExists.DELETE);
      }
      leaving(key, version.entry());
      moves.deletePermanently(version.entry(), wallMillis);
    } else {
      Trash.Entry below = version.latest() ? key.newestBelow(old.ordinal()) : null;
      if (below != null && !below.isMarker() && lacksDirectory(key)) {
        throw ErrorReason.NO_PARENT.at(key.path.text());
      }
      core.deleted.discard(old);
    }
    record(Cause.VERSION, key, version.entry(), version.id(), wallMillis);
    Trash.Entry next = version.latest() ? key.newestBelow(Long.MAX_VALUE) : null;
    if (next != null && !next.isMarker()) {
      try {
        var _ = promote(next, wallMillis);
      } catch (LeaseFsException inTheWay) {
        // The key has an implied marker now.
      }
    }
  }

  /** Whether the next directory on the way to the key could be created. */
  private boolean lacksDirectory(VersionedKey key) {
    List<String> names = key.path.names();
    int depth = core.lookup.pathOf(key.directory).names().size();
    return depth < names.size() - 1
        && key.directory.children.get(Names.bytes(names.get(depth))) == null;
  }

  private Inode promote(Trash.Entry old, long wallMillis) {
    Inode.Directory parent = core.lookup.slotFor(old.path()).existing();
    core.changes.because(Cause.VERSION, () -> moves.takeBack(old, parent, wallMillis));
    return core.lookup.known(old.inode());
  }
}
