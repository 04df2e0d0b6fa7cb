package io.leasefs.master.term;

/**
 * What a leader spends on caching clients. Applying the log does not enforce these limits, so the
 * masters of a group may have different ones.
 *
 * @param leaseBytes the memory for shared leases, and as much again for delegations
 * @param sessions the most sessions, of shared leases and of delegations together
 * @param sessionsPerIdentity the same for the clients with one name in their certificates
 * @param sliceItems the most leases, sessions or requests in one {@link Slice}
 */
public record CacheLimits(long leaseBytes, int sessions, int sessionsPerIdentity, int sliceItems) {
  /** For a master without a process of its own: the limits of a heap of 2 GiB. */
  public static final CacheLimits DEFAULT = of(2L << 30, 0);

  private static final int HEAP_BYTES_PER_LEASE_BYTE = 8;

  /** Several times what a session takes with its connection and its pending renewal. */
  private static final int HEAP_BYTES_PER_SESSION = 48 << 10;

  private static final int MIN_SESSIONS = 4_096;

  /** The control loop renews each session once a second, however large the heap is. */
  private static final int MAX_SESSIONS = 65_536;

  private static final int MIN_SESSIONS_PER_IDENTITY = 1_024;
  private static final int SESSIONS_LEFT_TO_OTHERS = MIN_SESSIONS - MIN_SESSIONS_PER_IDENTITY;

  /** A session keeps one call open, and its user needs calls for other requests too. */
  private static final int CALLS_PER_SESSION = 4;

  private static final int SLICE_ITEMS = 2_048;

  /** The limits for this heap, and this limit on the open calls of one identity. */
  public static CacheLimits of(long heapBytes, long callsPerIdentity) {
    int sessions = Math.clamp(heapBytes / HEAP_BYTES_PER_SESSION, MIN_SESSIONS, MAX_SESSIONS);
    return new CacheLimits(
        heapBytes / HEAP_BYTES_PER_LEASE_BYTE,
        sessions,
        Math.clamp(
            callsPerIdentity / CALLS_PER_SESSION,
            MIN_SESSIONS_PER_IDENTITY,
            sessions - SESSIONS_LEFT_TO_OTHERS),
        SLICE_ITEMS);
  }

  public CacheLimits withSliceItems(int items) {
    return new CacheLimits(leaseBytes, sessions, sessionsPerIdentity, items);
  }
}
