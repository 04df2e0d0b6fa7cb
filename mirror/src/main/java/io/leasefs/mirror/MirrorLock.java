package io.leasefs.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClaim;
import io.leasefs.client.lock.LockClient;
import io.leasefs.common.api.LockApi;
import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The lock that keeps two mirrors of the same directories from fencing each other in turn. It is in
 * the cluster with the lower id, so it does not move when the roles change.
 */
final class MirrorLock {
  /** Who wants the lock. */
  enum Use {
    /** Waits as a spare. */
    SERVICE,
    /** Fails if another mirror is alive. */
    SINGLE_ROUND,
    /** Takes the lock from a service. */
    SWITCH
  }

  private static final Comparator<Peer> ORDER =
      Comparator.comparing(Peer::clusterId).thenComparing(Peer::directory);

  private final Attempt attempt;
  private final Site site;
  private final Use use;
  private final String name;
  private final LockClient locks;

  private MirrorLock(Attempt attempt, Site site, Use use) {
    this.attempt = attempt;
    this.site = site;
    this.use = use;
    // A path can be longer than the name of a lock.
    this.name = "leasefs/mirror/" + UUID.nameUUIDFromBytes(site.directory().text().getBytes(UTF_8));
    this.locks = new LockClient(site.edges(), site.router());
  }

  /** Does the work under the lock. Losing the lock aborts the attempt. */
  static <T> CompletableFuture<T> holding(
      Attempt attempt, Site one, Site other, Use use, Supplier<CompletableFuture<T>> work) {
    return Pairing.check(one, other)
        .thenCompose(_ -> one.identity().thenCombine(other.identity(), ORDER::compare))
        .thenApply(order -> new MirrorLock(attempt, order < 0 ? one : other, use))
        .thenCompose(
            lock -> Futures.andFinally(lock.acquire().thenCompose(_ -> work.get()), lock::release));
  }

  /** Ends the attempt first, so that no report takes the release for a loss of the lock. */
  private CompletableFuture<Boolean> release() {
    attempt.abort(new LeaseFsException(ErrorCode.INTERNAL, "the mirror has released its lock"));
    return locks.close();
  }

  private CompletableFuture<Void> acquire() {
    return holder()
        .thenCompose(holder -> {
          holder
              .filter(lock -> use != Use.SWITCH && lock.token() != attempt.lockToken.get())
              .ifPresent(lock -> attempt.tell(new MirrorEvent.Waiting(describe(lock))));
          return claim();
        });
  }

  private static String describe(LockApi.LockStatus held) {
    return held.value().equals(Use.SWITCH.name())
        ? "'leasefs mirror switch' to finish"
        : "the mirror's lock, which " + held.owner() + " holds";
  }

  private CompletableFuture<Void> claim() {
    // The lock of a killed mirror expires within the shorter wait.
    long waitNanos = use == Use.SERVICE ? Long.MAX_VALUE : 2 * attempt.options.lockTtl().toNanos();
    LockClaim claim = locks.claim(name, use.name(), attempt.options.lockSettings(), waitNanos);
    Futures.ignore(claim.lost().thenAccept(this::lost));
    return (use == Use.SWITCH ? revokeServices(claim) : Futures.done())
        .thenCompose(_ -> attempt.await(claim.granted(), () -> Futures.ignore(claim.release())))
        .thenAccept(token -> {
          if (token == 0) {
            throw new LeaseFsException(
                ErrorCode.FENCED,
                site + ": another mirror command is running",
                "stop it or let it finish; 'leasefs lock ls' in that cluster shows its host");
          }
          attempt.lockToken.set(token);
        });
  }

  /** A service that loses the lock queues again, behind this claim. */
  private CompletableFuture<Void> revokeServices(LockClaim claim) {
    return attempt.until(() ->
        holder()
            .thenCompose(holder ->
                holder
                    .filter(lock -> lock.value().equals(Use.SERVICE.name()))
                    .map(lock -> revoke(lock.token()))
                    .orElseGet(Futures::done))
            .thenApply(_ -> claim.granted().isDone()));
  }

  private CompletableFuture<Void> revoke(long token) {
    return Futures.ignoreErrors(
        site.ask(master -> master.revokeLock(name, token)), ErrorCode.NOT_FOUND, ErrorCode.FENCED);
  }

  private CompletableFuture<Optional<LockApi.LockStatus>> holder() {
    return site.ask(master -> master.getLock(name, 0, 0));
  }

  private void lost(String reason) {
    attempt.abort(
        new LeaseFsException(
            ErrorCode.FENCED,
            site + ": lost the mirror's lock: " + reason,
            "see 'leasefs mirror status', and repeat the command"));
  }
}
