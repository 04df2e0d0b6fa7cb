package io.leasefs.master.term;

import io.leasefs.common.lease.LeaseTerms;
import java.time.Duration;

/**
 * How long repair waits for a chunkserver to return, and for a copy.
 *
 * @param crashNanos counts from the end of its session
 * @param stopNanos counts from its clean stop; the other delay applies as well
 * @param copyNanos a copy is given up after this long without progress
 */
public record RepairDelays(long crashNanos, long stopNanos, long copyNanos) {
  public static final Duration DEFAULT_STOP = Duration.ofMinutes(10);
  private static final int DEFAULT_CRASH_TTLS = 3;
  private static final Duration DEFAULT_COPY = Duration.ofMinutes(10);

  public RepairDelays(long crashNanos, long stopNanos) {
    this(crashNanos, stopNanos, DEFAULT_COPY.toNanos());
  }

  public static RepairDelays defaults(LeaseTerms terms) {
    return new RepairDelays(DEFAULT_CRASH_TTLS * terms.ttlNanos(), DEFAULT_STOP.toNanos());
  }
}
