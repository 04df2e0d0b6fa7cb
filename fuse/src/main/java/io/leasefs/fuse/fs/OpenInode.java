package io.leasefs.fuse.fs;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.delegation.DelegationClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** What the mount keeps for a file while the kernel has it open, besides the client's handles. */
final class OpenInode {
  final Inode inode;
  final HeldLocks locks = new HeldLocks();
  final LockedFileCache cache;
  final long openedNanos = System.nanoTime();
  private final DelegationClient delegations;

  /** The number of handles. Guarded by {@link OpenFileTable}. */
  int handles;

  /** Whether the master keeps the file for this mount even without a name. */
  volatile boolean held;

  /** Whether it has been opened in a way that allows a writable mapping. */
  volatile boolean mappable;

  // Guarded by this.
  private long writes;

  OpenInode(Inode inode, DelegationClient delegations, Semaphore cachePermits) {
    this.cache = new LockedFileCache(() -> delegations.tenure(inode.id), cachePermits);
    this.inode = inode;
    this.delegations = delegations;
  }

  /** Whether a lock has been lost. Waits while that is in doubt. */
  boolean hasLostLocks() {
    whenLocksAreCertain().join();
    return locks.areLost();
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

  synchronized long writes() {
    return writes;
  }

  /** The kernel's pages now hold bytes that the cluster may refuse, so no opening may keep them. */
  synchronized void noteWrite() {
    writes++;
    inode.pages = null;
  }

  /** Records the content to which the pages belong, unless there has been a write since. */
  synchronized void confirmPages(@Nullable ContentStamp stamp, long writesThen) {
    if (writes == writesThen) {
      inode.pages = stamp;
    }
  }
}
