package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeComparison;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Compares the snapshots of the last complete round on both sides. A running mirror continues
 * meanwhile, and spares these two snapshots because their reader locks are held.
 */
public final class Verification {
  private static final int MAX_TRIES = 20;
  private static final long PAUSE_NANOS = 250_000_000;

  /** The round that was compared, and what was found. */
  public record Result(Round round, TreeComparison.Totals totals) {}

  private final Attempt attempt;
  private final Site one;
  private final Site other;
  private final boolean readData;
  private final Consumer<TreeComparison.Mismatch> found;

  Verification(
      Attempt attempt,
      Site one,
      Site other,
      boolean readData,
      Consumer<TreeComparison.Mismatch> found) {
    this.attempt = attempt;
    this.one = one;
    this.other = other;
    this.readData = readData;
    this.found = found;
  }

  CompletableFuture<Result> run() {
    return run(MAX_TRIES);
  }

  private CompletableFuture<Result> run(int triesLeft) {
    if (triesLeft == 0) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT,
          one + " and " + other + ": their last rounds differ, or are being verified already",
          "try again after the mirror's next round");
    }
    return Pairing.find(one, other, Pairing.IfNew.REFUSE, attempt.options.settings())
        .thenCompose(
            states -> tryRound(lastRound(one, states.first()), lastRound(other, states.second())))
        .thenCompose(result ->
            result.isPresent()
                ? completedFuture(result.get())
                : attempt.sleep(PAUSE_NANOS).thenCompose(_ -> run(triesLeft - 1)));
  }

  static Round lastRound(Site site, State state) {
    return state
        .lastRound()
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.NOT_FOUND,
                site + ": no round is complete yet",
                "'leasefs mirror status' shows how much of the first copy is left"));
  }

  private CompletableFuture<Optional<Result>> tryRound(Round first, Round second) {
    return first.number() == second.number()
        ? one.snapshots()
            .reading(
                attempt,
                first,
                () -> other.snapshots().reading(attempt, second, () -> compare(first, second)))
        : completedFuture(Optional.empty());
  }

  private CompletableFuture<Optional<Result>> compare(Round first, Round second) {
    return UnreadableSearch.inSnapshot(one, first.snapshot())
        .thenCombine(
            UnreadableSearch.inSnapshot(other, second.snapshot()),
            (originals, copies) ->
                new TreeComparison.Unreadable(
                    Set.copyOf(originals.all()), Set.copyOf(copies.all())))
        .thenCompose(unreadable -> compare(first, second, unreadable));
  }

  private CompletableFuture<Optional<Result>> compare(
      Round first, Round second, TreeComparison.Unreadable unreadable) {
    CompletableFuture<Optional<Result>> result =
        new TreeComparison(one.files(), other.files(), readData, unreadable, found)
            .run(
                SnapshotApi.path(one.directory(), first.snapshot()),
                SnapshotApi.path(other.directory(), second.snapshot()))
            .thenApply(totals -> Optional.of(new Result(first, totals)));
    return attempt.await(result, () -> result.cancel(false));
  }
}
