package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandles.PendingWrites;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Provides {@code st_blocks} of sparse files, which only their chunkservers know. A program may ask
 * after each of its writes, so files that are being written share a budget of time. Thread-safe.
 */
final class SparseSizes {
  private static final long COST_FACTOR = 20;
  private static final long BURST_NANOS = COST_FACTOR * 500_000_000L;

  /**
   * @param stamp null if the file was being written
   * @param ownWrites null unless this mount was the only writer, and had sent all its writes
   */
  record Measured(@Nullable ContentStamp stamp, @Nullable PendingWrites ownWrites, long bytes) {}

  private final ToLongFunction<FileStatus> measure;
  private final LongSupplier nanos;

  /** When the time spent so far will have been earned. */
  private final AtomicLong paidAt;

  SparseSizes(ToLongFunction<FileStatus> measure, LongSupplier nanos) {
    this.measure = measure;
    this.nanos = nanos;
    this.paidAt = new AtomicLong(nanos.getAsLong());
  }

  /** Returns 0 only if there is certainly no data, because {@code tar} then reads nothing. */
  long dataBytes(Inode inode, FileStatus file, Optional<PendingWrites> pending) {
    ContentStamp stamp = pending.isPresent() ? null : ContentStamp.of(file);
    long inChunks = file.lengthBytes() - file.details().holeBytes().orElse(0);
    if (stamp != null && inChunks == 0) {
      return 0;
    }
    Measured known = inode.measured;
    PendingWrites ownWrites =
        pending.filter(writes -> writes.acknowledged() && file.openWriters() == 1).orElse(null);
    if (known != null && ownWrites != null && ownWrites.equals(known.ownWrites)) {
      return Math.max(1, known.bytes);
    }
    long begun = nanos.getAsLong();
    if (known == null
        || (stamp == null ? paidAt.get() - begun < BURST_NANOS : !stamp.equals(known.stamp))) {
      known = new Measured(stamp, ownWrites, measureOr(file, inChunks));
      inode.measured = known;
      long cost = stamp == null ? COST_FACTOR * (nanos.getAsLong() - begun) : 0;
      paidAt.updateAndGet(at -> Math.max(at, begun) + cost);
    }
    return Math.max(1, known.bytes);
  }

  private long measureOr(FileStatus file, long bound) {
    try {
      return measure.applyAsLong(file);
    } catch (LeaseFsException unreadable) {
      return bound;
    }
  }
}
