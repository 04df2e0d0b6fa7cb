package io.leasefs.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The two sides of a mirror, in their present roles. */
record Direction(Side source, Side standby) {
  /** Finds the roles, and finishes any change of roles that only one side has logged. */
  static CompletableFuture<Direction> settle(Attempt attempt, Side one, Side other) {
    Pairing.checkNotPromoting(one.site, one.state());
    Pairing.checkNotPromoting(other.site, other.state());
    long ahead = one.state().epoch() - other.state().epoch();
    if (ahead < 0 || (ahead == 0 && isStandby(one) && !isStandby(other))) {
      return settle(attempt, other, one);
    }
    if (ahead == 0 && !isStandby(one) && isStandby(other)) {
      Direction direction = new Direction(one, other);
      return direction.thaw(attempt).thenCompose(_ -> direction.recordLastRound());
    }
    if (ahead == 1 && isStandby(one) && isStandby(other) && one.rounds() == other.rounds()) {
      attempt.notice("finishing an interrupted switch to " + other.site);
      return new Direction(one, other).takeOver();
    }
    if (ahead > 0 && !isStandby(one)) {
      return new Direction(one, other).demoteFormerSource(attempt);
    }
    throw mismatch(one, other);
  }

  /** Makes the standby the source, after the source has been demoted. */
  CompletableFuture<Direction> takeOver() {
    return standby
        .step(new MirrorStep.TakeOver(Progress.NONE))
        .thenApply(_ -> new Direction(/* source= */ standby, /* standby= */ source));
  }

  /** Needs no new round, because users may first have to delete a file that makes rounds fail. */
  CompletableFuture<Direction> endUnwantedLease() {
    State state = source.state();
    if (state.settings().maxLagNanos() > 0 || state.leaseNanos() == 0) {
      return completedFuture(this);
    }
    if (source.rounds() == 0) {
      return withdrawLease().thenApply(_ -> this);
    }
    var grant = new MirrorStep.Grant(source.lastRound(), state.progress(), 0, List.of(), 0);
    return standby
        .step(new MirrorStep.Complete(standby.lastRound(), standby.state().progress(), 0))
        .thenCompose(_ -> source.step(grant))
        .thenApply(_ -> this);
  }

  /**
   * Ends a lease that the first round has started before it failed. The standby has no round
   * either, so it has promised nothing, and this mirror's admission has fenced a delayed one.
   */
  private CompletableFuture<Void> withdrawLease() {
    return source.step(new MirrorStep.Restrict(0, List.of()));
  }

  private CompletableFuture<Void> thaw(Attempt attempt) {
    if (source.state().role() != Role.FROZEN) {
      return Futures.done();
    }
    attempt.notice("a switch was interrupted; " + source.site + " stays the source");
    return source.step(new MirrorStep.Thaw());
  }

  /** A mirror may have died between logging a round on the standby and on the source. */
  private CompletableFuture<Direction> recordLastRound() {
    if (source.rounds() == standby.rounds()) {
      return completedFuture(this);
    }
    Round round = commonRound(source, standby);
    return source
        .step(new MirrorStep.Grant(round, Progress.NONE, source.state().leaseNanos(), List.of(), 0))
        .thenApply(_ -> this);
  }

  private CompletableFuture<Direction> demoteFormerSource(Attempt attempt) {
    var demote =
        new MirrorStep.Demote(
            source.state().epoch(),
            Optional.of(commonRound(standby, source)),
            StandbyProgress.DIVERGED.pinning());
    attempt.notice(source.site + " has been promoted, so " + standby.site + " becomes its standby");
    return standby.step(demote).thenApply(_ -> this);
  }

  /** The receiver's last round, with the snapshot from which the sender sent it. */
  private static Round commonRound(Side sender, Side receiver) {
    if (sender.rounds() == receiver.rounds()) {
      return sender.lastRound();
    }
    List<String> sending = sender.state().progress().pinned();
    if (isStandby(sender) || sender.rounds() + 1 != receiver.rounds() || sending.isEmpty()) {
      throw mismatch(sender, receiver);
    }
    return new Round(receiver.rounds(), sending.getFirst(), receiver.lastRound().takenMillis());
  }

  private static boolean isStandby(Side side) {
    return side.state().role() == Role.STANDBY;
  }

  private static LeaseFsException mismatch(Side one, Side other) {
    return invalid(
        describe(one) + " and " + describe(other) + " do not match: one has lost metadata",
        Pairing.START_AGAIN);
  }

  private static String describe(Side side) {
    return side.site + " (epoch " + side.state().epoch() + ", round " + side.rounds() + ")";
  }
}
