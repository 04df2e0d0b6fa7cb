package io.leasefs.master.state.removal;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.RetainedTable.Kind;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.trash.Trash;
import java.util.List;
import java.util.Set;

/**
 * Keeps deleted files usable for the client sessions that have them open. A method that throws
 * {@link LeaseFsException} has changed nothing.
 */
public final class Holds {
  /** A mount holds a file about a second after it has opened it. Logged entries depend on this. */
  private static final long LATE_HOLD_MILLIS = 60_000;

  private final CoreTables core;
  private final BucketTable buckets;
  private final Quotas quotas;
  private final Purges purges;
  private final TrashMoves moves;

  public Holds(
      CoreTables core, BucketTable buckets, Quotas quotas, Purges purges, TrashMoves moves) {
    this.core = core;
    this.buckets = buckets;
    this.quotas = quotas;
    this.purges = purges;
    this.moves = moves;
  }

  public void hold(Inode.File file, SessionId session) {
    if (core.deleted.isEvictable(file)) {
      quotas.checkRetain(file);
    }
    core.holdTable.hold(file.id, session);
    core.deleted.recharge(file);
  }

  /**
   * Like {@link #hold}, but also takes back a file that was deleted by name and awaits its purge.
   */
  public Inode.File holdOpen(FilePath path, SessionId session) {
    if (path.parent().isRoot()
        && path.anchor().map(core.lookup::find).orElse(null) instanceof Inode.File file
        && core.deleted.pendingDeletion.contains(file)
        && !purges.isPartlyPurged(new FileId(file.id))
        && core.deleted.kindOf(file) == Kind.PURGING) {
      quotas.checkRetain(file);
      core.holdTable.hold(file.id, session);
      core.deleted.pendingDeletion.remove(file);
      core.deleted.deleteUnlessHeld(file);
      return file;
    }
    Inode.File file = core.lookup.requireFile(path);
    hold(file, session);
    return file;
  }

  /** Ends a hold, and returns whether it existed. */
  public boolean release(long file, SessionId session) {
    boolean held = core.holdTable.holders(file).contains(session);
    if (core.holdTable.release(file, session)) {
      core.deleted.pendingDeletion.add(core.lookup.known(file));
    }
    if (held) {
      core.deleted.recharge(core.lookup.known(file));
    }
    return held;
  }

  /** The ids of the files that a session holds, as a view. */
  public Set<Long> heldBy(SessionId session) {
    return core.holdTable.heldBy(session);
  }

  /** Closes the session's files, ends its holds and deletes its unfinished puts. */
  public void endSession(SessionId session) {
    List.copyOf(core.holdTable.heldBy(session)).forEach(file -> release(file, session));
    for (long id : core.writers.endSession(session)) {
      Inode inode = core.lookup.known(id);
      if (inode.parent != null && core.lookup.placeOf(inode) != Place.DELETING) {
        // The put was never visible, so its directory keeps its times.
        Inode.Directory directory = inode.parent;
        long changedMillis = directory.changedMillis;
        moves.deletePermanently(inode, directory.modifiedMillis);
        core.inodes.edit(directory).changedMillis = changedMillis;
      }
    }
  }

  /** Only a client that has had a file open since it was live may write to its old version. */
  public void checkWritable(Inode.File file, SessionId session) {
    FileId id = new FileId(file.id);
    if (core.lookup.placeOf(file) == Place.TRASH
        && buckets.bucketOf(file) != null
        && !core.deleted.holders(id).contains(session)
        && core.writers.openings(id).stream().noneMatch(one -> one.session().equals(session))) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, "file " + id + ": is an old version, which cannot be written");
    }
  }

  /** A holder may write, so an old version gets a new holder only just after its removal. */
  public void checkHold(FilePath path, SessionId session, long wallMillis) {
    if (!buckets.isEmpty()
        && core.lookup.findOrNull(path) instanceof Inode.File file
        && !core.deleted.holders(file).contains(session)) {
      Trash.Entry old = core.trash.ofInode(core.lookup.mainEntry(file).id);
      if (old != null && old.isKept() && wallMillis - old.deletedMillis() > LATE_HOLD_MILLIS) {
        throw ErrorReason.NO_SUCH_PATH.at(path.text());
      }
    }
  }
}
