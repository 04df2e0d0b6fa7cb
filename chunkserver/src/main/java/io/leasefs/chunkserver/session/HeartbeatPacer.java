package io.leasefs.chunkserver.session;

/**
 * Numbers heartbeats and decides when the next may be sent. Urgent heartbeats are limited to a
 * small window of unanswered ones, so a slow master receives only one per interval.
 */
final class HeartbeatPacer {
  /** The minimum gap between heartbeats, which batches updates that arrive together. */
  private static final long URGENT_GAP_NANOS = 2_000_000;

  static final int WINDOW = 3;

  private long sequence;
  private long answered;
  private long lastSentAt;
  private long waitingSince;

  /** Called for each new connection. Stops waiting for the heartbeats sent on earlier ones. */
  void connected() {
    answered = sequence;
  }

  /** Returns the sequence number of a heartbeat that is sent now. */
  long send(long now) {
    if (!isWaiting()) {
      waitingSince = now;
    }
    lastSentAt = now;
    return ++sequence;
  }

  /**
   * Records an answer. If no heartbeat is outstanding any more, returns how long the server has
   * waited, and otherwise {@code Long.MAX_VALUE}.
   */
  long answered(long answeredSequence, long now) {
    long waited = isWaiting() && answeredSequence >= sequence ? now - waitingSince : Long.MAX_VALUE;
    answered = Math.max(answered, answeredSequence);
    waitingSince = now;
    return waited;
  }

  long nextSendAt(boolean urgent, long intervalNanos) {
    return lastSentAt + (urgent && sequence - answered < WINDOW ? URGENT_GAP_NANOS : intervalNanos);
  }

  /** When an unanswered heartbeat times out, if the master stays silent until then. */
  long timeoutAt(long timeoutNanos) {
    return isWaiting() ? waitingSince + timeoutNanos : Long.MAX_VALUE;
  }

  private boolean isWaiting() {
    return answered < sequence;
  }
}
