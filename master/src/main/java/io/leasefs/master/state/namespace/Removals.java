package io.leasefs.master.state.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.namespace.FileEntry.Place;
import io.leasefs.master.state.namespace.Namespace.IfExists;
import io.leasefs.master.state.namespace.RetainedTable.Charge;
import io.leasefs.master.state.namespace.RetainedTable.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Takes entries out of the tree, and keeps them in the trash or for their holders until they are
 * purged. A method that throws {@link LeaseFsException} has changed nothing.
 */
public final class Removals {
  /** The chunks or charges that one step of a deletion handles. Logged entries depend on it. */
  public static final int STEP = 1_000;

  final NavigableSet<Inode> pendingDeletion =
      new TreeSet<>(Comparator.comparingLong(inode -> inode.id));

  /** The files that have lost some of their chunks to a purge. */
  private final NavigableSet<Long> partlyPurged = new TreeSet<>();

  private final Namespace namespace;
  private final InodeTree tree;
  private final Trash trash;
  private final HoldTable holds;

  Removals(Namespace namespace) {
    this.namespace = namespace;
    tree = namespace.tree;
    trash = namespace.trash();
    holds = namespace.holds;
  }

  public Inode delete(
      FilePath requested,
      boolean recursive,
      IfExists removal,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath path = namespace.entryPath(requested);
    Inode inode = requireRemovable(path, recursive);
    remove(inode, path, removal, false, user, ordinal, wallMillis);
    return inode;
  }

  /**
   * Removes a file or an empty directory for a mount. It leaves an expendable trash entry if the
   * feature level allows that, and is refused only where a permanent deletion would be.
   */
  public Inode unlink(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = namespace.entryPath(requested);
    Inode inode = requireRemovable(path, false);
    if (namespace.versions().remove(inode, path, false, user, wallMillis)) {
      return inode;
    }
    checkRetention(inode, IfExists.DELETE);
    if (namespace.has(Feature.UNDOABLE_REMOVAL) && inode.isListed()) {
      moveToTrash(inode, new Trash.Entry(ordinal, inode.id, path, wallMillis, user, true));
      // It may be evicted at once, before another mount that has it open can hold it.
      namespace.recentDeletions().add(inode);
    } else {
      deletePermanently(inode, wallMillis);
    }
    return inode;
  }

