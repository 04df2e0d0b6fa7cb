package io.leasefs.common.edge;

/**
 * The clocks of one process. Thread-safe; never blocks or allocates.
 *
 * <p>Leases are computed from {@link #nanos} only. No safety rule reads the wall clock (invariant
 * I20).
 */
public interface Clock {
  /**
   * Elapsed nanoseconds since an arbitrary origin; never decreases. A lease holder's clock returns
   * the larger of the elapsed CLOCK_MONOTONIC and CLOCK_BOOTTIME, and a grantor's the smaller
   * (protocol, section 1).
   */
  long nanos();

  /** A holder's clock, for a grantor that also holds a lease. It may have another origin. */
  default long holderNanos() {
    return nanos();
  }

  /** Milliseconds since 1970, for display, file times and retention periods only. */
  long wallMillis();
}
