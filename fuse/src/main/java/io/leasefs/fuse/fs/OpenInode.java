package io.leasefs.fuse.fs;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import java.util.concurrent.CompletableFuture;

/** What the mount keeps for a file while the kernel has it open, besides the client's handles. */
final class OpenInode {
  final Inode inode;
  final HeldLocks locks = new HeldLocks();
  final LockQueue lockWaiters = new LockQueue();
  final PageCache pages;
  final long openedNanos = System.nanoTime();
  private final DelegationClient delegations;

  /** The number of handles. Guarded by {@link OpenFileTable}. */
  int handles;

  /** Whether any of its handles could write. Guarded by {@link OpenFileTable}. */
  boolean openedForWriting;

  /** Whether the master keeps the file for this mount even without a name. */
  volatile boolean held;

  OpenInode(Inode inode, PageCache pages, DelegationClient delegations) {
    this.pages = pages;
    this.inode = inode;
    this.delegations = delegations;
  }

  /** The mount opens a lock session only after it has lost the last, so at most one is in doubt. */
  CompletableFuture<Void> whenLocksAreCertain() {
    for (HeldLocks.Holding holding : locks.byOwner.values()) {
      if (!holding.session().isLost()) {
        return delegations.whenLocksAreCertain(InternalAccess.session(holding.session()));
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  /** Waits until the cluster has the changes of this file that a delegation has delayed. */
  void sendDelayedChanges() {
    var _ = Waits.join(delegations.settle(inode.id));
  }
}
