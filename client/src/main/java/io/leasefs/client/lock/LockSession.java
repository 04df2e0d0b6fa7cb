package io.leasefs.client.lock;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The holder's side of a lock session.
 *
 * <p>The holder counts the TTL from when it sent a renewal, and the master from when it received
 * it. The holder also stops a tenth of the TTL early, which gives the application that much notice
 * before anyone else can be granted.
 *
 * <p>An ordinary session is then lost. A resumable one is in doubt, and goes on renewing. The
 * master frees locks only by ending their session, so a successful renewal proves that they were
 * held throughout.
 */
final class LockSession {
  private static final Logger log = LoggerFactory.getLogger(LockSession.class);

  private static final long MAX_RENEWAL_INTERVAL_NANOS = 10_000_000_000L;
  private static final int MAX_IDLE_RENEWALS = 10;

  /** Any wait makes the router give up on a silent master sooner than for other requests. */
  private static final long SHORT_ATTEMPT = 1;

  private final LockClient client;
  private final LockClient.Settings settings;
  private final long maxDoubtNanos;
  private final NavigableMap<Long, LockClaim> claims = new TreeMap<>();
  private final CompletableFuture<SessionId> opened = new CompletableFuture<>();
  private @Nullable SessionId id;
  private boolean pinned;

  /** Present while somebody waits for a doubt to end. */
  private @Nullable CompletableFuture<Void> doubt;

  private Scheduler.@Nullable Cancellable expiryTimer;
  private long lastNumber;
  private int idleRenewals;
  private volatile boolean ended;

  // Guarded by this.
  private long validUntil = Long.MAX_VALUE;

  /**
   * @param maxDoubtNanos how long it may be in doubt; 0 unless it is resumable
   */
  LockSession(LockClient client, LockClient.Settings settings, long maxDoubtNanos) {
    this.maxDoubtNanos = maxDoubtNanos;
    this.client = client;
    this.settings = settings;
  }

  /** Thread-safe. */
  synchronized boolean isValid() {
    return !ended && client.now() < validUntil;
  }

  /** Whether it will never be valid again. Thread-safe. */
  synchronized boolean isLost() {
    return ended || client.now() - maxDoubtNanos >= validUntil;
  }

  /** Whether to repeat a request that has been unanswered since this time. Thread-safe. */
  boolean mayRepeat(long sinceNanos) {
    return !isLost() && client.now() - sinceNanos < maxDoubtNanos;
  }

