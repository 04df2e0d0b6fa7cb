package io.leasefs.chunkserver;

/**
 * Decides which batches of small chunks are reported in an early heartbeat. The replicas of a few
 * new files should be visible at once, but those of a steady stream of files can wait. Thread-safe;
 * reads no clock.
 */
final class EarlyReportPolicy {
  static final int BATCHES = 16;

  /** A pause of this length ends a stream and renews the allowance, at most once in each second. */
  static final long PAUSE_NANOS = 100_000_000;

  private static final long SECOND_NANOS = 1_000_000_000;

  // Guarded by this.
  private long second;
  private long lastNanos;
  private int left = BATCHES;

  synchronized boolean reportsEarly(long now) {
    if (now / SECOND_NANOS != second && now - lastNanos >= PAUSE_NANOS) {
      second = now / SECOND_NANOS;
      left = BATCHES;
    }
    lastNanos = now;
    if (left == 0) {
      return false;
    }
    left--;
    return true;
  }
}
