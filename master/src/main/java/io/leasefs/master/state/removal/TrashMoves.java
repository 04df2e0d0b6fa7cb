package io.leasefs.master.state.removal;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.bucket.ObjectLockGuard;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.FormerAncestors;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Objects;

/**
 * Moves one entry between the tree and the trash, or deletes it permanently. {@link Removals} and
 * {@link BucketVersions} decide which. A method that throws {@link LeaseFsException} has changed
 * nothing.
 */
public final class TrashMoves {
  private final InodeLookup lookup;
  private final InodeTree tree;
  private final Trash trash;
  private final DeletedInodes deleted;
  private final BucketTable buckets;
  private final ObjectLockGuard lockGuard;
  private final Quotas quotas;
  private final Purges purges;
  private final LoggedLevel level;

  public TrashMoves(
      InodeLookup lookup,
      InodeTree tree,
      Trash trash,
      DeletedInodes deleted,
      BucketTable buckets,
      ObjectLockGuard lockGuard,
      Quotas quotas,
      Purges purges,
      LoggedLevel level) {
    this.lookup = lookup;
    this.tree = tree;
    this.trash = trash;
    this.deleted = deleted;
    this.buckets = buckets;
    this.lockGuard = lockGuard;
    this.quotas = quotas;
    this.purges = purges;
    this.level = level;
  }

  /** Checks that an inode fits the limits on retained bytes, if removing it leaves it stored. */
  void checkRetention(Inode inode, IfExists removal) {
    if (removal == IfExists.TRASH
        || (!deleted.holders(inode.named()).isEmpty() && !lookup.isSpare(inode))) {
      quotas.checkRetain(inode);
    }
  }

  void moveToTrash(Inode inode, Trash.Entry entry) {
    deleted.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = detach(inode, entry.deletedMillis());
    trash.add(entry);
    deleted.charge(inode, origin);
  }

  public void deletePermanently(Inode inode, long wallMillis) {
    deleted.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = detach(inode, wallMillis);
    tree.retained.remove(inode); // A snapshot has a charge already.
    deleted.deleteDetached(inode, origin);
    if (inode instanceof Inode.Link link
        && (lookup.placeOf(link.file) == Place.VISIBLE || !tree.links.hasSeveralNames(link.file))) {
      purges.purge(link);
    }
  }

  private Inode.Directory detach(Inode entry, long wallMillis) {
    buckets.remove(entry);
    return tree.detach(entry, wallMillis);
  }

  /** Moves an entry out of the trash. It becomes private if more users could reach it there. */
  Inode takeBack(Trash.Entry entry, Inode.Directory parent, long wallMillis) {
    Inode inode = lookup.known(entry.inode());
    Inode named = inode.named();
    lockGuard.checkArrival(inode, entry.path());
    quotas.checkMove(inode, 0, parent, null);
    boolean exposed = wouldExpose(inode, parent);
    if (exposed && inode instanceof Inode.Link && lookup.placeOf(named) == Place.VISIBLE) {
      // A new mode would also apply to the names that are in use.
      throw LeaseFsException.at(
          entry.path().text(),
          ErrorCode.PERMISSION,
          "is a hard link, and its directory now admits more users; restore a copy with --to");
    }
    trash.remove(entry);
    deleted.formerAncestors.remove(inode);
    tree.retained.remove(inode);
    tree.attach(parent, inode, wallMillis);
    if (exposed) {
      tree.inodes.setMode(named, named.attributes.mode() & ~FormerAncestors.GROUP_AND_OTHERS);
      tree.inodes.edit(named).changedMillis = wallMillis;
    }
    return inode;
  }

  private boolean wouldExpose(Inode inode, Inode.Directory parent) {
    FormerAncestors.Entry former = deleted.formerAncestors.of(inode);
    InodeAttributes attributes = inode.named().attributes;
    return level.has(RuleChange.RESTORE_BY_VERSION)
        && former != null
        && (attributes.mode() & FormerAncestors.GROUP_AND_OTHERS) != 0
        && !FormerAncestors.keepsOut(parent, former.restricted(), attributes.owner());
  }
}
