package io.leasefs.tools.demo;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.tools.evidence.Evidence;
import java.util.Locale;

/**
 * The limits that a demo must meet. They depend only on its kind and the lease TTL, never on what a
 * run reports.
 *
 * @param gapNanos the longest time without an acknowledgement in the chunk
 * @param appendGapNanos the same for appends that may continue in a new chunk. They do not wait for
 *     the lease (protocol section 9), and get one extra second for busy machines
 * @param newPrimary whether the chunk must get a new primary
 */
record Bounds(long gapNanos, long appendGapNanos, boolean newPrimary) {
  private static final long SECOND = 1_000_000_000;

  static Bounds of(Demo.Kind kind, LeaseTerms terms) {
    long lease = terms.grantorValidityNanos() + 2 * terms.heartbeatNanos();
    long killed = 3 * SECOND / 10 + SECOND;
    long silent = Math.max(2 * terms.heartbeatNanos(), SECOND) + SECOND / 2 + SECOND;
    return switch (kind) {
      case FAILOVER -> new Bounds(lease, Math.min(lease, killed), true);
      case PAUSE, PARTITION_MASTER -> new Bounds(lease, Math.min(lease, silent), true);
      case PARTITION_PEERS -> new Bounds(lease, Math.min(lease, silent), false);
      case DRAIN -> new Bounds(SECOND / 5, SECOND / 5, true);
      case SECONDARY_KILLED -> new Bounds(SECOND / 5, SECOND / 5, false);
      case SECONDARY_FROZEN -> new Bounds(2 * SECOND, 2 * SECOND, false);
    };
  }

  /**
   * Returns the limits for saved facts.
   *
   * @throws IllegalArgumentException if the demo's name or TTL is invalid
   */
  static Bounds of(Evidence.Facts facts) {
    return of(
        Demo.Kind.valueOf(facts.demo().toUpperCase(Locale.ROOT)),
        LeaseTerms.ofTtl(facts.ttlNanos()));
  }
}
