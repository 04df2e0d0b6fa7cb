package io.leasefs.master.reconfig;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.TermContext;
import java.util.function.Consumer;

/** Finds the leases whose holder has been silent for so long that they are about to expire. */
final class SilentHolders {
  /** Failover starts this long before a silent holder's lease ends, to be ready when it does. */
  private static final long LEAD_NANOS = 500_000_000;

  private static final long RECHECK_NANOS = 100_000_000;

  /** When to look at each holder again. Its heartbeats do not move this time. */
  private final Deadlines<SessionId> checks = new Deadlines<>();

  private final Backlog<LeaseTable.Lease> expiring;
  private final Clock clock;
  private final PauseDetector pauses;
  private final LeaseTable leaseTable;
  private final Consumer<LeaseTable.Lease> failOver;

  /** Calls {@code failOver} repeatedly, until the lease is revoked or renewed. */
  SilentHolders(
      TermContext context,
      PauseDetector pauses,
      LeaseTable leaseTable,
      Consumer<LeaseTable.Lease> failOver) {
    this.clock = context.clock();
    this.pauses = pauses;
    this.leaseTable = leaseTable;
    this.failOver = failOver;
    this.expiring = new Backlog<>(clock, context.tasks()::urgent, this::failOverIfSilent);
  }

  /** Watches the session until it ends. */
  void watch(SessionId holder) {
    if (leaseTable.knows(holder)) {
      checks.setIfEarlier(holder, failoverNanos(holder));
    }
  }

  /** Returns the next deadline. */
  long tick(long now) {
    long excused = pauses.excusedNanos(now);
    while (checks.hasDue(now - excused)) {
      SessionId holder = checks.removeFirst();
      if (isSilent(holder, now)) {
        checks.set(holder, now - excused + RECHECK_NANOS);
        expiring.addAll(leaseTable.leasesOf(holder));
      } else {
        watch(holder);
      }
    }
    return checks.isEmpty() ? Long.MAX_VALUE : checks.next() + excused;
  }

  private void failOverIfSilent(LeaseTable.Lease lease) {
    if (isSilent(lease.session(), clock.nanos())) {
      failOver.accept(lease);
    }
  }

  private boolean isSilent(SessionId holder, long now) {
    return leaseTable.knows(holder) && now - pauses.excusedNanos(now) >= failoverNanos(holder);
  }

  private long failoverNanos(SessionId holder) {
    return leaseTable.endOf(holder) - LEAD_NANOS;
  }
}