  /** Completes when the session is valid or lost. Thread-safe. */
  CompletableFuture<Void> whenCertain() {
    if (!isInDoubt()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> certain = new CompletableFuture<>();
    client.executor.execute(() -> {
      if (doubt == null) {
        log.warn("locks are in doubt; their users wait for a master session={}", id);
        doubt = new CompletableFuture<>();
      }
      Futures.pass(doubt, certain);
      endDoubt();
    });
    return certain;
  }

  private boolean isInDoubt() {
    return !isValid() && !isLost();
  }

  private void endDoubt() {
    CompletableFuture<Void> awaited = doubt;
    if (awaited != null && !isInDoubt()) {
      log.warn("locks are no longer in doubt session={} held={}", id, !isLost());
      doubt = null;
      awaited.complete(null);
    }
  }

  long noticeNanos() {
    return settings.ttlNanos() / 10;
  }

  void open() {
    client.onDone(
        client.router.askTimed(
            "open a lock session",
            0,
            master ->
                master.openLockSession(
                    settings.owner(), settings.ttlNanos(), settings.detached(), clientKey())),
        answer -> {
          id = answer.reply();
          if (extend(answer.requested().nanos())) {
            claims.forEach((number, claim) -> claim.request(new ClaimId(answer.reply(), number)));
            scheduleRenewal();
          }
          opened.complete(answer.reply());
        },
        failure -> {
          end().forEach(claim -> claim.fail(failure));
          opened.completeExceptionally(failure);
        });
  }

  /** Keeps the session open although it has no claims. Completes with its id. */
  CompletableFuture<SessionId> pin() {
    pinned = true;
    return opened;
  }

  /** Numbers the claim and sends it once the session is open. */
  long add(LockClaim claim) {
    claims.put(++lastNumber, claim);
    idleRenewals = 0;
    if (id != null) {
      claim.request(new ClaimId(id, lastNumber));
    }
    return lastNumber;
  }

  void remove(long number) {
    claims.remove(number);
  }

  /** Renews once more and leaves the session to expire. */
  void detach(Runnable then, Consumer<LeaseFsException> failed) {
    client.onDone(
        requestRenewal(),
        answer -> {
          if (!ended) {
            end();
            then.run();
          }
        },
        failed);
  }

  CompletableFuture<?> close() {
    end().forEach(claim -> claim.sessionEnded("the client was closed"));
    return closeAtMaster();
  }

  /** Notifies the claims first, and frees their locks only after the notice period. */
  void lose(String reason) {
    if (!ended) {
      if (maxDoubtNanos > 0) {
        log.warn("lock session lost session={}: {}", id, reason);
      }
      end().forEach(claim -> claim.sessionEnded(reason));
      client.after(noticeNanos(), () -> Futures.ignore(closeAtMaster()));
    }
  }

  void expire() {
    lose("it was not renewed within its TTL");
  }

  private List<LockClaim> end() {
    ended = true;
    client.forget(settings, this);
    cancelExpiryTimer();
    List<LockClaim> left = List.copyOf(claims.values());
    claims.clear();
    endDoubt();
    return left;
  }

  private CompletableFuture<?> closeAtMaster() {
    SessionId known = id;
    return known == null
        ? CompletableFuture.completedFuture(true)
        : client.router.ask("close a lock session", master -> master.closeLockSession(known));
  }

  private void scheduleRenewal() {
    client.after(Math.min(settings.ttlNanos() / 10, MAX_RENEWAL_INTERVAL_NANOS), this::renew);
  }

  private void renew() {
    if (isLost()) {
      expire();
    } else if (!pinned && claims.isEmpty() && ++idleRenewals > MAX_IDLE_RENEWALS) {
      Futures.ignore(close());
    } else {
      client.onDone(requestRenewal(), this::renewed, this::renewalFailed);
    }
  }

  private CompletableFuture<MasterRouter.Timed<List<Long>>> requestRenewal() {
    SessionId known = Objects.requireNonNull(id);
    return client.router.askTimed(
        "renew locks",
        SHORT_ATTEMPT,
        master -> {
          if (isLost()) {
            throw new LeaseFsException(
                ErrorCode.UNKNOWN_SESSION, "it was not renewed within its TTL");
          }
          return master.renewLockSession(known, clientKey());
        });
  }

  private Optional<ClientKey> clientKey() {
    return Optional.of(ClientKey.of(client.router.client()));
  }

  private void renewed(MasterRouter.Timed<List<Long>> answer) {
    if (extend(answer.requested().nanos())) {
      for (long number : answer.reply()) {
        LockClaim claim = claims.get(number);
        if (claim != null) {
          claim.revoked();
        }
      }
      scheduleRenewal();
    }
  }

  private void renewalFailed(LeaseFsException failure) {
    if (failure.code() == ErrorCode.UNKNOWN_SESSION
        || (isInDoubt() && !failure.code().isTransient())) {
      lose(String.valueOf(failure.getMessage()));
    } else {
      client.after(LockClient.RETRY_NANOS, this::renew);
    }
  }

  private boolean extend(long sentNanos) {
    long until = sentNanos + settings.ttlNanos() - noticeNanos();
    synchronized (this) {
      if (!isLost()) {
        validUntil = until;
      }
    }
    if (isLost()) {
      expire();
      return false;
    }
    cancelExpiryTimer();
    expiryTimer = client.after(Math.max(0, until + maxDoubtNanos - client.now()), this::expire);
    endDoubt();
    return true;
  }

  private void cancelExpiryTimer() {
    if (expiryTimer != null) {
      expiryTimer.cancel();
    }
  }
}
