package io.leasefs.master.leader;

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
public final class HeapLimit {
  private static final Logger logger = LoggerFactory.getLogger(HeapLimit.class);

  /** The rest is for requests, reports, checkpoints and the collector itself. */
  private static final double FULL = 0.8;

  /** Lower than {@link #FULL}, so that the limit does not come and go with every collection. */
  private static final double FREE = 0.7;

  private long limit = Long.MAX_VALUE;
  private final DoubleSupplier liveFraction;
  private final LongSupplier objects;

  HeapLimit(DoubleSupplier liveFraction, LongSupplier objects) {
    this.liveFraction = liveFraction;
    this.objects = objects;
  }

  /**
   * A limit for the heap of this JVM.
   *
   * @param objects the number of files, directories, chunks and trash entries in memory
   */
  public static HeapLimit ofThisJvm(LongSupplier objects) {
    return new HeapLimit(new LiveHeap().recentFraction(), objects);
  }

  public boolean isReached() {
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
