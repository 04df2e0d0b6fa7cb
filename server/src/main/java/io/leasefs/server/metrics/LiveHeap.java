package io.leasefs.server.metrics;

import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/** Measures how much of this JVM's heap survives garbage collection. */
public final class LiveHeap {
  private static final String G1_INTERVAL = "G1PeriodicGCInterval";
  private static final Duration G1_STEP = Duration.ofMillis(20);

  /**
   * G1 pauses twice while it marks, and frees what it has found before it marks again. These pauses
   * cover a marking that had begun already, a whole new one, and the start of the next.
   */
  private static final int G1_MARKING_PAUSES = 5;

  /** After a collection that stops the process, it runs at least this many times as long. */
  private static final int REST_FACTOR = 4;

  // Of the heap's pools, those for short-lived objects support no usage threshold.
  private final MemoryPoolMXBean old =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
          .toList()
          .getLast();

  private volatile long restsUntilNanos = System.nanoTime();

  /** Between 0 and 1. It includes the garbage that the old generation's last collection left. */
  public double fraction() {
    MemoryUsage collected = old.getCollectionUsage();
    return collected == null
        ? 0
        : (double) Math.min(collected.getUsed(), oldBytes()) / capacityBytes();
  }

  /** The most that long-lived objects can take. */
  public long capacityBytes() {
    long max = old.getUsage().getMax();
    return max > 0 ? max : Runtime.getRuntime().maxMemory();
  }

  /** What the old generation holds now, garbage included. */
  public long oldBytes() {
    return old.getUsage().getUsed();
  }

  /** What the whole heap holds now, garbage included. */
  public long usedBytes() {
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /**
   * Has the old generation collected, and returns what it holds afterwards. G1 does that
   * concurrently, because a full collection of a large heap would pause a leader for so long that
   * another is elected. Call it again only after the result is complete.
   */
  public CompletableFuture<Long> collect() {
    Executor ownThread = Thread.ofPlatform().daemon().name("heap-measurement")::start;
    return CompletableFuture.supplyAsync(this::collectNow, ownThread);
  }

  private long collectNow() {
    Map<String, GarbageCollectorMXBean> collectors =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .collect(Collectors.toMap(GarbageCollectorMXBean::getName, one -> one));
    GarbageCollectorMXBean marking = collectors.get("G1 Concurrent GC");
    GarbageCollectorMXBean full = collectors.get("G1 Old Generation");
    if (marking != null && full != null) {
      runG1Cycle(marking, full);
    } else {
      Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(restsUntilNanos - System.nanoTime()));
      long start = System.nanoTime();
      ManagementFactory.getMemoryMXBean().gc();
      long end = System.nanoTime();
      restsUntilNanos = end + REST_FACTOR * (end - start);
    }
    return oldBytes();
  }

  /**
   * A cycle that a program requests only marks. Periodic collections also free the garbage, even if
   * nothing is being allocated.
   */
  private static void runG1Cycle(GarbageCollectorMXBean marking, GarbageCollectorMXBean full) {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    String usual = jvm.getVMOption(G1_INTERVAL).getValue();
    long lastPause = marking.getCollectionCount() + G1_MARKING_PAUSES;
    long fullCollections = full.getCollectionCount();
    jvm.setVMOption(G1_INTERVAL, Long.toString(G1_STEP.toMillis()));
    while (marking.getCollectionCount() < lastPause
        && full.getCollectionCount() == fullCollections) {
      Uninterruptibles.sleepUninterruptibly(G1_STEP);
    }
    jvm.setVMOption(G1_INTERVAL, usual);
  }
}
