package io.leasefs.client.retry;

import io.leasefs.common.peer.FailureDetector;

/**
 * The timeout of an operation, counted from its last progress. Time in the queues of a working
 * cluster does not count. After an attempt has failed, such time is excused only until the next
 * failure, so that an operation whose attempts all fail slowly still ends. Time in which replicas
 * catch up for a new version stays excused, and so does the time in queues of an attempt that a
 * change of the chunk ends. Not thread-safe; has no clock.
 */
public final class ProgressDeadline {
  private enum Wait {
    UNKNOWN,
    QUEUE,
    RECOVERY
  }

  private final long timeoutNanos;
  private long progressAt;
  private long excusedUntil;
  private boolean retrying;
  private Wait lastWait = Wait.UNKNOWN;

  /** The time that the current retry is known to have spent in queues. */
  private long queuedNanos;

  /** The time since the first failure that stays excused after further failures. */
  private long keptNanos;

  public ProgressDeadline(long timeoutNanos, long now) {
    this.timeoutNanos = timeoutNanos;
    progressed(now);
  }

  public void progressed(long now) {
    progressAt = now;
    excusedUntil = now;
    retrying = false;
    lastWait = Wait.UNKNOWN;
    queuedNanos = 0;
    keptNanos = 0;
  }

  /** The current attempt is still waiting, and no server that it needs has failed. */
  public void queued(long now) {
    queuedNanos += excuse(Wait.QUEUE, now);
  }

  /** The replicas are catching up for a new version. */
  public void recovering(long now) {
    keptNanos += excuse(Wait.RECOVERY, now);
  }

  /**
   * The operation has waited this long behind other requests of its client, which the master was
   * answering. Unlike time in the queues of servers, this stays excused if the attempt fails.
   */
  public void queuedInClient(long nanos) {
    long excused = Math.min(nanos, progressAt + FailureDetector.MAX_WAIT_NANOS - excusedUntil);
    excusedUntil += excused;
    keptNanos += retrying ? excused : 0;
  }

  /** Returns the time since the last report, if a retry was already in the same wait then. */
  private long excuse(Wait wait, long now) {
    long before = excusedUntil;
    boolean continues = retrying && lastWait == wait;
    excusedUntil = Math.min(now, progressAt + FailureDetector.MAX_WAIT_NANOS);
    lastWait = wait;
    return continues ? excusedUntil - before : 0;
  }

  /** The chunk was sealed or reconfigured during the attempt. Precedes {@link #attemptFailed}. */
  public void chunkChanged() {
    keptNanos += queuedNanos;
    queuedNanos = 0;
  }

  public void attemptFailed() {
    progressAt = retrying ? progressAt : excusedUntil;
    excusedUntil = progressAt + keptNanos;
    retrying = true;
    lastWait = Wait.UNKNOWN;
    queuedNanos = 0;
  }

  /** When the operation times out, unless there is news before. */
  public long expiresAt() {
    return excusedUntil + timeoutNanos;
  }
}
