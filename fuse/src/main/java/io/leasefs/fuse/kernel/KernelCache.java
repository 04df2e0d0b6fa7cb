package io.leasefs.fuse.kernel;

import java.util.List;

/** Corrects what the kernel has cached for an inode. An inode that it does not know is ignored. */
public interface KernelCache {
  /** As the end of a range, the end of the file. */
  long END = Long.MAX_VALUE;

  /**
   * Whether an opening whose reads and writes bypass the pages can have a shared mapping. If so,
   * the kernel writes back the range of each such read or write first. False before Linux 6.6.
   */
  boolean mapsDirectOpenings();

  /** Does not wait for any request, so it may be called while a lease is being revoked. */
  void invalidateAttributes(long inode);

  /**
   * Also discards the pages of a range, after writing back those that a mapping has changed. This
   * waits for reads and writes of the inode, so no thread that serves requests may call it.
   */
  void invalidateContent(long inode, long from, long end);

  /**
   * Makes the file at least this long, which must be positive, and changes no cached byte. It waits
   * as {@link #invalidateContent} does.
   */
  void raiseLength(long inode, long length);

  /** Asks the kernel to forget those that are not in use. Returns false before Linux 6.18. */
  boolean prune(List<Long> inodes);

  /** Discards a name, even if it is in use. This waits for the calls in its directory. */
  void invalidateEntry(long directory, String name);
}
