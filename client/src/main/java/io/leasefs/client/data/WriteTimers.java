package io.leasefs.client.data;

/**
 * The deadlines of one file's writes: retry back-off, silence of the server, and the overall
 * timeout.
 */
final class WriteTimers<T> {
  private static final long FIRST_PAUSE_NANOS = 2_000_000L;
  private static final long MAX_PAUSE_NANOS = 500_000_000L;

  private final WriteLimits limits;
  private final WriteWindow<T> window;

  int failures;
  long resumeAt;
  boolean resumePending;
  long heardAt;
  int silences;
  long progressAt;

  WriteTimers(WriteLimits limits, WriteWindow<T> window) {
    this.limits = limits;
    this.window = window;
  }

  /** Suspends sending, with exponential back-off. */
  void pause(long now) {
    if (!resumePending) {
      failures++;
      resumeAt = now + Math.min(MAX_PAUSE_NANOS, FIRST_PAUSE_NANOS << Math.min(20, failures - 1));
      resumePending = true;
    }
  }

  boolean silentNow(long now) {
    return now >= heardAt + silenceLimit();
  }

  private long silenceLimit() {
    return limits.silentNanos() << Math.min(silences, 2);
  }

  long wakeAt() {
    long at = WriteCore.NEVER;
    PendingWrite<T> first = window.firstWaiting();
    if (first != null) {
      at = Math.max(first.submittedAt, progressAt) + limits.timeoutNanos();
    }
    if (window.firstOutstanding() != null) {
      at = Math.min(at, heardAt + silenceLimit());
    }
    if (resumePending) {
      at = Math.min(at, resumeAt);
    }
    return at;
  }
}
