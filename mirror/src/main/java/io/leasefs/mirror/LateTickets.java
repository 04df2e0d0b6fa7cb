package io.leasefs.mirror;

import io.leasefs.client.meta.SendTime;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.edge.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Gives a restarted master of the source the rest of the site lease, so that writers need not wait
 * for the next round. It works while the standby is unreachable. Thread-safe.
 */
final class LateTickets {
  private record Lease(long epoch, Round round, long lengthNanos, SendTime start) {
    boolean binds(State source) {
      return source.epoch() == epoch
          && source.leaseNanos() == lengthNanos
          && source.lastRound().equals(Optional.of(round));
    }
  }

  private volatile Optional<Lease> lease = Optional.empty();

  /** Remembers the lease of the source's last round, whose snapshot came after this time. */
  void granted(Side source, SendTime start) {
    State state = source.state();
    lease = Optional.of(new Lease(state.epoch(), source.lastRound(), state.leaseNanos(), start));
  }

  /** Must be called before the next round changes the lease. */
  void forget() {
    lease = Optional.empty();
  }

  CompletableFuture<Void> grantIfMissing(Side source) {
    if (running(source).isEmpty()) {
      return Async.done();
    }
    return source
        .site
        .mirrors()
        .tickets()
        .thenCompose(tickets -> source.stepIfNeeded(() -> grant(source, tickets)));
  }

  private Optional<MirrorStep> grant(Side source, List<Ticket> tickets) {
    List<Long> holders = source.status().ticketHolders();
    List<Ticket> missing =
        tickets.stream().filter(one -> !holders.contains(one.process())).toList();
    Progress progress = source.state().progress();
    return running(source)
        .filter(_ -> !missing.isEmpty())
        .map(
            held ->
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
