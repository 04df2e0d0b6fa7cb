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

  /** Expendable trash entries may fill the heap up to this fraction. */
  private static final double CROWDED = 0.65;

  /** They never get more than this fraction of it. */
  private static final double EXPENDABLE_SHARE = 0.25;

  /** About what one of them takes, with its file. */
  private static final int EXPENDABLE_BYTES = 1 << 10;

  /** The last measurement that {@link #maxExpendable} has seen, and the count that it allows. */
  private double measured = -1;

  private long expendableLimit;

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

  /** Evictions show only in a later measurement, so each measurement sets the limit once. */
  @Override
  public long maxExpendable(long present) {
    double live = liveFraction.getAsDouble();
    if (live != measured) {
      measured = live;
      long fitting = present + entriesIn(CROWDED - live);
      expendableLimit = Math.clamp(fitting, 0, entriesIn(EXPENDABLE_SHARE));
    }
    return isNearlyFull() ? 0 : expendableLimit;
  }

  private long entriesIn(double fraction) {
    return Math.round(fraction * heapBytes / EXPENDABLE_BYTES);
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
