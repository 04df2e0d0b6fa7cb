package io.leasefs.common.model;

import static com.google.common.base.Preconditions.checkArgument;

/** Exponential back-off: each pause is twice as long as the one before it, up to a limit. */
public record Backoff(long firstNanos, long maxNanos) {
  public Backoff {
    checkArgument(firstNanos > 0 && maxNanos >= 0, "first %s, max %s", firstNanos, maxNanos);
  }

  /** Returns the pause that follows this many earlier ones. */
  public long pauseNanos(int earlierPauses) {
    checkArgument(earlierPauses >= 0, "%s earlier pauses", earlierPauses);
    boolean overflows = earlierPauses >= Long.numberOfLeadingZeros(firstNanos);
    return overflows ? maxNanos : Math.min(maxNanos, firstNanos << earlierPauses);
  }
}
