package io.leasefs.server.metrics;

import com.google.common.base.Suppliers;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.List;
import java.util.function.DoubleSupplier;

/** Measures how much of this JVM's heap survives garbage collection. */
public final class LiveHeap {
  private static final Duration MAX_AGE = Duration.ofMillis(10);

  // Of the heap's pools, those for short-lived objects support no usage threshold.
  private final List<MemoryPoolMXBean> pools =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
          .toList();

  /** Between 0 and 1. */
  public double fraction() {
    return pools.stream().mapToDouble(LiveHeap::liveFraction).max().orElse(0);
  }

  /**
   * Like {@link #fraction}, but up to 10 ms old. It suits a check of every request, because a
   * measurement calls into the JVM twice and changes only with a collection.
   */
  public DoubleSupplier recentFraction() {
    return Suppliers.memoizeWithExpiration(this::fraction, MAX_AGE)::get;
  }

  /** What survived the pool's last collection, or its current use if that is less. */
  private static double liveFraction(MemoryPoolMXBean pool) {
    MemoryUsage collected = pool.getCollectionUsage();
    MemoryUsage current = pool.getUsage();
    return collected == null || current.getMax() <= 0
        ? 0
        : (double) Math.min(collected.getUsed(), current.getUsed()) / current.getMax();
  }
}
