package io.leasefs.client.lock;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.peer.WaitTimer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;

/** A lock session that holds range locks. Thread-safe and non-blocking. */
public final class RangeSession {
  private final LockClient client;
  private final LockSession session;
  private final SessionId id;
  private final AtomicLong numbers = new AtomicLong();
  private volatile boolean abandoned;

  RangeSession(LockClient client, LockSession session, SessionId id) {
    this.client = client;
    this.session = session;
    this.id = id;
  }

  /** Whether the session's locks are still held. */
  public boolean isValid() {
    return !abandoned && session.isValid();
  }

  /** Whether they are gone for good. A session that is neither valid nor lost is in doubt. */
  public boolean isLost() {
    return abandoned || session.isLost();
  }

  /** Completes when the session is valid or lost. */
  public CompletableFuture<Void> whenCertain() {
    return session.whenCertain();
  }

  /** Sets a range, or completes with a conflicting one. One call at a time for each owner. */
  public CompletableFuture<Optional<LockRange>> set(String name, LockRange range) {
    return set(name, range, MasterApi::setRangeLock);
  }

  /** Like {@link #set}, without recalling the delegations of this session. */
  public CompletableFuture<Optional<LockRange>> setDelegated(
      SessionId delegations, String name, LockRange range) {
    return set(
        name, range, (master, request) -> master.setDelegatedRangeLock(delegations, request));
  }

  private CompletableFuture<Optional<LockRange>> set(
      String name,
      LockRange range,
      BiFunction<MasterApi, RangeRequest, CompletableFuture<Optional<LockRange>>> call) {
    RangeRequest request =
        new RangeRequest(new ClaimId(id, numbers.incrementAndGet()), name, range);
    return send(name, master -> call.apply(master, request), client.now())
        .thenCompose(answer -> whenCertain().thenApply(certain -> unlessLost(answer)))
        .exceptionallyCompose(thrown -> {
          LeaseFsException failure = Futures.failureOf(thrown);
          if (failure.code() == ErrorCode.STALE_VERSION) {
            return set(name, range, call);
          }
          if (failure.code().isTransient() || failure.code() == ErrorCode.UNKNOWN_SESSION) {
            // Only ending the session makes it certain what is held.
            client.executor.execute(() -> session.lose(String.valueOf(failure.getMessage())));
          }
          throw failure;
        });
  }

  /** A resumable session repeats the request through an outage, to learn its outcome. */
  private <T> CompletableFuture<T> send(
      String name, Function<MasterApi, CompletableFuture<T>> request, long startNanos) {
    return client
        .router
        .ask("lock " + name, request)
        .exceptionallyCompose(thrown -> {
          if (!Futures.failureOf(thrown).code().isTransient() || !session.mayRepeat(startNanos)) {
            return CompletableFuture.failedFuture(thrown);
          }
          CompletableFuture<T> repeated = new CompletableFuture<>();
          client.after(
              LockClient.RETRY_NANOS,
              () -> Futures.pass(send(name, request, startNanos), repeated));
          return repeated;
        });
  }

  /** Completes with a conflicting range if there still is one after the wait. */
  public CompletableFuture<Optional<LockRange>> conflict(
      String name, LockRange range, long waitNanos) {
    long wait = Math.min(waitNanos, LockClient.WAIT_NANOS);
    return client.router.poll(
        "lock " + name, wait, master -> master.testRangeLock(id, name, range, wait));
  }

  /** Returns the timer with which a caller counts its whole wait for a range. */
  public WaitTimer waitTimer() {
    return client.router.activity().locks();
  }

  /** Completes with a conflicting range, without recalling the delegations of this session. */
  public CompletableFuture<Optional<LockRange>> conflictDelegated(
      SessionId delegations, String name, LockRange range) {
    return client.router.ask(
        "lock " + name, master -> master.testDelegatedRangeLock(delegations, id, name, range));
  }

  /** Counts all ranges as lost at once, because one of them is. */
  public void abandon() {
    abandoned = true;
    client.executor.execute(() -> session.lose("a delegated lock could not be recorded"));
  }

  /** Releases all ranges. */
  public void close() {
    client.executor.execute(() -> Futures.ignore(session.close()));
  }

  private <T> T unlessLost(T answer) {
    if (isLost()) {
      throw new LeaseFsException(ErrorCode.UNKNOWN_SESSION, "the lock session has ended");
    }
    return answer;
  }
}
