package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.mirror.UnsealableFileRemoval.WrittenBy;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Returns a standby's directory to its last complete round, without using the source. The snapshot
 * of what it has undone stays pinned, so that the next round need not send those files again.
 */
final class Rollback {
  private final Attempt attempt;
  private final Side standby;
  private final Site site;

  Rollback(Attempt attempt, Side standby) {
    this.attempt = attempt;
    this.standby = standby;
    this.site = standby.site;
  }

  CompletableFuture<Void> run() {
    StandbyProgress progress = StandbyProgress.of(standby.state());
    return standby
        .awaitDrained(attempt)
        .thenCompose(_ ->
            switch (progress.stage()) {
              case IDLE -> Futures.done();
              case DIVERGED -> keepChangesOfUsers().thenCompose(_ -> begin(progress));
              case SWITCHED, COPYING -> begin(progress);
              case ROLLING_BACK -> finish(progress);
            });
  }

  /** Nothing writes to a diverged standby, so the snapshot of an earlier attempt is as good. */
  private CompletableFuture<Void> keepChangesOfUsers() {
    String name = "before-mirror-" + standby.state().epoch() + "-" + standby.state().pair();
    return site.isEmpty()
        .thenCompose(empty ->
            empty
                ? Futures.done()
                : new UnsealableFileRemoval(attempt, site, WrittenBy.USERS)
                    .runBefore(() -> site.snapshots().create(attempt, name))
                    .thenRun(() -> attempt.tell(new MirrorEvent.Kept(site, name))));
  }

  private CompletableFuture<Void> begin(StandbyProgress before) {
    if (standby.rounds() == 0) {
      return Futures.done(); // The first copy accepts any content, and reuses what it can.
    }
    String present = site.snapshots().newName(standby.rounds());
    var progress =
        new StandbyProgress(
            StandbyProgress.Stage.ROLLING_BACK, TreeTransfer.Phase.FIRST, present, 0);
    WrittenBy writtenBy =
        before.stage() == StandbyProgress.Stage.DIVERGED ? WrittenBy.USERS : WrittenBy.MIRROR;
    return new UnsealableFileRemoval(attempt, site, writtenBy)
        .runBefore(() -> standby.snapshot(attempt, present, before.pinning(present)))
        .thenCompose(_ -> standby.save(progress.pinning(present)))
        .thenCompose(_ -> finish(progress));
  }

  private CompletableFuture<Void> finish(StandbyProgress progress) {
    String present = progress.snapshot();
    var job =
        new TreeTransfer.Job(
            site.directory(),
            Optional.of(present),
            standby.lastRound().snapshot(),
            site.directory());
    TreeTransfer transfer = TreeTransfer.within(site.files(), job);
    return attempt
        .await(
            transfer
                .run(progress.phase(), next -> standby.save(progress.at(next).pinning(present)))
                .exceptionallyCompose(failure -> TransferFailures.named(site, site, failure)),
            transfer::cancel)
        .thenCompose(_ -> standby.save(new Progress("", List.of(present))))
        .thenCompose(_ -> standby.deleteUnusedSnapshots());
  }
}
