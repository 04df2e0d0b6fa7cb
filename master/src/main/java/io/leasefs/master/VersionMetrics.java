package io.leasefs.master;

import io.leasefs.common.model.RetentionMode;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.ToIntFunction;

/** Exports the amounts of old, expendable and locked versions in this master's state. */
final class VersionMetrics {
  private VersionMetrics() {}

  static void register(MeterRegistry registry, ReplicatedState state) {
    Gauge.builder("leasefs.master.versions.old", state, own -> own.read(StateView::oldVersionCount))
        .description("old versions and delete markers in versioned buckets")
        .register(registry);
    Gauge.builder(
            "leasefs.master.trash.expendable.bytes",
            state,
            own -> own.read(view -> view.evictions().expendableBytes()))
        .description("length of the files in the trash that are evicted if writes need the space")
        .register(registry);
    locked(registry, state, "governance", all -> all.retainedCount(RetentionMode.GOVERNANCE));
    locked(registry, state, "compliance", all -> all.retainedCount(RetentionMode.COMPLIANCE));
    locked(registry, state, "legal_hold", ObjectLocks::heldCount);
  }

  private static void locked(
      MeterRegistry registry,
      ReplicatedState state,
      String kind,
      ToIntFunction<ObjectLocks> count) {
    Gauge.builder(
            "leasefs.master.versions.locked",
            state,
            own -> own.read(view -> count.applyAsInt(view.objectLocks())))
        .tag("kind", kind)
        .description("versions that a retention or a legal hold protects")
        .register(registry);
  }
}
