package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.SendTime;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.mirror.tree.TreeTransfer;
import io.leasefs.mirror.tree.TreeTransfer.Phase;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs rounds in one direction. A round takes a snapshot of the source, sends what differs from the
 * previous one, takes a snapshot of the standby, and logs the result: first on the standby, because
 * the source may use a site lease only after the standby has promised to wait for it.
 */
final class Rounds {
  /** When a round began, by this process's clock and by those of the source's masters. */
  private record Start(long nanos, List<Ticket> tickets) {}

  private final Attempt attempt;
  private final Side source;
  private final Side standby;
  private final Reporter reporter;
  private final LateTickets lateTickets;
  private final StallPolicy stalls;

  Rounds(
      Attempt attempt,
      Direction direction,
      Reporter reporter,
      LateTickets lateTickets,
      StallPolicy stalls) {
    this.attempt = attempt;
    this.source = direction.source();
    this.standby = direction.standby();
    this.reporter = reporter;
    this.lateTickets = lateTickets;
    this.stalls = stalls;
  }

  /** Runs a round in every interval. Ends only by failing. */
  CompletableFuture<Void> repeat() {
    return resume().thenCompose(_ -> Async.repeat(this::nextAndPause));
  }

  private CompletableFuture<Boolean> nextAndPause() {
    long due = attempt.now() + source.state().settings().intervalNanos();
    return next().thenCompose(_ -> attempt.sleep(due - attempt.now()));
  }

  /** Brings the standby up to the present, for a command that does not retry. */
  CompletableFuture<Void> catchUp() {
    return resume().exceptionallyCompose(this::giveUp).thenCompose(_ -> next());
  }

  /**
   * Drops a round that has now failed twice, unless a cluster is down or a step is in doubt. A new
   * admission closes the files that it has left open.
   */
  private CompletableFuture<Void> giveUp(Throwable failure) {
    String cause = String.valueOf(Futures.failureOf(failure).getMessage());
    return attempt
        .check()
        .thenCompose(_ -> source.save(source.state().progress()))
        .thenCompose(_ -> standby.step(new MirrorStep.Admit(standby.state().settings())))
        .thenRun(() -> attempt.notice(cause + "; starting again from a new snapshot"));
  }

  /** Finishes an interrupted round. Its tickets are lost, so it does not extend the site lease. */
  private CompletableFuture<Void> resume() {
    StandbyProgress progress = StandbyProgress.of(standby.state());
    if (progress.stage() != StandbyProgress.Stage.COPYING
        || !source.state().progress().pinned().contains(progress.snapshot())) {
      return Async.done();
    }
    if (stalls.givesUp(progress.snapshot(), attempt.now())) {
      attempt.notice(
          "round " + number() + " makes no progress; starting it again from a new snapshot");
      return Async.done();
    }
    return standby
        .awaitDrained(attempt)
        .thenCompose(_ -> send(progress, new Start(attempt.now(), List.of())));
  }

  /** Runs a new round, in place of any unfinished one. */
  CompletableFuture<Void> next() {
    return attempt
        .check()
        .thenCompose(_ -> new Rollback(attempt, standby).run())
        .thenCompose(_ -> start())
        .thenCompose(this::snapshotAndSend);
  }

  private CompletableFuture<Start> start() {
    long now = attempt.now();
    return maxLagNanos() == 0
        ? completedFuture(new Start(now, List.of()))
        : source
            .site
            .named(source.site.mirrors().tickets())
            .thenApply(tickets -> new Start(now, tickets));
  }

  private CompletableFuture<Void> snapshotAndSend(Start start) {
    String name = source.site.snapshots().newName(number());
    long takenMillis = source.site.edges().clock().wallMillis();
    var progress =
        new StandbyProgress(StandbyProgress.Stage.COPYING, Phase.DETACH, name, takenMillis);
    return source
        .snapshot(name, new Progress("", List.of(name)))
        .thenCompose(_ -> standby.save(progress.pinning()))
        .thenCompose(_ -> send(progress, start));
  }

  private CompletableFuture<Void> send(StandbyProgress progress, Start start) {
    Round sent = new Round(number(), progress.snapshot(), progress.takenMillis());
    attempt.tell(
        new MirrorEvent.RoundStarted(source.site, standby.site, sent.snapshot(), sent.number()));
    return copy(progress)
        .thenCompose(
            totals ->
                snapshotStandby(sent)
                    .thenCompose(received -> complete(sent, received, start))
                    .thenRun(() -> completed(sent, totals, attempt.now() - start.nanos)))
        .thenCompose(_ -> source.deleteUnusedSnapshots())
        .thenCompose(_ -> standby.deleteUnusedSnapshots());
  }

  private CompletableFuture<TreeTransfer.Totals> copy(StandbyProgress progress) {
    var job =
        new TreeTransfer.Job(
            source.site.directory(),
            source.state().lastRound().map(Round::snapshot),
            progress.snapshot(),
            standby.site.directory());
    TreeTransfer transfer =
        TreeTransfer.between(
            source.site.files(), standby.site.files(), job, attempt.options.bytesPerSecond());
    reporter.sending(transfer);
    long begun = attempt.now();
    return attempt
        .await(
            transfer
                .run(progress.phase(), next -> standby.save(progress.at(next).pinning()))
                .exceptionallyCompose(
                    failure -> TransferFailures.named(source.site, standby.site, failure)),
            transfer::cancel)
        .whenComplete(
            (_, failure) -> {
              if (failure != null && !attempt.isAborted()) {
                stalls.failed(progress.snapshot(), transfer.totals(), begun, attempt.now());
              }
            })
        .thenApply(_ -> transfer.totals());
  }

  private CompletableFuture<Round> snapshotStandby(Round sent) {
    String name = standby.site.snapshots().newName(sent.number());
    return standby
        .snapshot(name, StandbyProgress.of(standby.state()).pinning(name))
        .thenApply(_ -> new Round(sent.number(), name, sent.takenMillis()));
  }

  private CompletableFuture<Void> complete(Round sent, Round received, Start start) {
    long lease = leaseNanos(start);
    var grant = new MirrorStep.Grant(sent, Progress.NONE, lease, start.tickets, 0);
    lateTickets.forget();
    return (lease == 0 ? Async.done() : source.step(new MirrorStep.Restrict(lease, start.tickets)))
        .thenCompose(_ -> standby.step(new MirrorStep.Complete(received, Progress.NONE, lease)))
        .thenCompose(_ -> source.step(grant))
        .thenRun(
            () -> {
              if (!start.tickets.isEmpty()) {
                lateTickets.granted(
                    source, new SendTime(start.nanos, sent.takenMillis()), start.tickets);
              }
            });
  }

  /** A slow round, such as the first copy, starts no lease, because that would soon run out. */
  private long leaseNanos(Start start) {
    boolean prompt = !start.tickets.isEmpty() && attempt.now() - start.nanos < maxLagNanos() / 3;
    return prompt || source.state().leaseNanos() > 0 ? maxLagNanos() : 0;
  }

  private void completed(Round sent, TreeTransfer.Totals totals, long nanos) {
    reporter.succeeded();
    attempt.tell(
        new MirrorEvent.RoundCompleted(
            source.site, standby.site, sent.snapshot(), sent.number(), totals, nanos));
  }

  private long number() {
    return standby.rounds() + 1;
  }

  private long maxLagNanos() {
    return source.state().settings().maxLagNanos();
  }
}
