package io.leasefs.master.restore;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the chunkservers have had time to register and report after a restore. The wait has
 * a minimum, because the log does not know the servers that were added after the backup.
 *
 * <p>The wait counts from the first registration. If all logged servers have returned, it lasts two
 * heartbeat intervals, and at least 1 s. Otherwise it lasts T_G.
 */
final class ReportWait {
  private final ControlSettings settings;
  private final ServerView servers;
  private @Nullable Long firstSessionNanos;
  private boolean over;

  ReportWait(ControlSettings settings, StateReads metadata, ServerView servers) {
    this.settings = settings;
    this.servers = servers;
    // Raising the generation ends all sessions, so servers that have one came back before this
    // term.
    this.over =
        metadata.read(view ->
            !view.restores().hasResumed()
                || (!view.servers().isEmpty()
                    && view.servers().stream().allMatch(one -> one.session().isPresent())));
  }

  /** Returns true when the wait has just ended. */
  boolean tick(long now) {
    if (over || !servers.any(ServerStatus::isAlive)) {
      return false;
    }
    if (firstSessionNanos == null) {
      firstSessionNanos = now;
    }
    LeaseTerms terms = settings.terms();
    boolean allBack = !servers.any(status -> !status.isAlive());
    over =
        now - firstSessionNanos >= (allBack ? terms.evidenceNanos() : terms.grantorValidityNanos());
    return over;
  }

  /** Whether the wait is over and every live server has sent a full report. */
  boolean areComplete() {
    return over && !servers.any(ServerStatus::owesFullReport);
  }
}