  private Inode requireRemovable(FilePath path, boolean recursive) {
    Inode inode = namespace.requireEntry(path);
    if (inode == namespace.root()) {
      throw invalid("/: the root cannot be deleted");
    }
    // The caller of a delete that is not recursive may be unable to list the subdirectories.
    if (recursive
        || !namespace.has(Feature.PRIVATE_NAMES)
        || !(inode instanceof Inode.Directory top && namespace.unreservedChildren(top) > 0)) {
      namespace.snapshotLocks().checkNoneWithin(inode);
      namespace.snapshots().checkNoneWithin(inode, path, namespace::pathOf);
    }
    if (inode instanceof Inode.Directory directory && directory.children.size() > 0 && !recursive) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_EMPTY, "directory is not empty");
    }
    return inode;
  }

  /** Deletes the file at this path, if any, without a trash entry. A new one then has room. */
  public void deleteForOverwrite(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = namespace.entryPath(requested);
    if (namespace.findOrNull(path) != null) {
      Namespace.checkNotReserved(path.name());
      namespace.writers().checkReplaceWithToken(path, namespace.requireFile(path).id, 0);
      remove(namespace.requireEntry(path), path, IfExists.DELETE, true, user, ordinal, wallMillis);
    }
  }

  void moveToTrash(Inode inode, Trash.Entry entry) {
    namespace.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = namespace.detach(inode, entry.deletedMillis());
    trash.add(entry);
    charge(inode, origin);
  }

  public void deletePermanently(Inode inode, long wallMillis) {
    namespace.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = namespace.detach(inode, wallMillis);
    tree.retained.remove(inode); // A snapshot has a charge already.
    deleteDetached(inode, origin);
    if (inode instanceof Inode.Link link
        && (namespace.placeOf(link.file) == Place.VISIBLE
            || !namespace.links().hasSeveralNames(link.file))) {
      purge(link);
    }
  }

  /** Permanently deletes an inode that has no parent and no links. */
  void deleteDetached(Inode inode, Inode.@Nullable Directory origin) {
    namespace.recentDeletions().add(inode);
    deleteUnlessHeld(inode);
    charge(inode, origin);
  }

  /** Charges a snapshot, or an inode without a parent, to a directory. */
  public void charge(Inode top, Inode.@Nullable Directory origin) {
    Kind kind = kindOf(top);
    if (origin != null && (namespace.has(Feature.REVISED_RULES) || kind == Kind.SNAPSHOT)) {
      Trash.Entry entry = trash.ofInode(top.id);
      long ordinal = entry == null ? 0 : entry.ordinal();
      boolean shortLived =
          entry != null && Evictions.isShortLived(top.named().createdMillis, entry.deletedMillis());
      tree.retained.put(
          new Charge(top, origin, kind, ordinal, shortLived, chargedBytes(top, kind)));
    }
  }

  /** Called when the reason for which an inode is kept may have changed. */
  void recharge(Inode inode) {
    Charge old = tree.retained.of(inode);
    if (old != null) {
      charge(inode, old.origin());
    }
  }

  Kind kindOf(Inode top) {
    if (top.parent != null) {
      return Kind.SNAPSHOT;
    }
    Trash.Entry entry = trash.ofInode(top.id);
    if (entry != null) {
      return entry.expendable() && holders(top).isEmpty() ? Kind.EXPENDABLE : Kind.TRASH;
    }
    return pendingDeletion.contains(top)
            && namespace.references().retention(new FileId(top.id)).isEmpty()
        ? Kind.PURGING
        : Kind.OPEN;
  }

  long chargedBytes(Inode top, Kind kind) {
    return kind == Kind.SNAPSHOT ? tree.ownedBytes(top) : tree.quotaBytes(top);
  }

  private boolean isEvictable(Inode inode) {
    return inode.parent == null && kindOf(inode) == Kind.EXPENDABLE;
  }

  /** Whether this is a removed name of a file, which must not be in the way of its other names. */
  boolean isExpendableName(Inode entry) {
    return namespace.has(Feature.UNDOABLE_REMOVAL)
        && entry instanceof Inode.Link
        && (isEvictable(entry) || pendingDeletion.contains(entry));
  }

  /** Evicts and purges such a name in one step. */
  void purgeName(Inode link) {
    Trash.Entry entry = trash.ofInode(link.id);
    if (entry != null) {
      trash.remove(entry);
    }
    purge(link);
  }

  /** Marks an inode without a parent for purging. */
  public void discard(Inode inode) {
    pendingDeletion.add(inode);
  }

  /** Permanently deletes a trash entry of any kind. */
  void discard(Trash.Entry entry) {
    trash.remove(entry);
    deleteUnlessHeld(namespace.known(entry.inode()));
  }

  private void deleteUnlessHeld(Inode inode) {
    if (!holds.keeps(inode.id)) {
      pendingDeletion.add(inode);
    }
    recharge(inode);
  }

  public void hold(Inode.File file, SessionId session) {
    if (isEvictable(file)) {
      namespace.quotas().checkRetain(file);
    }
    holds.hold(file.id, session);
    recharge(file);
  }

  /**
   * Like {@link #hold}, but also takes back a file that was deleted by name and awaits its purge.
   */
  public Inode.File holdOpen(FilePath path, SessionId session) {
    if (path.parent().isRoot()
        && path.anchor().map(namespace::find).orElse(null) instanceof Inode.File file
        && pendingDeletion.contains(file)
        && !partlyPurged.contains(file.id)
        && kindOf(file) == Kind.PURGING) {
      namespace.quotas().checkRetain(file);
      holds.hold(file.id, session);
      pendingDeletion.remove(file);
      deleteUnlessHeld(file);
      return file;
    }
    Inode.File file = namespace.requireFile(path);
    hold(file, session);
    return file;
  }

  /** Ends a hold, and returns whether it existed. */
  public boolean release(long file, SessionId session) {
    boolean held = holds.holders(file).contains(session);
    if (holds.release(file, session)) {
      pendingDeletion.add(namespace.known(file));
    }
    if (held) {
      recharge(namespace.known(file));
    }
    return held;
  }

  /** Whether removing an inode would take a file from a client, or a setting from a directory. */
  public boolean isInUse(Inode inode) {
    if (inode instanceof Inode.Directory directory) {
      return !directory.quota.equals(Quota.NONE)
          || namespace.erasurePolicies().isSetOn(directory)
          || namespace.schedules().isSetOn(directory);
    }
    return !holders(inode).isEmpty()
        || !namespace.writers().openings(new FileId(inode.id)).isEmpty();
  }

  /** The ids of the files that a session holds, as a view. */
  public Set<Long> heldBy(SessionId session) {
    return holds.heldBy(session);
  }

  public Set<SessionId> holders(FileId file) {
    return holds.holders(file.value());
  }

  Set<SessionId> holders(Inode inode) {
    return holds.holders(inode.id);
  }

  public Inode restore(FilePath requested, Optional<String> deletedBy, long wallMillis) {
    FilePath path = namespace.entryPath(requested);
    Trash.Entry entry = trash.newestAt(path, deletedBy);
    if (entry == null) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "not in the trash");
    }
    return putBack(entry, namespace.slotFor(path, false).existing(), wallMillis);
  }

  /** Moves an entry out of the trash. It becomes private if more users could reach it there. */
  Inode putBack(Trash.Entry entry, Inode.Directory parent, long wallMillis) {
    Inode inode = namespace.known(entry.inode());
    Inode named = inode.named();
    namespace.lockGuard.checkArrival(inode, entry.path());
    namespace.quotas().checkMove(inode, 0, parent, null);
    boolean exposed = wouldExpose(inode, parent);
    if (exposed && inode instanceof Inode.Link && namespace.placeOf(named) == Place.VISIBLE) {
      // A new mode would also apply to the names that are in use.
      throw LeaseFsException.at(
          entry.path().text(),
          ErrorCode.PERMISSION,
          "is a hard link, and its directory now admits more users; restore a copy with --to");
    }
    trash.remove(entry);
    namespace.formerAncestors.remove(inode);
    tree.retained.remove(inode);
    namespace.attach(parent, inode, wallMillis);
    if (exposed) {
      namespace.setMode(named, named.attributes.mode() & ~FormerAncestors.GROUP_AND_OTHERS);
      namespace.edit(named).changedMillis = wallMillis;
    }
    if (!entry.isKept()) {
      namespace.versions().placed(inode, BucketVersions.Arrival.WHOLE, wallMillis);
    }
    return inode;
  }

  private boolean wouldExpose(Inode inode, Inode.Directory parent) {
    FormerAncestors.Entry former = namespace.formerAncestors.of(inode);
    InodeAttributes attributes = inode.named().attributes;
    return namespace.has(Feature.RESTORE_BY_VERSION)
        && former != null
        && (attributes.mode() & FormerAncestors.GROUP_AND_OTHERS) != 0
        && !FormerAncestors.keepsOut(parent, former.restricted(), attributes.owner());
  }

  /** Permanently deletes the trash entries older than this wall time; returns how many. */
  public long emptyTrash(long deletedBeforeMillis, Optional<String> deletedBy) {
    List<Trash.Entry> expired = trash.removeOlderThan(deletedBeforeMillis, deletedBy);
    expired.forEach(entry -> deleteUnlessHeld(namespace.known(entry.inode())));
    return expired.size();
  }

  /** Permanently deletes trash entries, or only those that may be evicted; returns how many. */
  public long evict(List<Long> ordinals, boolean anyKind) {
    long evicted = 0;
    for (long ordinal : ordinals) {
      Trash.Entry entry = trash.withOrdinal(ordinal);
      if (entry != null
          && !entry.isKept()
          && (anyKind || isEvictable(namespace.known(entry.inode())))) {
        if (!anyKind) {
          namespace.evicted.add(entry);
        }
        discard(entry);
        evicted++;
      }
    }
    return evicted;
  }

  /** Whether this many chunks or charges are spread over several log entries. */
  boolean takesSteps(int count) {
    return count > STEP && namespace.has(Feature.DELETION_IN_STEPS);
  }

  /** The chunks that the next {@link #purgeStep} takes from a file. */
  public List<ChunkHandle> nextToPurge(Inode.File file) {
    int count = file.chunks.size();
    return takesSteps(count) ? file.chunks.subList(count - STEP, count) : file.chunks;
  }

  public boolean isPartlyPurged(FileId file) {
    return partlyPurged.contains(file.value());
  }

  /**
   * Purges an inode with its chunks. If that is too much for one step, a file only loses its last
   * chunks, and a directory only passes on some of the deleted entries that are charged to it.
   */
  public void purgeStep(Inode inode) {
    boolean partly = takesSteps(purgeWork(inode));
    if (inode instanceof Inode.File file) {
      namespace.references().removeFrom(file, file.chunks.size() - nextToPurge(file).size());
    }
    if (!partly) {
      purge(inode);
    } else if (inode instanceof Inode.File) {
      partlyPurged.add(inode.id);
    } else {
      tree.retained.passOn(inode, STEP);
    }
  }

  private int purgeWork(Inode inode) {
    return inode instanceof Inode.File file
        ? file.chunks.size()
        : tree.retained.withOrigin(inode).size();
  }

  public void capturePartlyPurged(StateSnapshot snapshot) {
    snapshot.addList(new ArrayList<>(partlyPurged), StateSink::number);
  }

  public void readPartlyPurged(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      partlyPurged.add(source.number());
    }
  }

  /** Removes a file or an empty directory that is pending deletion. */
  public void purge(Inode inode) {
    Inode.Directory origin = tree.retained.above(inode);
    if (inode instanceof Inode.Link last && !namespace.links().hasSeveralNames(last.file)) {
      namespace.formerAncestors.inherit(last.file, last);
    }
    tree.retained.purge(inode);
    if (inode.parent != null) {
      tree.unlink(inode);
    } else {
      pendingDeletion.remove(inode);
    }
    partlyPurged.remove(inode.id);
    namespace.inodes.remove(inode.id);
    namespace.writers().remove(inode);
    holds.remove(inode.id);
    namespace.formerAncestors.remove(inode);
    namespace.evicted.forget(inode);
    namespace.arrivals.forget(inode);
    namespace.objectLocks().forget(inode);
    namespace.restores().forget(inode.id);
    namespace.references().forget(inode.id);
    namespace.erasurePolicies().forget(inode.id);
    namespace.schedules().remove(inode);
    namespace.recentDeletions().remove(inode);
    if (inode instanceof Inode.Link link) {
      namespace.links().purged(link, origin);
    }
  }

  /**
   * Up to {@code limit} empty directories and free files that are pending deletion. The list also
   * ends once they have that many chunks and charges, and at least those of one step.
   */
  public List<FileId> purgeable(int limit, Predicate<Inode.File> free) {
    List<FileId> found = new ArrayList<>();
    long work = 0;
    for (Inode inode : pendingTrees()) {
      if (found.size() >= limit || work >= Math.max(limit, STEP)) {
        break;
      }
      boolean ready =
          switch (inode) {
            case Inode.Directory directory -> directory.children.size() == 0;
            case Inode.File file -> free.test(file);
            case Inode.Link _ -> true;
          };
      if (ready) {
        found.add(new FileId(inode.id));
        work += purgeWork(inode);
      }
    }
    return found;
  }

  /**
   * Those of the files that are permanently deleted. Visits them or the deleted, whichever are
   * fewer.
   */
  public List<FileId> deletedAmong(Set<FileId> files) {
    Set<FileId> candidates = new TreeSet<>();
    int visits = 0;
    for (Inode inode : pendingTrees()) {
      if (++visits > files.size()) {
        candidates = files;
        break;
      }
      FileId id = new FileId(inode.named().id);
      if (files.contains(id)) {
        candidates.add(id);
      }
    }
    return candidates.stream()
        .filter(file -> namespace.placeOf(namespace.known(file.value())) == Place.DELETING)
        .toList();
  }

  /** Walks everything that is pending deletion, depth first and only as far as it is read. */
  private Iterable<Inode> pendingTrees() {
    Traverser<Inode> walk =
        Traverser.forTree(inode ->
            inode instanceof Inode.Directory directory ? directory.children : List.<Inode>of());
    return Iterables.concat(
        Iterables.transform(pendingDeletion, top -> walk.depthFirstPreOrder(top)));
  }

  /** Closes the session's files, ends its holds and deletes its unfinished puts. */
  public void endSession(SessionId session) {
    List.copyOf(holds.heldBy(session)).forEach(file -> release(file, session));
    for (long id : namespace.writers().endSession(session)) {
      Inode inode = namespace.known(id);
      if (inode.parent != null && namespace.placeOf(inode) != Place.DELETING) {
        // The put was never visible, so its directory keeps its times.
        Inode.Directory directory = inode.parent;
        long changedMillis = directory.changedMillis;
        deletePermanently(inode, directory.modifiedMillis);
        namespace.edit(directory).changedMillis = changedMillis;
      }
    }
  }

  /**
   * Takes an entry out of the tree. A versioned bucket keeps its files, whatever the caller asks.
   *
   * @param replaced whether a regular file takes its place
   */
  public void remove(
      Inode existing,
      FilePath path,
      IfExists ifExists,
      boolean replaced,
      String user,
      long ordinal,
      long wallMillis) {
    if (namespace.versions().remove(existing, path, replaced, user, wallMillis)) {
      return;
    }
    checkRetention(existing, ifExists);
    if (ifExists == IfExists.DELETE
        || (ifExists == IfExists.TRASH_EXPENDABLE && namespace.links().isSpare(existing))) {
      deletePermanently(existing, wallMillis);
    } else {
      boolean expendable = ifExists == IfExists.TRASH_EXPENDABLE;
      moveToTrash(
          existing, new Trash.Entry(ordinal, existing.id, path, wallMillis, user, expendable));
    }
  }

  /** Checks that an inode fits the limits on retained bytes, if removing it leaves it stored. */
  void checkRetention(Inode inode, IfExists removal) {
    if (removal == IfExists.TRASH
        || (!holders(inode.named()).isEmpty() && !namespace.links().isSpare(inode))) {
      namespace.quotas().checkRetain(inode);
    }
  }
}
