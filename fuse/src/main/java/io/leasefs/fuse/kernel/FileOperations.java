package io.leasefs.fuse.kernel;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * The {@link Operations} that concern only one open file.
 *
 * <p>The futures are the points at which a request waits until the kernel has written back or
 * dropped cached pages. The caller awaits them; no call waits for the kernel itself. The kernel may
 * need answers to other requests for that, so {@link WaitingRequests} does the waiting, and no
 * thread that receives requests. The futures never fail, and are usually complete.
 */
public interface FileOperations {
  /** Fills the buffer, unless the file ends first. */
  void read(long offset, ByteBuffer target, Operations.Route route);

  void sync();

  /** Makes the file at least this long. */
  void allocate(long lengthBytes);

  void punchHole(long offset, long bytes);

  /** Returns where the next hole or the next data begins, or fails with ENXIO. */
  long seek(long offset, boolean toHole);

  /** Precedes a read or an overwrite that bypasses the pages. */
  CompletableFuture<Void> beforeBypassing(long offset, long bytes);

  /** Precedes the reply that gives the kernel this new handle. */
  CompletableFuture<Void> beforeOpened();

  /** Precedes a search for data or a hole. */
  CompletableFuture<Void> beforeSeek();

  /** Precedes setting or removing a lock. */
  CompletableFuture<Void> beforeLock(FileLock lock);
}
