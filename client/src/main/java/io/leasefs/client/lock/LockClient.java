package io.leasefs.client.lock;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.peer.WaitTimer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * The locks of one client. Claims with the same settings share a session, so renewal costs one
 * request however many locks are held.
 *
 * <p>Public methods may be called from any thread and never block. All state in this package
 * changes on one serial executor.
 */
public final class LockClient {
  /** How long the master keeps a waiting request before the client repeats it. */
  static final long WAIT_NANOS = 4_000_000_000L;

  static final long RETRY_NANOS = 100_000_000;

  /** How long a resumable session waits for a master after its TTL, unless calls wait longer. */
  private static final long DOUBT_NANOS = 300_000_000_000L;

  /** Waiting requests must leave room for renewals among the calls of one connection. */
  private static final int MAX_WAITING = 500;

  private static final long CLOSE_NANOS = 2_000_000_000L;

  /**
   * The settings of a session.
   *
   * @param detached whether renewals stop after the grant, leaving the lock to expire
   */
  public record Settings(String owner, long ttlNanos, boolean detached) {}

  final MasterRouter router;
  final SerialExecutor executor = SerialExecutor.direct();
  private final ClientEdges edges;
  private final Set<LockSession> sessions = new LinkedHashSet<>();
  private final Map<Settings, LockSession> shared = new HashMap<>();
  private final Semaphore waiting = new Semaphore(MAX_WAITING);
  private volatile boolean closed;

  public LockClient(ClientEdges edges, MasterRouter router) {
    this.edges = edges;
    this.router = router;
  }

  /**
   * Requests a lock.
   *
   * @param waitNanos how long to stay in the queue; 0 not to join it
   */
  public LockClaim claim(String name, String value, Settings settings, long waitNanos) {
    reserveWait(name);
    LockClaim claim = new LockClaim(this, name, value, settings, waitNanos);
    Futures.onDone(claim.granted(), token -> waiting.release(), failure -> waiting.release());
    WaitTimer timer = edges.activity().locks();
    timer.begin();
    Futures.onDone(claim.granted(), token -> timer.end(), failure -> timer.end());
    executor.execute(claim::enter);
    return claim;
  }

  /** Opens a session for range locks, which is renewed until it is closed or lost. */
  public CompletableFuture<RangeSession> openRanges(Settings settings) {
    return open(settings, 0);
  }

  /** Like {@link #openRanges}, but a session that is not renewed in time is in doubt at first. */
  public CompletableFuture<RangeSession> openResumableRanges(Settings settings) {
    return open(settings, Math.max(DOUBT_NANOS, router.timeoutNanos()));
  }

  private CompletableFuture<RangeSession> open(Settings settings, long maxDoubtNanos) {
    CompletableFuture<RangeSession> result = new CompletableFuture<>();
    executor.execute(() -> {
      LockSession session = new LockSession(this, settings, maxDoubtNanos);
      sessions.add(session);
      Futures.onDone(
          session.pin(),
          id -> result.complete(new RangeSession(this, session, id)),
          result::completeExceptionally);
      session.open();
    });
    return result;
  }

  /**
   * Reports the current holder and then each new one, until the result is completed. The result
   * fails if the client is closed or the master refuses the request.
   *
   * @param listener returns a future that completes when it is ready for the next report
   */
  public CompletableFuture<Void> observe(
      String name, Function<Optional<LockStatus>, CompletableFuture<?>> listener) {
    reserveWait(name);
    CompletableFuture<Void> end = new CompletableFuture<>();
    observe(name, -1, listener, end);
    return end;
  }

  private void observe(
      String name,
      long knownToken,
      Function<Optional<LockStatus>, CompletableFuture<?>> listener,
      CompletableFuture<Void> end) {
    if (end.isDone()) {
      waiting.release();
      return;
    }
    LongConsumer next = token -> observe(name, token, listener, end);
    Consumer<LeaseFsException> stop =
        failure -> {
          end.completeExceptionally(failure);
          waiting.release();
        };
    onDone(
        router.poll(
            "observe " + name, WAIT_NANOS, master -> master.getLock(name, knownToken, WAIT_NANOS)),
        lock -> {
          long token = lock.map(LockStatus::token).orElse(0L);
          if (token == knownToken || end.isDone()) {
            next.accept(token);
          } else {
            onDone(listener.apply(lock), done -> next.accept(token), stop);
          }
        },
        failure -> {
          if (failure.code().isTransient()) {
            after(RETRY_NANOS, () -> next.accept(knownToken));
          } else {
            stop.accept(failure);
          }
        });
  }

  /** Gives up all claims. Completes when the master has answered, or after a short wait. */
  public CompletableFuture<Boolean> close() {
    closed = true;
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    executor.execute(() -> {
      Futures.onDone(
          Futures.forAll(List.copyOf(sessions), LockSession::close),
          all -> done.complete(true),
          failure -> done.complete(false));
      if (!done.isDone()) {
        after(CLOSE_NANOS, () -> done.complete(false));
      }
    });
    return done;
  }

  boolean isClosed() {
    return closed;
  }

  LockSession sessionFor(Settings settings) {
    LockSession session = shared.get(settings);
    if (session == null) {
      session = new LockSession(this, settings, 0);
      sessions.add(session);
      if (!settings.detached()) {
        shared.put(settings, session);
      }
      session.open();
    }
    return session;
  }

  void forget(Settings settings, LockSession session) {
    sessions.remove(session);
    shared.remove(settings, session);
  }

  long now() {
    return edges.clock().nanos();
  }

  Scheduler.Cancellable after(long delayNanos, Runnable task) {
    return edges.scheduler().after(delayNanos, () -> executor.execute(task));
  }

  <T> void onDone(
      CompletableFuture<T> future, Consumer<T> succeeded, Consumer<LeaseFsException> failed) {
    Futures.onDone(
        future,
        value -> executor.execute(() -> succeeded.accept(value)),
        failure -> executor.execute(() -> failed.accept(failure)));
  }

  private void reserveWait(String name) {
    if (!waiting.tryAcquire()) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "lock " + name + ": this client already has " + MAX_WAITING + " waiters and observers",
          "use another client for more");
    }
  }
}
