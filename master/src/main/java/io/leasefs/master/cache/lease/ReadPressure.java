package io.leasefs.master.cache.lease;

/**
 * Decides when the readers of a delegation lose more by it than its holder gains. They wait for a
 * flush at each lookup, and can cache nothing there. Reads no clock.
 *
 * <p>Either of two counts causes a recall. One is of the flushes since the holder's last change. It
 * must exceed 100 and span at least 1 s, and it restarts every 10 s. The other is of the shared
 * leases that the delegation has prevented. The holder's changes do not reset that count, but a
 * minute without a prevented lease does.
 */
final class ReadPressure {
  private static final int MAX_FLUSHES = 100;
  private static final long IDLE_NANOS = 1_000_000_000L;
  private static final long WINDOW_NANOS = 10_000_000_000L;

  /** More than a mount needs to list one directory, and less than it needs to read ten files. */
  private static final int MAX_REFUSED_LEASES = 32;

  /** The same if readers have caused a recall there before, so that their return costs less. */
  private static final int MAX_REFUSED_LEASES_AGAIN = 8;

  /** A client empties its cache when it has not used it for this long. */
  private static final long FORGET_NANOS = 60_000_000_000L;

  private long startNanos;
  private int flushes;
  private long refusedNanos;
  private int refusedLeases;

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

  /**
   * Counts a shared lease that the delegation has prevented. Returns whether there have been many,
   * whatever the holder has changed elsewhere.
   *
   * @param again whether the directory has lately been recalled for its readers
   */
  boolean isExcessiveAfterRefusedLease(boolean again, long now) {
    if (now - refusedNanos > FORGET_NANOS) {
      refusedLeases = 0;
    }
    refusedNanos = now;
    return ++refusedLeases >= (again ? MAX_REFUSED_LEASES_AGAIN : MAX_REFUSED_LEASES);
  }
}
