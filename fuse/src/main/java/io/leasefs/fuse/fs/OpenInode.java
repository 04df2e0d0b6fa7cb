package io.leasefs.fuse.fs;

import org.jspecify.annotations.Nullable;

/** What the mount keeps for a file while the kernel has it open, besides the client's handles. */
final class OpenInode {
  final Inode inode;
  final HeldLocks locks = new HeldLocks();
  final long openedNanos = System.nanoTime();
  private final Runnable confirmLocks;

  /** The number of handles. Guarded by {@link OpenFileTable}. */
  int handles;

  /** Whether the master keeps the file for this mount even without a name. */
  volatile boolean held;

  /** Whether it has been opened in a way that allows a writable mapping. */
  volatile boolean mappable;

  // Guarded by this.
  private long writes;

  OpenInode(Inode inode, Runnable confirmLocks) {
    this.inode = inode;
    this.confirmLocks = confirmLocks;
  }

  /**
   * Whether a lock has been lost. May wait until the master has those granted under a delegation.
   */
  boolean hasLostLocks() {
    if (!locks.byOwner.isEmpty()) {
      confirmLocks.run();
    }
    return locks.areLost();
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
