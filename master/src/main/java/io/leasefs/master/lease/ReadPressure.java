package io.leasefs.master.lease;

/**
 * Decides when the readers of a delegation lose more by it than its holder gains, because they can
 * cache nothing there. Reads no clock.
 */
final class ReadPressure {
  private static final int MAX_FLUSHES = 100;
  private static final long IDLE_NANOS = 1_000_000_000L;
  private static final long WINDOW_NANOS = 10_000_000_000L;

  private long startNanos;
  private int flushes;

  /** The holder has changed something. */
  void changed() {
    flushes = 0;
  }

  /** Counts a flush. Returns whether there have been many lately, and no change for a while. */
  boolean isExcessiveAfterFlush(long now) {
    if (flushes == 0 || now - startNanos > WINDOW_NANOS) {
      startNanos = now;
      flushes = 0;
    }
    return ++flushes > MAX_FLUSHES && now - startNanos >= IDLE_NANOS;
  }
}
