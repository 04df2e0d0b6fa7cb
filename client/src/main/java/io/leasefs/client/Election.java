package io.leasefs.client;

import io.leasefs.common.api.LockApi.LockStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A leader election. The leader is the holder of the lock with the election's name, and candidates
 * succeed it in order of arrival. Thread-safe.
 */
public final class Election {
  private final Locks locks;
  private final String name;
  private final LockOptions options;
  private final AtomicReference<Optional<FencedLock>> leadership =
      new AtomicReference<>(Optional.empty());

  Election(Locks locks, String name, LockOptions options) {
    this.locks = locks;
    this.name = name;
    this.options = options;
  }

  /**
   * Waits until this candidate is the leader. An interrupt withdraws the candidate.
   *
   * @param value what observers see, such as this process's address
   * @return the leadership; closing it resigns
   */
  public FencedLock campaign(String value) {
    FencedLock lock = locks.acquire(name, options.withValue(value));
    leadership.set(Optional.of(lock));
    return lock;
  }

  /** Gives up the leadership that this object last won. Has no effect if it is not the leader. */
  public void resign() {
    leadership.getAndSet(Optional.empty()).ifPresent(FencedLock::close);
  }

  /** Returns the current leader, if there is one. */
  public Optional<LockStatus> leader() {
    return locks.get(name);
  }

  /**
   * Calls the listener on the callback thread with the current leader and then with each change, in
   * order. A leader that was replaced before it could be reported is skipped. Observation continues
   * through master failures.
   *
   * @return a future to cancel in order to stop; it fails if the listener throws or the client is
   *     closed
   */
  public CompletableFuture<Void> observe(Consumer<Optional<LockStatus>> listener) {
    return locks.observe(name, listener);
  }
}
