package io.leasefs.fuse.fs;

import io.leasefs.common.model.FileId;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.PeriodicTask;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Has the kernel forget the oldest inodes above a limit. By itself it does so only when the
 * machine's memory is short.
 */
final class InodeEvictor implements AutoCloseable {
  /** An inode takes about a sixth of this. */
  private static final int HEAP_BYTES_PER_INODE = 2048;

  private static final int BATCH = 512;
  private static final int MAX_PER_TICK = 50_000;
  private static final long TICK_MILLIS = 500;

  private final InodeTable inodes;
  private final Predicate<FileId> isOpen;
  private final KernelCache kernel;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("fuse-inodes").factory());

  InodeEvictor(InodeTable inodes, Predicate<FileId> isOpen, KernelCache kernel) {
    this.inodes = inodes;
    this.isOpen = isOpen;
    this.kernel = kernel;
  }

  void start(LongSupplier heapBytes) {
    PeriodicTask.start(
        timer, TICK_MILLIS, () -> evictAbove(heapBytes.getAsLong() / HEAP_BYTES_PER_INODE));
  }

  void evictAbove(long limit) {
    for (int left = Math.clamp(inodes.size() - limit, 0, MAX_PER_TICK); left > 0; left -= BATCH) {
      List<Inode> batch = inodes.nextToEvict(Math.min(left, BATCH));
      if (!kernel.prune(batch.stream().map(inode -> inode.number).toList())) {
        batch.forEach(this::invalidateName);
      }
    }
  }

  /** A directory keeps its name, without which {@code getcwd} would fail in it. */
  private void invalidateName(Inode inode) {
    if (!inode.isDirectory && !inode.isUnlinked() && !isOpen.test(inode.id)) {
      kernel.invalidateEntry(inode.parentNumber, inode.path.name());
    }
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
