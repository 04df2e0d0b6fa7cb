package io.leasefs.fuse.kernel;

import java.util.List;

/** Discards what the kernel has cached for an inode. An inode that it does not know is ignored. */
public interface KernelCache {
  /** Does not wait for any request, so it may be called while a lease is being revoked. */
  void invalidateAttributes(long inode);

  /**
   * Also discards the pages, after writing back those that a mapping has changed. This waits for
   * reads and writes of the inode, so the caller must hold no lock that they need.
   */
  void invalidateContent(long inode);

  /** Asks the kernel to forget those that are not in use. Returns false before Linux 6.18. */
  boolean prune(List<Long> inodes);

  /** Discards a name, even if it is in use. This waits for the calls in its directory. */
  void invalidateEntry(long directory, String name);
}
