package io.leasefs.master.cache;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Exposes {@link CacheStats}. The counters start again in each term. */
public final class CacheMetrics {
  private final MeterRegistry registry;
  private final Supplier<CacheStats> stats;

  private CacheMetrics(MeterRegistry registry, Supplier<CacheStats> stats) {
    this.registry = registry;
    this.stats = stats;
  }

  public static void register(MeterRegistry registry, Supplier<CacheStats> stats) {
    new CacheMetrics(registry, stats).registerAll();
  }

  private void registerAll() {
    gauge("sessions", "Clients with a cache session", CacheStats::sessions);
    gauge("leases", "Cache leases held", CacheStats::leases);
    gauge("waiting.changes", "Changes waiting for a holder", CacheStats::waitingChanges);
    counter("revocations", "Cache leases revoked", CacheStats::revocations);
    counter("delayed.changes", "Changes that had to wait", CacheStats::delayedChanges);
    counter("expired.sessions", "Cache sessions that expired", CacheStats::expiredSessions);
    gauge("delegations", "Directories that are delegated", all -> all.delegations().held());
    counter("delegation.grants", "Delegations granted", all -> all.delegations().grants());
    counter("delegation.recalls", "Delegations recalled", all -> all.delegations().recalls());
    counter(
        "delegation.expired.sessions",
        "Holders of delegations that were fenced",
        all -> all.delegations().expiredSessions());
  }

  private void gauge(String name, String help, ToDoubleFunction<CacheStats> value) {
    Gauge.builder("leasefs.cache." + name, () -> value.applyAsDouble(stats.get()))
        .description(help)
        .register(registry);
  }

  private void counter(String name, String help, ToDoubleFunction<CacheStats> value) {
    FunctionCounter.builder("leasefs.cache." + name, stats, _ -> value.applyAsDouble(stats.get()))
        .description(help)
        .register(registry);
  }
}
