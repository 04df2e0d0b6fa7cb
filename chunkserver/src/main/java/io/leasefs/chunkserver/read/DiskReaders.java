package io.leasefs.chunkserver.read;

import com.google.common.collect.MapMaker;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/** Divides the server's concurrent reads among its disks, so that none can take them all. */
public final class DiskReaders {
  private static final int MIN_THREADS = 4;

  private final Map<ChunkStore, Executor> ordered = new MapMaker().weakKeys().makeMap();
  private final Map<ChunkStore, Executor> executors = new MapMaker().weakKeys().makeMap();
  private final int threadsPerDisk;

  /** A disk that is added later gets as many threads as each of these. */
  public DiskReaders(List<ChunkStore> volumes, int threads) {
    threadsPerDisk = Math.max(MIN_THREADS, threads / volumes.size());
  }

  public Executor of(ChunkStore volume) {
    return executors.computeIfAbsent(volume, _ -> bounded(volume.threads(), threadsPerDisk));
  }

  /** Runs one task at a time, so that adjacent requests reach the disk in their order. */
  public Executor inOrder(ChunkStore volume) {
    return ordered.computeIfAbsent(volume, _ -> bounded(volume.threads(), 1));
  }

  /**
   * Limits how many tasks run on a pool at once; the others wait in FIFO order. The queue holds at
   * most one task per open read, and the server limits those.
   */
  private static Executor bounded(Executor pool, int limit) {
    Slots slots = new Slots(limit, Integer.MAX_VALUE);
    return task -> slots.acquire(() -> pool.execute(() -> runInSlot(task, slots)));
  }

  private static void runInSlot(Runnable task, Slots slots) {
    try {
      task.run();
    } finally {
      slots.release();
    }
  }

  /** Replaces a report of corruption if the whole disk has failed, as the data may be intact. */
  public static LeaseFsException unlessOutOfService(ChunkStore volume, LeaseFsException error) {
    return error.code() == ErrorCode.CORRUPT && volume.health().failure().isPresent()
        ? new LeaseFsException(
            ErrorCode.UNREACHABLE, "disk " + volume.diskId() + " is out of service")
        : error;
  }

  /** The error for a request that would queue behind a hanging call. */
  public static LeaseFsException unresponsive(ChunkStore volume) {
    return new LeaseFsException(
        ErrorCode.UNREACHABLE, "disk " + volume.diskId() + " does not respond");
  }
}
