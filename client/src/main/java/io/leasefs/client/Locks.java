package io.leasefs.client;

import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClaim;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LockLimits;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Named, exclusive locks and leader elections; see {@code LeaseFs.locks()}. Thread-safe.
 *
 * <p>Waiters are served in order of arrival. Locks are not reentrant: every call competes, even
 * with other calls of the same thread. Names are independent of file paths.
 */
public final class Locks {
  private final LockClient client;
  private final MasterRouter router;
  private final Callbacks callbacks;

  Locks(LockClient client, MasterRouter router, Callbacks callbacks) {
    this.client = client;
    this.router = router;
    this.callbacks = callbacks;
  }

  /** Waits for a lock, with the default options. */
  public FencedLock acquire(String name) {
    return acquire(name, LockOptions.DEFAULT);
  }

  /** Waits for a lock without a time limit. An interrupt leaves the queue and fails the call. */
  public FencedLock acquire(String name, LockOptions options) {
    return tryAcquire(name, options, Duration.ofNanos(Long.MAX_VALUE)).orElseThrow();
  }

  /** Acquires a lock with the default options if it is free. */
  public Optional<FencedLock> tryAcquire(String name) {
    return tryAcquire(name, LockOptions.DEFAULT, Duration.ZERO);
  }

  /**
   * Acquires a lock, or returns empty if another holder still has it after {@code wait}. If no
   * master answers, the call fails after the client's timeout instead.
   */
  public Optional<FencedLock> tryAcquire(String name, LockOptions options, Duration wait) {
    LockClaim claim = claim(name, options, false, wait);
    long token = await(claim);
    return token == 0
        ? Optional.empty()
        : Optional.of(new FencedLock(name, token, claim, callbacks));
  }

  /**
   * Acquires a lock that outlives this client, and returns its token. The lock is not renewed: it
   * ends after its TTL or with {@link #revoke}.
   */
  public OptionalLong tryAcquireDetached(String name, LockOptions options, Duration wait) {
    long token = await(claim(name, options, true, wait));
    return token == 0 ? OptionalLong.empty() : OptionalLong.of(token);
  }

  /**
   * Ends the lock if it is held with this token, and waits until it has ended. A holder that renews
   * the lock is told first; one that does not respond keeps it until it expires.
   */
  public void revoke(String name, long token) {
    LockLimits.checkName(name);
    Waits.change(router.ask("revoke " + name, master -> master.revokeLock(name, token)));
    Optional<LockStatus> lock = get(name);
    while (lock.isPresent() && lock.get().token() == token) {
      lock = get(name, token, Duration.ofSeconds(4).toNanos());
    }
  }

  /** Returns the holder of a lock, or empty if it is free. */
  public Optional<LockStatus> get(String name) {
    LockLimits.checkName(name);
    return get(name, 0, 0);
  }

  private Optional<LockStatus> get(String name, long knownToken, long waitNanos) {
    return Waits.join(
        router.ask(
            "lock " + name, waitNanos, master -> master.getLock(name, knownToken, waitNanos)));
  }

  /** Returns all held locks in name order, fetching pages as the stream is consumed. */
  public Stream<LockStatus> list() {
    return Stream.iterate(
            page(""),
            page -> !page.isEmpty(),
            page ->
                page.size() < LockLimits.PAGE ? List.of() : page(page.get(page.size() - 1).name()))
        .flatMap(List::stream);
  }

  private List<LockStatus> page(String after) {
    return Waits.join(
        router.ask("list of locks", master -> master.listLocks(after, LockLimits.PAGE)));
  }

  /** Opens a session for shared and range locks. The options' value is not used. */
  public RangeLocks openRanges(LockOptions options) {
    return new RangeLocks(Waits.join(client.openRanges(settings(options, false))));
  }

  /**
   * Like {@link #openRanges}, but the session outlasts an outage of the masters. If it cannot be
   * renewed in time, it is in doubt for up to five minutes, and becomes valid again if the master
   * still has it. Meanwhile {@link RangeLocks#trySet} waits, and the locks must not be relied on.
   */
  public RangeLocks openResumableRanges(LockOptions options) {
    return new RangeLocks(Waits.join(client.openResumableRanges(settings(options, false))));
  }

  /** Returns the election that uses the lock of this name, with the default options. */
  public Election election(String name) {
    return election(name, LockOptions.DEFAULT);
  }

  /** Returns the election that uses the lock of this name. */
  public Election election(String name, LockOptions options) {
    LockLimits.checkName(name);
    return new Election(this, name, options);
  }

  CompletableFuture<Void> observe(String name, Consumer<Optional<LockStatus>> listener) {
    CompletableFuture<Void> observing =
        client.observe(
            name, lock -> CompletableFuture.runAsync(() -> listener.accept(lock), callbacks));
    CompletableFuture<Void> delivered = callbacks.deliver(observing);
    Futures.pass(delivered, observing);
    return delivered;
  }

  private LockClaim claim(String name, LockOptions options, boolean detached, Duration wait) {
    LockLimits.checkName(name);
    return client.claim(
        name,
        options.value(),
        settings(options, detached),
        Math.max(0, TimeUnit.NANOSECONDS.convert(wait)));
  }

  private static LockClient.Settings settings(LockOptions options, boolean detached) {
    String owner = options.owner().isEmpty() ? ThisProcess.NAME : options.owner();
    return new LockClient.Settings(owner, options.ttl().toNanos(), detached);
  }

  private static long await(LockClaim claim) {
    try {
      return Waits.join(claim.granted());
    } catch (LeaseFsException failure) {
      Futures.ignore(claim.release());
      throw failure;
    }
  }

  static void awaitQuietly(CompletableFuture<Boolean> release) {
    try {
      Waits.join(release);
    } catch (LeaseFsException interrupted) {
      // The interrupt stays set, and the lock ends without this thread.
    }
  }

  /** Looks up the host name on first use. */
  private static final class ThisProcess {
    static final String NAME = ProcessHandle.current().pid() + "@" + host();

    private static String host() {
      try {
        return InetAddress.getLocalHost().getHostName();
      } catch (UnknownHostException unresolved) {
        return "unknown";
      }
    }
  }
}
