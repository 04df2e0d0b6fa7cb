package io.leasefs.fuse.kernel;

/** Discards what the kernel has cached for an inode. An inode that it does not know is ignored. */
public interface KernelCache {
  /** Does not wait for any request, so it may be called while a lease is being revoked. */
  void invalidateAttributes(long inode);

  /**
   * Also discards the pages, after writing back those that a mapping has changed. This waits for
   * reads and writes of the inode, so the caller must hold no lock that they need.
   */
  void invalidateContent(long inode);
}
