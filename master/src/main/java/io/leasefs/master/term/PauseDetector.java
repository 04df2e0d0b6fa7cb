package io.leasefs.master.term;

import io.leasefs.common.lease.LeaseTerms;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects pauses of the master itself (SIGSTOP, garbage collection, swapping). Silence during a
 * pause says nothing about other processes, so they get a grace period to be heard again. Delaying
 * an expiry on the granting side is always safe.
 *
 * <p>A master that runs, but so slowly that heartbeats wait in its queue, counts as paused too.
 *
 * <p>Pauses that follow each other closely add up, because the master may have heard nobody between
 * them. They must not add up for ever, or a master that keeps pausing would notice a failure later
 * and later. So they are collected in groups. A new group begins once the master has run for as
 * long as a grace period, and only the last two groups count.
 *
 * <p>Until the grace period ends, the length of the pauses and of one grace period is subtracted
 * from the silence of each holder. A closed heartbeat stream is then no sign of a crash, because a
 * working server closes a stream on which it gets no answer, and opens another.
 */
public final class PauseDetector {
  private static final Logger logger = LoggerFactory.getLogger(PauseDetector.class);

  private final LeaseTerms terms;
  private long lastRunNanos;
  private long graceEndNanos;
  private long pausedNanos;

  /** A pause that begins before this time counts as part of the previous one. */
  private long samePauseUntilNanos;

  /** For how long the master has paused, and has run, since the last group of pauses began. */
  private long groupPausedNanos;

  private long groupRanNanos;

  public PauseDetector(LeaseTerms terms, long now) {
    this.terms = terms;
    this.lastRunNanos = now;
    this.graceEndNanos = now;
    this.samePauseUntilNanos = now;
  }

  /**
   * Called before every task; a leader runs at least two per heartbeat interval.
   *
   * @param lagNanos how long the periodic tick has been overdue. It shares a queue with heartbeats.
   */
  public void running(long now, long lagNanos) {
    long gap = now - lastRunNanos;
    if (gap > terms.heartbeatNanos()) {
      logger.warn("the master was paused millis={}", gap / 1_000_000);
      paused(now, gap);
    } else {
      groupRanNanos += gap;
      if (lagNanos > terms.heartbeatNanos()) {
        slow(now, lagNanos);
      }
    }
    lastRunNanos = now;
  }

  private void paused(long now, long nanos) {
    boolean followsClosely = lastRunNanos < samePauseUntilNanos;
    if (!followsClosely || groupRanNanos >= terms.evidenceNanos()) {
      pausedNanos = followsClosely ? groupPausedNanos : 0;
      groupPausedNanos = 0;
      groupRanNanos = 0;
    }
    pausedNanos += nanos;
    groupPausedNanos += nanos;
    graceEndNanos = now + terms.evidenceNanos();
    samePauseUntilNanos = graceEndNanos;
  }

  private void slow(long now, long lagNanos) {
    if (now >= graceEndNanos) {
      logger.warn("the master is slow to handle heartbeats millis={}", lagNanos / 1_000_000);
      pausedNanos = 0;
    }
    pausedNanos = Math.max(pausedNanos, lagNanos);
    graceEndNanos = now + terms.evidenceNanos();
  }

  /** How much of anyone's silence is explained by recent pauses; zero after the grace period. */
  public long excusedNanos(long now) {
    return now < graceEndNanos ? pausedNanos + terms.evidenceNanos() : 0;
  }
}
