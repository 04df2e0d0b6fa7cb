package io.leasefs.master.state.removal;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.bucket.ObjectLockGuard;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.quota.Quotas;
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
  private final BucketTable buckets;
  private final ObjectLockGuard lockGuard;
  private final Quotas quotas;
  private final Purges purges;
  private final CoreTables core;

  public TrashMoves(
      CoreTables core,
      BucketTable buckets,
      ObjectLockGuard lockGuard,
      Quotas quotas,
      Purges purges) {
    this.buckets = buckets;
    this.lockGuard = lockGuard;
    this.quotas = quotas;
    this.purges = purges;
    this.core = core;
  }

  /** Checks that an inode fits the limits on retained bytes, if removing it leaves it stored. */
  void checkRetention(Inode inode, IfExists removal) {
    if (removal == IfExists.TRASH
        || (!core.deleted.holders(inode.named()).isEmpty() && !core.lookup.isSpare(inode))) {
      quotas.checkRetain(inode);
    }
  }

  void moveToTrash(Inode inode, Trash.Entry entry) {
    core.deleted.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = detach(inode, entry.deletedMillis());
    core.trash.add(entry);
    core.deleted.charge(inode, origin);
  }

  public void deletePermanently(Inode inode, long wallMillis) {
    core.deleted.formerAncestors.add(inode, Objects.requireNonNull(inode.parent));
    Inode.Directory origin = detach(inode, wallMillis);
    core.tree.retained.remove(inode); // A snapshot has a charge already.
    core.deleted.deleteDetached(inode, origin);
    if (inode instanceof Inode.Link link
        && (core.lookup.isVisible(link.file) || !core.tree.links.hasSeveralNames(link.file))) {
      purges.purge(link);
    }
  }

  private Inode.Directory detach(Inode entry, long wallMillis) {
    buckets.remove(entry);
    return core.tree.detach(entry, wallMillis);
  }

  /** Moves an entry out of the trash. It becomes private if more users could reach it there. */
  Inode takeBack(Trash.Entry entry, Inode.Directory parent, long wallMillis) {
    Inode inode = core.lookup.known(entry.inode());
    Inode named = inode.named();
    lockGuard.checkArrival(inode, entry.path());
    quotas.checkMove(inode, 0, parent, null);
    boolean exposed = wouldExpose(inode, parent);
    if (exposed && inode instanceof Inode.Link && core.lookup.isVisible(named)) {
      // A new mode would also apply to the names that are in use.
      throw LeaseFsException.at(
          entry.path().text(),
          ErrorCode.PERMISSION,
          "is a hard link, and its directory now admits more users; restore a copy with --to");
    }
    core.trash.remove(entry);
    core.deleted.formerAncestors.remove(inode);
    core.tree.retained.remove(inode);
    core.tree.attach(parent, inode, wallMillis);
    if (core.level.has(Feature.CHANGE_TIMES)) {
      core.inodes.edit(named).changedMillis = wallMillis;
    }
    if (exposed) {
      core.inodes.setMode(named, named.attributes.mode() & ~FormerAncestors.GROUP_AND_OTHERS);
      core.inodes.edit(named).changedMillis = wallMillis;
      core.changes.attributesSet(named, wallMillis);
    }
    return inode;
  }

  private boolean wouldExpose(Inode inode, Inode.Directory parent) {
    FormerAncestors.Entry former = core.deleted.formerAncestors.of(inode);
    InodeAttributes attributes = inode.named().attributes;
    return core.level.has(RuleChange.RESTORE_BY_VERSION)
        && former != null
        && (attributes.mode() & FormerAncestors.GROUP_AND_OTHERS) != 0
        && !FormerAncestors.keepsOut(parent, former.restricted(), attributes.owner());
  }
}
