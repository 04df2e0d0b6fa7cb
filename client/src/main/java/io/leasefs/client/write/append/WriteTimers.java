package io.leasefs.client.write.append;

import io.leasefs.client.retry.ProgressDeadline;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.model.Backoff;

/**
 * The deadlines of one file's writes: retry back-off, the check of a late answer, and the overall
 * timeout.
 */
final class WriteTimers<T> {
  private static final Backoff PAUSES = new Backoff(2_000_000L, 500_000_000L);

  private final WriteLimits limits;
  private final WriteWindow<T> window;

  int failures;
  long resumeAt;
  boolean resumePending;
  long heardAt;
  final ProgressDeadline deadline;

  WriteTimers(WriteLimits limits, WriteWindow<T> window, long now) {
    this.limits = limits;
    this.window = window;
    this.heardAt = now;
    this.deadline = new ProgressDeadline(limits.timeoutNanos(), now);
  }

  /** Suspends sending, with exponential back-off. */
  void pause(long now) {
    if (!resumePending) {
      resumeAt = now + PAUSES.pauseNanos(failures);
      failures++;
      resumePending = true;
    }
  }

  boolean isAnswerLate(long now) {
    return now >= heardAt + limits.silentNanos();
  }

  long wakeAt() {
    long at = WriteCore.NEVER;
    PendingWrite<T> first = window.firstWaiting();
    if (first != null) {
      at = Math.max(first.submittedAt + limits.timeoutNanos(), deadline.expiresAt());
    }
    if (window.firstOutstanding() != null) {
      at = Math.min(at, heardAt + limits.silentNanos());
    }
    if (resumePending) {
      at = Math.min(at, resumeAt);
    }
    return at;
  }
}
