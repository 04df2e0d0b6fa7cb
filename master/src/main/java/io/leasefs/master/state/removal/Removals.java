package io.leasefs.master.state.removal;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;

/**
 * Deletes and restores entries as a client asks for it, and empties the trash. A method that throws
 * {@link LeaseFsException} has changed nothing.
 */
public final class Removals {
  private final EvictionTable evicted;
  private final SnapshotTable snapshots;
  private final SnapshotLocks snapshotLocks;
  private final TrashMoves moves;
  private final BucketVersions versions;
  private final CoreTables core;

  public Removals(
      CoreTables core,
      EvictionTable evicted,
      SnapshotTable snapshots,
      SnapshotLocks snapshotLocks,
      TrashMoves moves,
      BucketVersions versions) {
    this.evicted = evicted;
    this.snapshots = snapshots;
    this.snapshotLocks = snapshotLocks;
    this.moves = moves;
    this.versions = versions;
    this.core = core;
  }

  public Inode delete(
      FilePath requested,
      boolean recursive,
      IfExists removal,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath path = core.lookup.entryPath(requested);
    Inode inode = requireRemovable(path, recursive);
    remove(inode, path, removal, Successor.NO_FILE, user, ordinal, wallMillis);
    return inode;
  }

  /**
   * Removes a file or an empty directory for a mount. It leaves an expendable trash entry if the
   * feature level allows that, and is refused only where a permanent deletion would be.
   */
  public Inode unlink(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = core.lookup.entryPath(requested);
    Inode inode = requireRemovable(path, /* recursive= */ false);
    if (versions.remove(inode, path, Successor.NO_FILE, user, wallMillis)) {
      return inode;
    }
    moves.checkRetention(inode, IfExists.DELETE);
    if (core.level.has(RuleChange.UNDOABLE_REMOVAL) && inode.isListed()) {
      moves.moveToTrash(inode, Trash.Entry.ofExpendable(ordinal, inode.id, path, wallMillis, user));
      // It may be evicted at once, before another mount that has it open can hold it.
      core.deleted.recent.add(inode);
    } else {
      moves.deletePermanently(inode, wallMillis);
    }
    return inode;
  }

  private Inode requireRemovable(FilePath path, boolean recursive) {
    Inode inode = core.lookup.requireEntry(path);
    if (inode == core.lookup.root()) {
      throw invalid("/: the root cannot be deleted");
    }
    // The caller of a delete that is not recursive may be unable to list the subdirectories.
    if (recursive
        || !core.level.has(RuleChange.PRIVATE_NAMES)
        || !(inode instanceof Inode.Directory top && core.lookup.unreservedChildren(top) > 0)) {
      snapshotLocks.checkNoneWithin(inode);
      snapshots.checkNoneWithin(inode, path, core.lookup::pathOf);
    }
    if (inode instanceof Inode.Directory directory && directory.children.size() > 0 && !recursive) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_EMPTY, "directory is not empty");
    }
    return inode;
  }

  /** Deletes the file at this path, if any, without a trash entry. A new one then has room. */
  public void deleteForOverwrite(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = core.lookup.entryPath(requested);
    if (core.lookup.findOrNull(path) != null) {
      Names.checkNotReserved(path.name());
      core.writers.checkReplaceWithToken(path, core.lookup.requireFile(path).id, 0);
      remove(
          core.lookup.requireEntry(path),
          path,
          IfExists.DELETE,
          Successor.REGULAR_FILE,
          user,
          ordinal,
          wallMillis);
    }
  }

  public Inode restore(FilePath requested, Optional<String> deletedBy, long wallMillis) {
    FilePath path = core.lookup.entryPath(requested);
    Trash.Entry entry = core.trash.newestAt(path, deletedBy);
    if (entry == null) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "not in the trash");
    }
    return putBack(entry, core.lookup.slotFor(path).existing(), wallMillis);
  }

  /** Moves an entry out of the trash. In a versioned bucket, it becomes its key's live version. */
  public Inode putBack(Trash.Entry entry, Inode.Directory parent, long wallMillis) {
    Inode inode = moves.takeBack(entry, parent, wallMillis);
    if (!entry.isKept()) {
      versions.placed(inode, BucketVersions.Arrival.WHOLE, wallMillis);
    }
    return inode;
  }

  /** Permanently deletes the trash entries older than this wall time; returns how many. */
  public long emptyTrash(long deletedBeforeMillis, Optional<String> deletedBy) {
    List<Trash.Entry> expired = core.trash.removeOlderThan(deletedBeforeMillis, deletedBy);
    expired.forEach(entry -> core.deleted.deleteUnlessHeld(core.lookup.known(entry.inode())));
    return expired.size();
  }

  /** Permanently deletes trash entries, or only those that may be evicted; returns how many. */
  public long evict(List<Long> ordinals, boolean anyKind) {
    long count = 0;
    for (long ordinal : ordinals) {
      Trash.Entry entry = core.trash.withOrdinal(ordinal);
      if (entry != null
          && !entry.isKept()
          && (anyKind || core.deleted.isEvictable(core.lookup.known(entry.inode())))) {
        if (!anyKind) {
          evicted.add(entry);
        }
        core.deleted.discard(entry);
        count++;
      }
    }
    return count;
  }

  /**
   * Takes an entry out of the tree. A versioned bucket keeps its files, whatever the caller asks.
   */
  public void remove(
      Inode existing,
      FilePath path,
      IfExists ifExists,
      Successor successor,
      String user,
      long ordinal,
      long wallMillis) {
    if (versions.remove(existing, path, successor, user, wallMillis)) {
      return;
    }
    moves.checkRetention(existing, ifExists);
    if (ifExists == IfExists.DELETE
        || (ifExists == IfExists.TRASH_EXPENDABLE && core.lookup.isSpare(existing))) {
      moves.deletePermanently(existing, wallMillis);
    } else {
      boolean expendable = ifExists == IfExists.TRASH_EXPENDABLE;
      moves.moveToTrash(
          existing, new Trash.Entry(ordinal, existing.id, path, wallMillis, user, expendable));
    }
  }
}
