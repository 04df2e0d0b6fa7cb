package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Makes a standby the source as of its last complete round, without using the other side. */
final class Promotion {
  private final Attempt attempt;
  private final Site site;
  private final boolean force;

  Promotion(Attempt attempt, Site site, boolean force) {
    this.attempt = attempt;
    this.site = site;
    this.force = force;
  }

  CompletableFuture<State> run() {
    return run(Site.MAX_ADMISSIONS);
  }

  private CompletableFuture<State> run(int admissionsLeft) {
    return site.state()
        .thenCompose(this::from)
        .exceptionallyCompose(failure ->
            admissionsLeft > 1 && wasFenced(Futures.failureOf(failure))
                ? run(admissionsLeft - 1)
                : failedFuture(failure));
  }

  private static boolean wasFenced(LeaseFsException failure) {
    return failure.code() == ErrorCode.FENCED || failure.reason() == ErrorReason.READ_ONLY_MIRROR;
  }

  private CompletableFuture<State> from(State state) {
    if (state.role() == Role.SOURCE) {
      attempt.notice(site + " needs no promotion");
      return completedFuture(state);
    }
    return Side.admit(site, state, state.settings())
        .thenCompose(side ->
            (side.state().role() == Role.FROZEN ? side.step(new MirrorStep.Thaw()) : promote(side))
                .thenApply(_ -> side.state()));
  }

  private CompletableFuture<Void> promote(Side side) {
    // A rollback gives files new ids, so the way back needs a new snapshot to compare with.
    String base = site.snapshots().newName(side.rounds());
    return side.step(new MirrorStep.BeginPromotion(force))
        .thenCompose(_ -> side.keepSnapshotBeforeGaps())
        .thenAccept(kept ->
            kept.ifPresent(path -> attempt.notice(path + " has the files from before the gaps")))
        .thenCompose(_ -> new Rollback(attempt, side).run())
        .thenCompose(_ -> side.snapshot(attempt, base, new Progress("", List.of(base))))
        .thenCompose(_ -> awaitLease(side))
        .thenApply(_ -> new Round(side.rounds(), base, side.lastRound().takenMillis()))
        .thenCompose(round -> side.step(new MirrorStep.Promote(round, Progress.NONE)))
        .thenCompose(_ -> side.deleteUnusedSnapshots());
  }

  private CompletableFuture<Void> awaitLease(Side side) {
    long seconds = Math.ceilDiv(side.status().remainingNanos(), 1_000_000_000L);
    if (seconds > 0) {
      attempt.tell(
          new MirrorEvent.Waiting("the old source's site lease, which ends in " + seconds + " s"));
    }
    return side.await(attempt, status -> status.remainingNanos() == 0);
  }
}
