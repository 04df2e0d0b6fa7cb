package io.leasefs.master.leader;

import io.leasefs.common.lease.LeaseTerms;

/**
 * A leader's right to answer from its own state without asking the other masters.
 *
 * <p>A barrier proves that no successor had been elected when it began, and every successor waits
 * for {@link #successorWaitNanos} before it serves.
 *
 * @param term the term that the barrier confirmed
 * @param askedAtNanos when the barrier was requested
 * @param askedAtWallMillis the same by the wall clock, which also runs while the machine is
 *     suspended
 */
public record LeaderLease(long term, long askedAtNanos, long askedAtWallMillis) {
  /** Not a setting, because all masters must agree on it. */
  public static final long TTL_NANOS = 30_000_000;

  public static final LeaderLease NONE = new LeaderLease(-1, 0, 0);

  public boolean isValid(long currentTerm, long now, long wallMillis) {
    return term == currentTerm
        && now - askedAtNanos < TTL_NANOS
        && Math.abs(wallMillis - askedAtWallMillis) <= TTL_NANOS / 1_000_000;
  }

  public boolean needsRenewal(long now) {
    return now - askedAtNanos >= TTL_NANOS / 2;
  }

  /** How long after an election a predecessor's lease can still be valid. */
  public static long successorWaitNanos(LeaseTerms terms) {
    return terms.grantorValidityNanos(TTL_NANOS);
  }
}
