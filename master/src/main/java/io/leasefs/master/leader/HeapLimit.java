package io.leasefs.master.leader;

import io.leasefs.master.term.Heap;
import io.leasefs.server.metrics.LiveHeap;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the namespace from growing once the heap is nearly full.
 *
 * <p>The number of objects at that moment becomes the limit until memory is free again. Deleting
 * files therefore makes room at once, although tables do not shrink and the next garbage collection
 * may be far off. Control loop only.
 */
public final class HeapLimit implements Heap {
  private static final Logger logger = LoggerFactory.getLogger(HeapLimit.class);

  /** The rest is for requests, reports, checkpoints and the collector itself. */
  private static final double FULL = 0.8;

  /** Lower than {@link #FULL}, so that the limit does not come and go with every collection. */
  private static final double FREE = 0.7;

  /** Between these fractions, the room for expendable trash entries shrinks to nothing. */
  private static final double ROOMY = 0.5;

  private static final double CROWDED = 0.75;

  /** An entry takes about 1 KiB with its file, so together they get a quarter of the heap. */
  private static final int HEAP_BYTES_PER_EXPENDABLE = 4 << 10;

  private long limit = Long.MAX_VALUE;
  private final DoubleSupplier liveFraction;
  private final LongSupplier objects;
  private final long heapBytes;

  HeapLimit(DoubleSupplier liveFraction, LongSupplier objects, long heapBytes) {
    this.heapBytes = heapBytes;
    this.liveFraction = liveFraction;
    this.objects = objects;
  }

  /**
   * A limit for the heap of this JVM.
   *
   * @param objects the number of files, directories, chunks and trash entries in memory
   */
  public static HeapLimit ofThisJvm(LongSupplier objects) {
    return new HeapLimit(
        new LiveHeap().recentFraction(), objects, Runtime.getRuntime().maxMemory());
  }

  @Override
  public long maxExpendable() {
    double share = Math.clamp((CROWDED - liveFraction.getAsDouble()) / (CROWDED - ROOMY), 0, 1);
    return isNearlyFull() ? 0 : (long) (share * heapBytes / HEAP_BYTES_PER_EXPENDABLE);
  }

  @Override
  public boolean isNearlyFull() {
    double live = liveFraction.getAsDouble();
    if (live < FREE) {
      limit = Long.MAX_VALUE;
    } else if (live >= FULL && limit == Long.MAX_VALUE) {
      limit = objects.getAsLong();
      logger.warn(
          "the heap is nearly full, refusing new files usedPercent={} objects={}",
          Math.round(100 * live),
          limit);
    }
    return limit != Long.MAX_VALUE && objects.getAsLong() >= limit;
  }
}
