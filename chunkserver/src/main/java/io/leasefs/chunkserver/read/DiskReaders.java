package io.leasefs.chunkserver.read;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/** Divides the server's concurrent reads among its disks, so that none can take them all. */
public final class DiskReaders {
  private static final int MIN_THREADS = 4;

  private final Map<DiskId, BoundedExecutor> executors = new HashMap<>();
  private final Map<DiskId, BoundedExecutor> ordered = new HashMap<>();

  public DiskReaders(List<ChunkStore> volumes, int threads) {
    int each = Math.max(MIN_THREADS, threads / volumes.size());
    volumes.forEach(
        volume -> executors.put(volume.diskId(), new BoundedExecutor(volume.threads(), each)));
    volumes.forEach(
        volume -> ordered.put(volume.diskId(), new BoundedExecutor(volume.threads(), 1)));
  }

  public Executor of(ChunkStore volume) {
    return requireNonNull(executors.get(volume.diskId()));
  }

  /** Runs one task at a time, so that adjacent requests reach the disk in their order. */
  public Executor inOrder(ChunkStore volume) {
    return requireNonNull(ordered.get(volume.diskId()));
  }

  /** The error for a request that would queue behind a hanging call. */
  public static LeaseFsException unresponsive(ChunkStore volume) {
    return new LeaseFsException(
        ErrorCode.UNREACHABLE, "disk " + volume.diskId() + " does not respond");
  }
}
