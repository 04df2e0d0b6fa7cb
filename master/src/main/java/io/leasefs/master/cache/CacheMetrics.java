package io.leasefs.master.cache;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Exposes {@link CacheStats}. The counters start again in each term. */
public final class CacheMetrics {
  private CacheMetrics() {}

  public static void register(MeterRegistry registry, Supplier<CacheStats> stats) {
    gauge(registry, stats, "sessions", "Clients with a cache session", CacheStats::sessions);
    gauge(registry, stats, "leases", "Cache leases held", CacheStats::leases);
    gauge(
        registry,
        stats,
        "waiting.changes",
        "Changes waiting for a holder",
        CacheStats::waitingChanges);
    counter(registry, stats, "revocations", "Cache leases revoked", CacheStats::revocations);
    counter(
        registry, stats, "delayed.changes", "Changes that had to wait", CacheStats::delayedChanges);
    counter(
        registry,
        stats,
        "expired.sessions",
        "Cache sessions that expired",
        CacheStats::expiredSessions);
    gauge(
        registry,
        stats,
        "delegations",
        "Directories that are delegated",
        all -> all.delegations().held());
    counter(
        registry,
        stats,
        "delegation.grants",
        "Delegations granted",
        all -> all.delegations().grants());
    counter(
        registry,
        stats,
        "delegation.recalls",
        "Delegations recalled",
        all -> all.delegations().recalls());
    counter(
        registry,
        stats,
        "delegation.expired.sessions",
        "Holders of delegations that were fenced",
        all -> all.delegations().expiredSessions());
  }

  private static void gauge(
      MeterRegistry registry,
      Supplier<CacheStats> stats,
      String name,
      String help,
      ToDoubleFunction<CacheStats> value) {
    Gauge.builder("leasefs.cache." + name, () -> value.applyAsDouble(stats.get()))
        .description(help)
        .register(registry);
  }

  private static void counter(
      MeterRegistry registry,
      Supplier<CacheStats> stats,
      String name,
      String help,
      ToDoubleFunction<CacheStats> value) {
    FunctionCounter.builder("leasefs.cache." + name, stats, _ -> value.applyAsDouble(stats.get()))
        .description(help)
        .register(registry);
  }
}
