package io.leasefs.master.state.removal;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;

/**
 * Deletes and restores entries as a client asks for it, and empties the trash. A method that throws
 * {@link LeaseFsException} has changed nothing.
 */
public final class Removals {
  private final InodeLookup lookup;
  private final Trash trash;
  private final DeletedInodes deleted;
  private final WriterTable writers;
  private final EvictionTable evicted;
  private final SnapshotTable snapshots;
  private final SnapshotLocks snapshotLocks;
  private final TrashMoves moves;
  private final BucketVersions versions;
  private final LoggedLevel level;

  public Removals(
      InodeLookup lookup,
      Trash trash,
      DeletedInodes deleted,
      WriterTable writers,
      EvictionTable evicted,
      SnapshotTable snapshots,
      SnapshotLocks snapshotLocks,
      TrashMoves moves,
      BucketVersions versions,
      LoggedLevel level) {
    this.lookup = lookup;
    this.trash = trash;
    this.deleted = deleted;
    this.writers = writers;
    this.evicted = evicted;
    this.snapshots = snapshots;
    this.snapshotLocks = snapshotLocks;
    this.moves = moves;
    this.versions = versions;
    this.level = level;
  }

  public Inode delete(
      FilePath requested,
      boolean recursive,
      IfExists removal,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath path = lookup.entryPath(requested);
    Inode inode = requireRemovable(path, recursive);
    remove(inode, path, removal, Successor.NO_FILE, user, ordinal, wallMillis);
    return inode;
  }

  /**
   * Removes a file or an empty directory for a mount. It leaves an expendable trash entry if the
   * feature level allows that, and is refused only where a permanent deletion would be.
   */
  public Inode unlink(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = lookup.entryPath(requested);
    Inode inode = requireRemovable(path, /* recursive= */ false);
    if (versions.remove(inode, path, Successor.NO_FILE, user, wallMillis)) {
      return inode;
    }
    moves.checkRetention(inode, IfExists.DELETE);
    if (level.has(RuleChange.UNDOABLE_REMOVAL) && inode.isListed()) {
      moves.moveToTrash(inode, Trash.Entry.ofExpendable(ordinal, inode.id, path, wallMillis, user));
      // It may be evicted at once, before another mount that has it open can hold it.
      deleted.recent.add(inode);
    } else {
      moves.deletePermanently(inode, wallMillis);
    }
    return inode;
  }

  private Inode requireRemovable(FilePath path, boolean recursive) {
    Inode inode = lookup.requireEntry(path);
    if (inode == lookup.root()) {
      throw invalid("/: the root cannot be deleted");
    }
    // The caller of a delete that is not recursive may be unable to list the subdirectories.
    if (recursive
        || !level.has(RuleChange.PRIVATE_NAMES)
        || !(inode instanceof Inode.Directory top && lookup.unreservedChildren(top) > 0)) {
      snapshotLocks.checkNoneWithin(inode);
      snapshots.checkNoneWithin(inode, path, lookup::pathOf);
    }
    if (inode instanceof Inode.Directory directory && directory.children.size() > 0 && !recursive) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_EMPTY, "directory is not empty");
    }
    return inode;
  }

  /** Deletes the file at this path, if any, without a trash entry. A new one then has room. */
  public void deleteForOverwrite(FilePath requested, String user, long ordinal, long wallMillis) {
    FilePath path = lookup.entryPath(requested);
    if (lookup.findOrNull(path) != null) {
      Names.checkNotReserved(path.name());
      writers.checkReplaceWithToken(path, lookup.requireFile(path).id, 0);
      remove(
          lookup.requireEntry(path),
          path,
          IfExists.DELETE,
          Successor.REGULAR_FILE,
          user,
          ordinal,
          wallMillis);
    }
  }

  public Inode restore(FilePath requested, Optional<String> deletedBy, long wallMillis) {
    FilePath path = lookup.entryPath(requested);
    Trash.Entry entry = trash.newestAt(path, deletedBy);
    if (entry == null) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "not in the trash");
    }
    return putBack(entry, lookup.slotFor(path).existing(), wallMillis);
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
    List<Trash.Entry> expired = trash.removeOlderThan(deletedBeforeMillis, deletedBy);
    expired.forEach(entry -> deleted.deleteUnlessHeld(lookup.known(entry.inode())));
    return expired.size();
  }

  /** Permanently deletes trash entries, or only those that may be evicted; returns how many. */
  public long evict(List<Long> ordinals, boolean anyKind) {
    long count = 0;
    for (long ordinal : ordinals) {
      Trash.Entry entry = trash.withOrdinal(ordinal);
      if (entry != null
          && !entry.isKept()
          && (anyKind || deleted.isEvictable(lookup.known(entry.inode())))) {
        if (!anyKind) {
          evicted.add(entry);
        }
        deleted.discard(entry);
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
        || (ifExists == IfExists.TRASH_EXPENDABLE && lookup.isSpare(existing))) {
      moves.deletePermanently(existing, wallMillis);
    } else {
      boolean expendable = ifExists == IfExists.TRASH_EXPENDABLE;
      moves.moveToTrash(
          existing, new Trash.Entry(ordinal, existing.id, path, wallMillis, user, expendable));
    }
  }
}
