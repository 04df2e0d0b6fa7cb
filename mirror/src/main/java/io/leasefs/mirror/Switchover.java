package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorStep;
import java.util.concurrent.CompletableFuture;

/** Reverses the roles of two reachable sides without losing a write. */
final class Switchover {
  private final Attempt attempt;
  private final Direction direction;
  private final Side source;
  private final Rounds rounds;

  Switchover(Attempt attempt, Direction direction, Rounds rounds) {
    this.attempt = attempt;
    this.direction = direction;
    this.source = direction.source();
    this.rounds = rounds;
  }

  /** Sends most changes first, so that the time in which neither side is writable is short. */
  CompletableFuture<Direction> run() {
    return rounds
        .catchUp()
        .thenAccept(this::requireComplete)
        .thenCompose(_ -> handOver())
        .thenCompose(_ -> direction.takeOver());
  }

  private CompletableFuture<Void> handOver() {
    attempt.notice("making " + source.site + " read-only, and sending its last changes");
    CompletableFuture<Void> demoted =
        source
            .step(new MirrorStep.Freeze())
            .thenCompose(_ -> rounds.untilRepaired())
            .thenAccept(this::requireComplete)
            .thenCompose(_ -> demote());
    return demoted.exceptionallyCompose(_ -> Futures.andFinally(demoted, this::thaw));
  }

  private void requireComplete(Gaps gaps) {
    gaps.requireNone(direction.standby().site);
    rounds.requireRootNotNarrowed();
  }

  private CompletableFuture<Void> demote() {
    State frozen = source.state();
    return source.step(
        new MirrorStep.Demote(
            frozen.epoch() + 1, frozen.lastRound(), StandbyProgress.SWITCHED.pinning()));
  }

  /** Takes a new token first, so that a delayed demotion cannot follow new writes. */
  private CompletableFuture<Void> thaw() {
    return Side.admit(source.site, source.state(), source.state().settings())
        .thenCompose(side -> side.step(new MirrorStep.Thaw()))
        .thenRun(() -> attempt.notice(source.site + " stays the source"));
  }
}
