package io.leasefs.master.activity;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.Supplier;

/** Exposes what clients report of their disk caches. The counters start again in each term. */
public final class DiskCacheMetrics {
  private static final String PREFIX = "leasefs.client.disk.cache.";

  private DiskCacheMetrics() {}

  public static void register(MeterRegistry registry, Supplier<ActivityTable> table) {
    FunctionCounter.builder(PREFIX + "hit.bytes", table, _ -> table.get().cacheHitBytes.sum())
        .description("Bytes that mounts have read from their disk caches")
        .register(registry);
    FunctionCounter.builder(PREFIX + "miss.bytes", table, _ -> table.get().cacheMissBytes.sum())
        .description("Bytes that those caches lacked")
        .register(registry);
    Gauge.builder(PREFIX + "used.bytes", () -> table.get().cacheUsedBytes())
        .description("Space that the disk caches of active mounts take")
        .register(registry);
  }
}
