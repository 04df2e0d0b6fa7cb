package io.leasefs.client.retry;

import io.leasefs.common.peer.FailureDetector;

/**
 * The timeout of an operation, counted from its last progress. Time in the queues of a working
 * cluster does not count. After an attempt has failed, such time is excused only until the next
 * failure, so that an operation whose attempts all fail slowly still ends. Time in which replicas
 * catch up for a new version stays excused. Not thread-safe; has no clock.
 */
public final class ProgressDeadline {
  private final long timeoutNanos;
  private long progressAt;
  private long excusedUntil;
  private boolean retrying;
  private boolean recovering;
  private long recoveryNanos;

  public ProgressDeadline(long timeoutNanos, long now) {
    this.timeoutNanos = timeoutNanos;
    progressed(now);
  }

  public void progressed(long now) {
    progressAt = now;
    excusedUntil = now;
    retrying = false;
    recovering = false;
    recoveryNanos = 0;
  }

  /** The current attempt is still waiting, and no server that it needs has failed. */
  public void queued(long now) {
    excusedUntil = Math.min(now, progressAt + FailureDetector.MAX_WAIT_NANOS);
    recovering = false;
  }

  /** The replicas are catching up for a new version. */
  public void recovering(long now) {
    long before = excusedUntil;
    boolean continues = recovering;
    queued(now);
    recoveryNanos += continues && retrying ? excusedUntil - before : 0;
    recovering = true;
  }

  public void attemptFailed() {
    progressAt = retrying ? progressAt : excusedUntil;
    excusedUntil = progressAt + recoveryNanos;
    retrying = true;
    recovering = false;
  }

  /** When the operation times out, unless there is news before. */
  public long expiresAt() {
    return excusedUntil + timeoutNanos;
  }
}
