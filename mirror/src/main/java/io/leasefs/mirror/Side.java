package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A site that has admitted this mirror. Its steps are logged one after another.
 *
 * <p>A step that has failed may still take effect, so all later steps fail too. The mirror must be
 * admitted again, which fences that step and returns the true state.
 */
final class Side {
  final Site site;
  private volatile Status status;

  // Guarded by this.
  private CompletableFuture<Void> lastStep = Futures.done();

  private Side(Site site, Status status) {
    this.site = site;
    this.status = status;
  }

  /** Fails with FENCED if another mirror has been admitted since {@code seen}. */
  static CompletableFuture<Side> admit(Site site, State seen, MirrorApi.Settings settings) {
    return site.step(seen, new MirrorStep.Admit(settings))
        .thenApply(status -> new Side(site, status));
  }

  /** The status after the last step. */
  Status status() {
    return status;
  }

  State state() {
    return status.state();
  }

  /** Whether no step of this mirror has replaced the token, or may be replacing it. */
  synchronized boolean keepsToken(long token) {
    return lastStep.isDone() && state().token() == token;
  }

  Round lastRound() {
    return state().lastRound().orElseThrow();
  }

  /** The number of the last complete round; 0 if there is none. */
  long rounds() {
    return state().lastRound().map(Round::number).orElse(0L);
  }

  CompletableFuture<Void> save(Progress progress) {
    return step(new MirrorStep.Save(progress, /* knowsAcls= */ true));
  }

  CompletableFuture<Void> step(MirrorStep step) {
    return stepIfNeeded(() -> Optional.of(step));
  }

  /** Chooses a step when all earlier ones have been logged. */
  CompletableFuture<Void> stepIfNeeded(Supplier<Optional<MirrorStep>> choice) {
    CompletableFuture<Void> logged = new CompletableFuture<>();
    CompletableFuture<Void> previous;
    synchronized (this) {
      previous = lastStep;
      lastStep = logged;
    }
    Futures.pass(
        previous.thenCompose(_ -> choice.get().map(this::send).orElseGet(Futures::done)), logged);
    return logged;
  }

  private CompletableFuture<Void> send(MirrorStep step) {
    return site.step(state(), step).thenAccept(after -> status = after);
  }

  /** Waits until no former writer can change the directory. */
  CompletableFuture<Void> awaitDrained(Attempt attempt) {
    return status.draining() ? await(attempt, now -> !now.draining()) : Futures.done();
  }

  CompletableFuture<Void> await(Attempt attempt, Predicate<Status> condition) {
    return attempt.until(
        () -> site.status().thenApply(now -> condition.test(now.orElseThrow(site::notMirrored))));
  }

  /**
   * Takes a snapshot that {@code pinning} names. Its name is logged first, so that a former mirror
   * cannot delete it, and leftovers go before it, so that failures do not pile up snapshots.
   */
  CompletableFuture<Void> snapshot(Attempt attempt, String name, Progress pinning) {
    return save(pinning)
        .thenCompose(_ -> deleteUnusedSnapshots())
        .thenCompose(_ -> site.snapshots().create(attempt, name));
  }

  CompletableFuture<Void> deleteUnusedSnapshots() {
    List<String> used = usedSnapshots();
    return snapshotBeforeGaps()
        .thenAccept(name -> name.ifPresent(used::add))
        .thenCompose(_ -> site.snapshots().deleteExcept(used));
  }

  /** Hands the snapshot from before the gaps to the users, when no round will close those gaps. */
  CompletableFuture<Optional<FilePath>> keepSnapshotBeforeGaps() {
    return snapshotBeforeGaps()
        .thenCompose(name ->
            name.isPresent()
                ? site.snapshots().keep(name.get()).thenApply(Optional::of)
                : CompletableFuture.completedFuture(Optional.empty()));
  }

  /**
   * A round that skips a file still deletes those that the file has replaced. A standby therefore
   * keeps its oldest snapshot, which has them, until a round skips nothing.
   */
  private CompletableFuture<Optional<String>> snapshotBeforeGaps() {
    List<String> used = usedSnapshots();
    return state().role().receives() && !state().gaps().isEmpty()
        ? site.snapshots().oldest().thenApply(name -> name.filter(one -> !used.contains(one)))
        : CompletableFuture.completedFuture(Optional.empty());
  }

  private List<String> usedSnapshots() {
    State state = state();
    List<String> used = new ArrayList<>(state.progress().pinned());
    state.lastRound().ifPresent(round -> used.add(round.snapshot()));
    return used;
  }
}
