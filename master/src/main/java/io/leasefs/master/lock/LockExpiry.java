package io.leasefs.master.lock;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.LockUpdate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Decides when lock sessions expire, by the same {@link LeaseTable} rules as chunk leases.
 *
 * <p>A new leader must assume that a session was renewed just before it took over. To keep repeated
 * elections from extending a dead holder's lock forever, the time that has passed without a renewal
 * is logged at intervals. No I/O and no clock.
 */
final class LockExpiry {
  private static final long MAX_RECORD_INTERVAL_NANOS = 30_000_000_000L;
  private static final int MAX_RECORDS_AT_ONCE = 1_024;

  private static final class Timing {
    final long recordIntervalNanos;

    /** When elapsed time that may still be in the log was last proposed or adopted. */
    OptionalLong recordedAt = OptionalLong.empty();

    Timing(long ttlNanos) {
      recordIntervalNanos = Math.min(MAX_RECORD_INTERVAL_NANOS, ttlNanos / 2);
    }
  }

  private final LeaseTerms terms;
  private final LeaseTable leases;
  private final Map<SessionId, Timing> sessions = new LinkedHashMap<>();

  /** When the elapsed time of each session is to be logged next. */
  private final Deadlines<SessionId> records = new Deadlines<>();

  private long nextDeadline = Long.MAX_VALUE;

  LockExpiry(LeaseTerms terms) {
    this.terms = terms;
    this.leases = new LeaseTable(terms);
  }

  /** Starts timing a session that was just opened, or that an earlier leader left. */
  void add(SessionId id, long ttlNanos, long elapsedNanos, long now) {
    leases.adopt(id, ttlNanos, now - elapsedNanos);
    Timing timing = new Timing(ttlNanos);
    if (elapsedNanos > 0) {
      timing.recordedAt = OptionalLong.of(now);
    }
    sessions.put(id, timing);
    schedule(id, timing);
  }

  boolean knows(SessionId id) {
    return leases.knows(id);
  }

  void remove(SessionId id) {
    leases.ended(id);
    sessions.remove(id);
    records.remove(id);
  }

  /** Returns false if the session is unknown or its end has been proposed. */
  boolean renew(SessionId id, long now) {
    Timing timing = sessions.get(id);
    if (timing == null || !leases.heard(id, now)) {
      return false;
    }
    records.set(id, nextRecord(id, timing));
    return true;
  }

  /** Whether a renewal must reset the elapsed time in the log before it is answered. */
  boolean needsReset(SessionId id) {
    Timing timing = sessions.get(id);
    return timing != null && timing.recordedAt.isPresent();
  }

  /** A reset has been applied. It does not cover elapsed time that was proposed after it. */
  void resetApplied(SessionId id, long proposedAt) {
    Timing timing = sessions.get(id);
    if (timing != null && timing.recordedAt.orElse(proposedAt) <= proposedAt) {
      timing.recordedAt = OptionalLong.empty();
    }
  }

  long remainingNanos(SessionId id, long now) {
    return leases.knows(id) ? Math.max(0, leases.endOf(id) - now) : 0;
  }

  /**
   * Returns the changes to log now. Sessions that end here cannot be renewed any more.
   *
   * @param excusedNanos the silence that a pause of the master itself explains
   */
  List<LockUpdate> due(long now, long excusedNanos) {
    if (now < nextDeadline) {
      return List.of();
    }
    List<LockUpdate> updates = new ArrayList<>();
    for (SessionId id : leases.expire(now - excusedNanos)) {
      remove(id);
      updates.add(new LockUpdate.EndSession(id));
    }
    if (excusedNanos > 0) {
      nextDeadline = now + terms.heartbeatNanos() / 2;
      return Collections.unmodifiableList(updates);
    }
    for (int i = 0; i < MAX_RECORDS_AT_ONCE && records.hasDue(now); i++) {
      SessionId id = records.removeFirst();
      Timing timing = Objects.requireNonNull(sessions.get(id));
      timing.recordedAt = OptionalLong.of(now);
      long elapsed = now - leases.lastContact(id) - terms.readingErrorNanos();
      updates.add(new LockUpdate.Elapsed(id, Math.max(0, elapsed)));
      records.set(id, nextRecord(id, timing));
    }
    nextDeadline = Math.min(records.next(), leases.nextEnd().orElse(Long.MAX_VALUE));
    return Collections.unmodifiableList(updates);
  }

  long nextDeadline() {
    return nextDeadline;
  }

  private void schedule(SessionId id, Timing timing) {
    records.set(id, nextRecord(id, timing));
    nextDeadline = Math.min(nextDeadline, Math.min(leases.endOf(id), nextRecord(id, timing)));
  }

  private long nextRecord(SessionId id, Timing timing) {
    return Math.max(leases.lastContact(id), timing.recordedAt.orElse(Long.MIN_VALUE))
        + timing.recordIntervalNanos;
  }
}
