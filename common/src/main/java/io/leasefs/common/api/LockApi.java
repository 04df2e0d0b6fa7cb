package io.leasefs.common.api;

import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The master's lock protocol. Applications use {@code LeaseFs.locks()} instead.
 *
 * <p>Locks belong to a lock session, and one renewal extends them all. Every request is safe to
 * repeat. Renewing or acquiring in a session that has ended fails with UNKNOWN_SESSION.
 */
public interface LockApi {
  /** Identifies one attempt to hold a lock. Numbers start at 1 and increase within a session. */
  record ClaimId(SessionId session, long number) {}

  /**
   * A request for a lock.
   *
   * @param value shown to observers while the lock is held
   * @param queue whether to join the queue if the lock is held
   */
  record LockRequest(ClaimId claim, String name, String value, boolean queue) {}

  /** A request to set a range lock. It takes a number of its session, like a claim. */
  record RangeRequest(ClaimId claim, String name, LockRange range) {}

  /**
   * A held lock.
   *
   * @param token the holder's fencing token
   * @param remainingNanos the time until the master ends the lock unless it is renewed
   * @param acquiredMillis the wall time of the grant
   */
  record LockStatus(
      String name,
      long token,
      String owner,
      String value,
      long ttlNanos,
      long remainingNanos,
      long acquiredMillis,
      int waiters) {}

  /**
   * Opens a session. A repeated request leaves an unused session behind, which expires.
   *
   * @param detached whether the client stops renewing after the grant
   * @param client to which the session belongs
   */
  CompletableFuture<SessionId> openLockSession(
      String owner, long ttlNanos, boolean detached, Optional<ClientKey> client);

  /**
   * Extends a session by its TTL and returns the numbers of its revoked claims.
   *
   * @param client names the session's client, in case the master does not know it
   */
  CompletableFuture<List<Long>> renewLockSession(SessionId session, Optional<ClientKey> client);

  /** Ends a session and releases all its claims. */
  CompletableFuture<Void> closeLockSession(SessionId session);

  /**
   * Returns the token once the lock is granted, or 0 if it is not granted in time. A queued claim
   * keeps its place. Fails with STALE_VERSION if the number can no longer be used.
   */
  CompletableFuture<Long> acquireLock(LockRequest request, long waitNanos);

  /** Ends a claim, whether it is granted, queued or still on its way to the master. */
  CompletableFuture<Void> releaseLock(String name, ClaimId claim);

  /** Tells the holder with this token to release the lock. A detached lock is released at once. */
  CompletableFuture<Void> revokeLock(String name, long token);

  /** Returns a lock's holder, after waiting for a token other than the known one (0 for free). */
  CompletableFuture<Optional<LockStatus>> getLock(String name, long knownToken, long waitNanos);

  /** Returns held locks whose names sort after {@code after}; at most 1,000. */
  CompletableFuture<List<LockStatus>> listLocks(String after, int limit);

  /**
   * Sets a range, or returns another owner's range that prevents it. Fails with STALE_VERSION if
   * the request had no effect and must be repeated with a new number.
   */
  CompletableFuture<Optional<LockRange>> setRangeLock(RangeRequest request);

  /** Returns another owner's range that excludes this one, after waiting for there to be none. */
  CompletableFuture<Optional<LockRange>> testRangeLock(
      SessionId session, String name, LockRange range, long waitNanos);

  /**
   * Like {@link #setRangeLock}, for a lock that a holder has granted itself. Recalls none of its
   * delegations, and fails with FENCED if their session has ended.
   */
  CompletableFuture<Optional<LockRange>> setDelegatedRangeLock(
      SessionId delegations, RangeRequest request);

  /**
   * Like {@link #testRangeLock} without a wait, and otherwise as {@link #setDelegatedRangeLock}.
   */
  CompletableFuture<Optional<LockRange>> testDelegatedRangeLock(
      SessionId delegations, SessionId session, String name, LockRange range);
}
