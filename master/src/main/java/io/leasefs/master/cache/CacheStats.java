package io.leasefs.master.cache;

/**
 * The cache leases of the current term. The long values count from its start.
 *
 * @param waitingChanges requests that wait for a holder
 */
public record CacheStats(
    int sessions,
    int leases,
    int waitingChanges,
    long revocations,
    long delayedChanges,
    long expiredSessions,
    Delegations delegations) {
  static final CacheStats NONE = new CacheStats(0, 0, 0, 0, 0, 0, new Delegations(0, 0, 0, 0));

  /** Recalls are also counted as revocations, and these sessions as expired cache sessions. */
  public record Delegations(int held, long grants, long recalls, long expiredSessions) {}
}
