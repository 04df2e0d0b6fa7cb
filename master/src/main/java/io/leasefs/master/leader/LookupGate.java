package io.leasefs.master.leader;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.term.Leadership;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Establishes that a leader's state is current, by barrier or by {@link LeaderLease}. Thread-safe.
 */
final class LookupGate {
  private final OperationLog log;
  private final Clock clock;
  private final Leadership leadership;
  private final AtomicBoolean renewing = new AtomicBoolean();
  private volatile LeaderLease lease = LeaderLease.NONE;

  LookupGate(OperationLog log, Clock clock, Leadership leadership) {
    this.log = log;
    this.clock = clock;
    this.leadership = leadership;
  }

  /** Waits for a barrier, which also renews the lease. */
  CompletableFuture<?> barrier() {
    long askedAt = clock.nanos();
    long askedAtWall = clock.wallMillis();
    return log.barrier()
        .thenAccept(confirmed -> {
          OperationLog.Role role = leadership.role();
          if (role.term() != confirmed.term() || !role.ready()) {
            throw leadership.notServing();
          }
          lease = new LeaderLease(confirmed.term(), askedAt, askedAtWall);
        });
  }

  /** Whether the lease is valid. A lease that is in use is renewed before it ends. */
  boolean useLease() {
    LeaderLease held = lease;
    long now = clock.nanos();
    if (!held.isValid(leadership.role().term(), now, clock.wallMillis())) {
      return false;
    }
    if (held.needsRenewal(now) && renewing.compareAndSet(false, true)) {
      var _ = barrier().whenComplete((_, _) -> renewing.set(false));
    }
    return true;
  }
}
