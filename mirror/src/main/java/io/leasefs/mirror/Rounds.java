package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.SendTime;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Runs rounds in one direction. A round takes a snapshot of the source, sends what differs from the
 * previous one, takes a snapshot of the standby, and logs the result: first on the standby, because
 * the source may use a site lease only after the standby has promised to wait for it.
 *
 * <p>Each round also sends the {@link Gaps} of the one before. A round that has gaps is complete,
 * so that all other files are protected, but it does not extend the site lease.
 */
final class Rounds {
  /** When a round began, by this process's clock and by those of the source's masters. */
  private record Start(long nanos, List<Ticket> tickets) {}

  /** A complete round. If the standby has lost files that it did not try, another should follow. */
  private record Outcome(Gaps gaps, boolean hasNewLosses) {}

  private final Attempt attempt;
  private final Side source;
  private final Side standby;
  private final Reporter reporter;
  private final LateTickets lateTickets;
  private final StallPolicy stalls;
  private final GapLog gapLog;
  private Optional<String> narrowing = Optional.empty();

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
    this.gapLog = new GapLog(direction);
  }

  /** Runs a round in every interval. Ends only by failing. */
  CompletableFuture<Void> repeat() {
    return resume().thenCompose(_ -> Futures.repeat(this::nextAndPause));
  }

  private CompletableFuture<Boolean> nextAndPause() {
    long due = attempt.now() + source.state().settings().intervalNanos();
    return next().thenCompose(round -> attempt.sleep(round.hasNewLosses ? 0 : due - attempt.now()));
  }

  /** Brings the standby up to the present, for a command that does not retry. */
  CompletableFuture<Gaps> catchUp() {
    return resume().exceptionallyCompose(this::giveUpIfItHelps).thenCompose(_ -> untilRepaired());
  }

  /** Runs a new round, and further ones for lost files that it has not covered. */
  CompletableFuture<Gaps> untilRepaired() {
    return next()
        .thenCompose(round -> round.hasNewLosses ? untilRepaired() : completedFuture(round.gaps));
  }

  private CompletableFuture<Void> giveUpIfItHelps(Throwable thrown) {
    LeaseFsException failure = Futures.failureOf(thrown);
    StandbyProgress progress = StandbyProgress.of(standby.state());
    if (progress.stage() != StandbyProgress.Stage.COPYING) {
      return failedFuture(failure);
    }
    long ageMillis = source.site.edges().clock().wallMillis() - progress.takenMillis();
    return attempt
        .check()
        .thenCompose(
            _ -> restartHelps(progress, failure, StallPolicy.isOverdue(failure, ageMillis)))
        .thenCompose(helps -> helps ? giveUp(failure) : failedFuture(failure));
  }

  private CompletableFuture<Boolean> restartHelps(
      StandbyProgress progress, LeaseFsException failure, boolean overdue) {
    return new RestartCheck(source, standby, progress.snapshot())
        .helps(failure, overdue)
        .exceptionally(_ -> false); // The round reports a cluster that does not answer.
  }

  /**
   * Drops a round that has now failed twice, unless a step is in doubt. A new admission closes the
   * files that it has left open.
   */
  private CompletableFuture<Void> giveUp(LeaseFsException failure) {
    return source
        .save(source.state().progress())
        .thenCompose(_ -> standby.step(new MirrorStep.Admit(standby.state().settings())))
        .thenRun(
            () -> attempt.notice(failure.getMessage() + "; starting again from a new snapshot"));
  }

  /** Finishes an interrupted round. Its tickets are lost, so it does not extend the site lease. */
  private CompletableFuture<Void> resume() {
    StandbyProgress progress = StandbyProgress.of(standby.state());
    if (progress.stage() != StandbyProgress.Stage.COPYING
        || !source.state().progress().pinned().contains(progress.snapshot())) {
      return Futures.done();
    }
    return stalls
        .stall(progress.snapshot())
        .map(failure -> restartHelps(progress, failure, stalls.isOverdue(attempt.now())))
        .orElseGet(
            () -> new RestartCheck(source, standby, progress.snapshot()).standbyHasLostWork())
        .thenCompose(restart -> {
          if (restart) {
            attempt.notice(
                "round " + number() + " makes no progress; starting it again from a new snapshot");
            return Futures.done();
          }
          return awaitRoom(progress)
              .thenCompose(_ -> standby.awaitDrained(attempt))
              .thenCompose(_ -> send(progress, new Start(attempt.now(), List.of())))
              .thenAccept(_ -> {});
        });
  }

  /** Each try would send again the files that do not fit, so it fails until the quota changes. */
  private CompletableFuture<Void> awaitRoom(StandbyProgress progress) {
    Optional<LeaseFsException> full = stalls.fullQuota(progress.snapshot());
    String path = full.map(TransferFailures::pathOf).orElse(null);
    if (path == null) {
      return Futures.done();
    }
    return Futures.ignoreErrors(
        nearestQuota(new FilePath(path))
            .thenCompose(quota ->
                stalls.isWorthATry(quota, attempt.now())
                    ? Futures.done()
                    : failedFuture(full.orElseThrow())),
        ErrorCode.NOT_FOUND);
  }

  /** A refused write names its file, and not the directory whose quota is full. */
  private CompletableFuture<QuotaUsage> nearestQuota(FilePath path) {
    return standby
        .site
        .ask(master -> master.quota(path))
        .exceptionallyCompose(
            Futures.onError(ErrorCode.NOT_A_DIRECTORY, () -> nearestQuota(path.parent())))
        .thenCompose(found ->
            found.quota().equals(Quota.NONE) && !path.isRoot()
                ? nearestQuota(path.parent())
                : completedFuture(found));
  }

  /** Runs a new round, in place of any unfinished one. */
  private CompletableFuture<Outcome> next() {
    return attempt
        .check()
        .thenCompose(_ -> new Rollback(attempt, standby).run())
        .thenCompose(_ -> narrowRoot())
        .thenCompose(_ -> new UnsealableFiles(source.site).requireNoneLost())
        .thenCompose(_ -> start())
        .thenCompose(this::snapshotAndSend);
  }

  private CompletableFuture<Ancestors> narrowRoot() {
    return Ancestors.compare(source.site, standby.site)
        .thenCompose(ancestors ->
            ancestors
                .narrowRoot()
                .thenCompose(_ -> ancestors.narrowing())
                .thenAccept(this::warnIfNew)
                .thenApply(_ -> ancestors));
  }

  /** After a switch, rounds would copy a narrowed mode back, and the real one would be lost. */
  void requireRootNotNarrowed() {
    if (narrowing.isPresent()) {
      throw LeaseFsException.invalid(narrowing.get(), "then switch again");
    }
  }

  private void warnIfNew(Optional<String> found) {
    found.filter(_ -> !found.equals(narrowing)).ifPresent(attempt::notice);
    narrowing = found;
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

  private CompletableFuture<Outcome> snapshotAndSend(Start start) {
    String name = source.site.snapshots().newName(number());
    long takenMillis = source.site.edges().clock().wallMillis();
    var progress =
        new StandbyProgress(
            StandbyProgress.Stage.COPYING, TreeTransfer.Phase.FIRST, name, takenMillis);
    return source
        .snapshot(attempt, name, new Progress("", List.of(name)))
        .thenCompose(_ -> save(progress))
        .thenCompose(_ -> send(progress, start));
  }

  /** Keeps the snapshot pinned that a {@link Rollback} has left. */
  private CompletableFuture<Void> save(StandbyProgress progress) {
    return standby.save(
        progress.pinning(standby.state().progress().pinned().toArray(String[]::new)));
  }

  private CompletableFuture<Outcome> send(StandbyProgress progress, Start start) {
    Round sent = new Round(number(), progress.snapshot(), progress.takenMillis());
    attempt.tell(
        new MirrorEvent.RoundStarted(source.site, standby.site, sent.snapshot(), sent.number()));
    return lostAtStandby()
        .thenCompose(lost ->
            plan(sent.snapshot(), lost)
                // A parent may have become private just before the snapshot was taken.
                .thenCompose(job -> narrowRoot().thenCompose(above -> copy(job, progress, above)))
                .thenCompose(transfer -> finish(sent, transfer, start))
                .thenApply(gaps ->
                    new Outcome(gaps, !Set.copyOf(lost).containsAll(gaps.unreadable().lost()))));
  }

  /** A first copy needs them too, or it would reuse the lost files that look right. */
  private CompletableFuture<List<String>> lostAtStandby() {
    CompletableFuture<UnreadableFiles> unreadable =
        standby.rounds() == 0
            ? UnreadableSearch.inDirectory(standby.site)
            : UnreadableSearch.inSnapshot(standby.site, standby.lastRound().snapshot());
    return unreadable.thenApply(UnreadableFiles::lost);
  }

  private CompletableFuture<TreeTransfer.Job> plan(String snapshot, List<String> lostAtStandby) {
    return UnreadableSearch.inSnapshot(source.site, snapshot)
        .thenApply(unreadable ->
            new JobPlanner(source.state(), standby.state(), unreadable, lostAtStandby)
                .plan(source.site.directory(), snapshot, standby.site.directory()));
  }

  private CompletableFuture<TreeTransfer> copy(
      TreeTransfer.Job job, StandbyProgress progress, Ancestors above) {
    TreeTransfer transfer =
        TreeTransfer.between(
            source.site.files(), standby.site.files(), job, attempt.options.bytesPerSecond());
    long begun = attempt.now();
    reporter.sending(transfer, begun);
    return attempt
        .await(
            transfer
                .run(progress.phase(), next -> save(progress.at(next)), above::modeOfRoot)
                .exceptionallyCompose(
                    failure -> TransferFailures.named(source.site, standby.site, failure)),
            transfer::cancel)
        .thenRun(() -> requireSomeFile(transfer))
        .thenCompose(_ -> gapLog.addBeforeRound(transfer.skipped()))
        .exceptionallyCompose(thrown -> {
          LeaseFsException failure = Futures.failureOf(thrown);
          if (!attempt.isAborted()) {
            stalls.failed(progress.snapshot(), failure, transfer.totals(), begun, attempt.now());
          }
          return Futures.andFinally(failedFuture(failure), () -> freeDisks(failure));
        })
        .thenApply(_ -> transfer);
  }

  /** A first copy in which no file fits would protect nothing, but would allow a promotion. */
  private void requireSomeFile(TreeTransfer transfer) {
    String cause = transfer.causes().get(ErrorCode.QUOTA_EXCEEDED);
    if (cause != null && standby.rounds() == 0 && transfer.totals().files() == 0) {
      throw standby.site.name(new LeaseFsException(ErrorCode.QUOTA_EXCEEDED, cause));
    }
  }

  /** The files of an abandoned round may be what fills the standby's disks. */
  private CompletableFuture<?> freeDisks(LeaseFsException failure) {
    return failure.code() == ErrorCode.NO_SPACE && !standby.state().progress().pinned().isEmpty()
        ? standby
            .save(StandbyProgress.of(standby.state()).pinning())
            .thenCompose(_ -> standby.deleteUnusedSnapshots())
        : Futures.done();
  }

  private CompletableFuture<Gaps> finish(Round sent, TreeTransfer transfer, Start start) {
    return snapshotStandby(sent)
        .thenCompose(received ->
            UnreadableSearch.inSnapshot(standby.site, received.snapshot())
                .thenApply(
                    unreadable -> new Gaps(transfer.skipped(), transfer.causes(), unreadable))
                .thenCompose(
                    gaps -> reporter.announce(gaps, source, standby, attempt).thenApply(_ -> gaps))
                .thenCompose(gaps ->
                    complete(
                            sent,
                            received,
                            gaps.isEmpty() ? start : new Start(start.nanos, List.of()))
                        .thenCompose(_ -> gapLog.replaceAfterRound(gaps.skipped()))
                        .thenRun(() -> completed(sent, transfer.totals(), gaps, start))
                        .thenCompose(_ -> source.deleteUnusedSnapshots())
                        .thenCompose(_ -> standby.deleteUnusedSnapshots())
                        .thenApply(_ -> gaps)));
  }

  private CompletableFuture<Round> snapshotStandby(Round sent) {
    String name = standby.site.snapshots().newName(sent.number());
    return standby
        .snapshot(attempt, name, StandbyProgress.of(standby.state()).pinning(name))
        .thenApply(_ -> new Round(sent.number(), name, sent.takenMillis()));
  }

  private CompletableFuture<Void> complete(Round sent, Round received, Start start) {
    long lease = leaseNanos(start);
    var grant = new MirrorStep.Grant(sent, Progress.NONE, lease, start.tickets, 0);
    lateTickets.forget();
    return (lease == 0
            ? Futures.done()
            : source.step(new MirrorStep.Restrict(lease, start.tickets)))
        .thenCompose(_ -> standby.step(new MirrorStep.Complete(received, Progress.NONE, lease)))
        .thenCompose(_ -> source.step(grant))
        .thenRun(() -> {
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

  private void completed(Round sent, TreeTransfer.Totals totals, Gaps gaps, Start start) {
    reporter.succeeded(gaps);
    attempt.tell(
        new MirrorEvent.RoundCompleted(
            source.site,
            standby.site,
            sent.snapshot(),
            sent.number(),
            totals,
            attempt.now() - start.nanos,
            gaps));
  }

  private long number() {
    return standby.rounds() + 1;
  }

  private long maxLagNanos() {
    return source.state().settings().maxLagNanos();
  }
}
