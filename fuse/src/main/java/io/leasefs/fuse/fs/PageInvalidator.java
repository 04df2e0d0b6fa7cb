package io.leasefs.fuse.fs;

import io.leasefs.fuse.kernel.KernelCache;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Discards the kernel's pages of files when they may differ from the cluster's bytes. */
final class PageInvalidator implements AutoCloseable {
  private final KernelCache kernel;
  private final Set<Long> queued = ConcurrentHashMap.newKeySet();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("fuse-pages").factory());

  PageInvalidator(KernelCache kernel) {
    this.kernel = kernel;
  }

  /**
   * Writes back the pages that a mapping has changed, and waits for the file's reads and writes.
   */
  void invalidate(Inode inode) {
    inode.pages = null;
    kernel.invalidateContent(inode.number);
  }

  /** For callers that must not wait, such as a write, whose page the kernel has locked. */
  synchronized void invalidateLater(Inode inode) {
    inode.pages = null;
    if (!thread.isShutdown() && queued.add(inode.number)) {
      thread.execute(
          () -> {
            queued.remove(inode.number);
            invalidate(inode);
          });
    }
  }

  @Override
  public synchronized void close() {
    thread.shutdown();
  }
}
