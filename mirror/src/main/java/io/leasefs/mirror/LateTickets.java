package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.SendTime;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.edge.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Gives the rest of the site lease to a master of the source that has restarted or has missed the
 * last round, so that writers need not wait for the next round. It works while the standby is
 * unreachable. Thread-safe.
 */
final class LateTickets {
  /** {@code outdated} has the master processes whose logged ticket is from an earlier round. */
  private record Lease(
      long epoch, Round round, long lengthNanos, SendTime start, Set<Long> outdated) {
    boolean binds(State source) {
      return source.epoch() == epoch
          && source.leaseNanos() == lengthNanos
          && source.lastRound().equals(Optional.of(round));
    }

    void logged(List<Ticket> tickets) {
      tickets.forEach(one -> outdated.remove(one.process()));
    }
  }

  private volatile Optional<Lease> lease = Optional.empty();

  /** Remembers the lease of the source's last round, whose snapshot came after this time. */
  void granted(Side source, SendTime start, List<Ticket> tickets) {
    State state = source.state();
    Set<Long> outdated = ConcurrentHashMap.newKeySet();
    outdated.addAll(source.status().ticketHolders());
    Lease next = new Lease(state.epoch(), source.lastRound(), state.leaseNanos(), start, outdated);
    next.logged(tickets);
    lease = Optional.of(next);
  }

  /** Must be called before the next round changes the lease. */
  void forget() {
    lease = Optional.empty();
  }

  CompletableFuture<Void> grantIfMissing(Side source) {
    if (running(source).isEmpty()) {
      return Futures.done();
    }
    return source.site.mirrors().tickets().thenCompose(tickets -> log(source, tickets));
  }

  private CompletableFuture<Void> log(Side source, List<Ticket> tickets) {
    // The next round may end meanwhile, and these tickets must not count for its lease.
    Optional<Lease> before = running(source);
    return source
        .stepIfNeeded(() -> running(source).flatMap(held -> grant(held, source, tickets)))
        .thenRun(() -> before.ifPresent(held -> held.logged(tickets)));
  }

  private static Optional<MirrorStep> grant(Lease held, Side source, List<Ticket> tickets) {
    List<Long> holders = source.status().ticketHolders();
    List<Ticket> missing =
        tickets.stream()
            .filter(
                one -> !holders.contains(one.process()) || held.outdated.contains(one.process()))
            .toList();
    Progress progress = source.state().progress();
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new MirrorStep.Grant(
                held.round, progress, held.lengthNanos, missing, age(held, source)));
  }

  private Optional<Lease> running(Side source) {
    return lease.filter(held -> held.binds(source.state()) && age(held, source) < held.lengthNanos);
  }

  /** The monotonic clock stops while the host is suspended, so the wall clock counts too. */
  private static long age(Lease lease, Side source) {
    Clock clock = source.site.edges().clock();
    long wallMillis = Math.abs(clock.wallMillis() - lease.start.wallMillis());
    return Math.max(clock.nanos() - lease.start.nanos(), TimeUnit.MILLISECONDS.toNanos(wallMillis));
  }
}
