package io.leasefs.client;

import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.lock.LockClaim;
import java.util.concurrent.CompletableFuture;

/**
 * An acquired lock, renewed in the background until it is closed or lost. Thread-safe.
 *
 * <p>A process can be paused between checking the lock and acting on it. Pass {@link #token} to the
 * protected resource, as in {@link LeaseFs#append(String, long)}, so that it refuses late writes.
 */
public final class FencedLock implements AutoCloseable {
  private final String name;
  private final long token;
  private final LockClaim claim;
  private final Callbacks callbacks;

  FencedLock(String name, long token, LockClaim claim, Callbacks callbacks) {
    this.name = name;
    this.token = token;
    this.claim = claim;
    this.callbacks = callbacks;
  }

  /** Returns the lock's name. */
  public String name() {
    return name;
  }

  /** Returns the fencing token, which is larger than that of every earlier holder. */
  public long token() {
    return token;
  }

  /** Returns whether the lock is held now. It makes no request, and once false it stays false. */
  public boolean isHeld() {
    return claim.isHeld();
  }

  /**
   * Returns a future that completes with the reason if the lock expires, is revoked, or its client
   * is closed. After an expiry or revocation, a running process has a tenth of the TTL to stop
   * before anyone else is granted the lock. The future completes on the callback thread.
   */
  public CompletableFuture<String> whenLost() {
    return callbacks.deliver(claim.lost());
  }

  /**
   * Releases the lock. Never throws: if the master is unreachable or the thread is interrupted, the
   * release continues in the background. Closing again has no effect.
   */
  @Override
  public void close() {
    Locks.awaitQuietly(claim.release());
  }
}
