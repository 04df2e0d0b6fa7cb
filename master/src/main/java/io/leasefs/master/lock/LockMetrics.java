package io.leasefs.master.lock;

import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.LockTable;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.ToDoubleFunction;

/** Exports the lock counts of the replicated state, so followers report them too. */
public final class LockMetrics {
  private LockMetrics() {}

  public static void register(MeterRegistry registry, ReplicatedState state) {
    Gauge.builder("leasefs.master.locks.held", state, reading(LockTable::heldCount))
        .description("Locks that have a holder")
        .register(registry);
    Gauge.builder("leasefs.master.locks.waiters", state, reading(LockTable::waiterCount))
        .description("Requests queued for a lock")
        .register(registry);
    Gauge.builder("leasefs.master.locks.sessions", state, reading(LockTable::sessionCount))
        .description("Open lock sessions")
        .register(registry);
    Gauge.builder("leasefs.master.locks.ranges", state, reading(locks -> locks.ranges().count()))
        .description("Locked ranges")
        .register(registry);
    FunctionCounter.builder("leasefs.master.locks.grants", state, reading(LockTable::grantCount))
        .description("Lock grants since the cluster was created")
        .register(registry);
  }

  private static ToDoubleFunction<ReplicatedState> reading(ToDoubleFunction<LockTable> count) {
    return state -> state.<Double>read(view -> count.applyAsDouble(view.locks()));
  }
}
