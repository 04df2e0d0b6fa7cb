package io.leasefs.client.delegation;

import io.leasefs.client.meta.LentNames;

/**
 * Lends the names in one delegation to a cache that cannot be invalidated, such as the kernel's. A
 * loan is a short lease: the delegation is not returned before it has run out. Reads no clock.
 */
final class NameLoans {
  static final long LOAN_NANOS = LentNames.LOAN_NANOS;
  static final long MARGIN_NANOS = LentNames.MARGIN_NANOS;

  private static final long HELD_NANOS = LOAN_NANOS + MARGIN_NANOS;

  private final long grantedNanos;
  private long endNanos;

  NameLoans(long grantedNanos) {
    this.grantedNanos = grantedNanos;
    this.endNanos = grantedNanos;
  }

  /**
   * Returns the duration of a new loan, or 0. A young delegation lends nothing, so clients that
   * take turns do not wait for loans.
   *
   * @param leaseNanos for how long the delegation may be used
   */
  long lend(long now, long leaseNanos) {
    if (now - grantedNanos < HELD_NANOS || leaseNanos < HELD_NANOS) {
      return 0;
    }
    endNanos = now + HELD_NANOS;
    return LOAN_NANOS;
  }

  /** How long the delegation must still be kept. */
  long remainingNanos(long now) {
    return Math.max(0, endNanos - now);
  }
}
