package io.leasefs.master.cache;

/**
 * The cache leases of the current term. The last three values count from its start.
 *
 * @param waitingChanges operations that wait for a holder
 */
public record CacheStats(
    int sessions,
    int leases,
    int waitingChanges,
    long revocations,
    long delayedChanges,
    long expiredSessions) {}
