package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.mirror.tree.ClusterFiles;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One side of a mirror: a directory in a cluster.
 *
 * @param label what messages call it, such as {@code dr:/data}
 */
public record Site(String label, ClusterFiles files, FilePath directory) {
  /** How often a command without the lock starts over after a running service has fenced it. */
  static final int MAX_ADMISSIONS = 5;

  /** Returns the directory's status, if it is mirrored. */
  public CompletableFuture<Optional<Status>> status() {
    return named(mirrors().find(directory));
  }

  /** Returns the files that the last round in this state of a standby does not protect. */
  public CompletableFuture<Gaps> gaps(State state) {
    return gaps(state, _ -> {});
  }

  CompletableFuture<Gaps> gaps(State state, Consumer<String> onUnreadable) {
    return state
        .lastRound()
        .map(round -> UnreadableSearch.inSnapshot(this, round.snapshot(), onUnreadable))
        .orElse(completedFuture(UnreadableFiles.NONE))
        .thenApply(unreadable -> new Gaps(state.gaps(), unreadable));
  }

  /** Returns the number of files in the directory, or 0 if it does not exist. */
  public CompletableFuture<Long> countFiles() {
    return usage(directory).thenApply(found -> found.map(Usage::files).orElse(0L));
  }

  /** Returns the number of the mirror's own snapshots that are not locked. */
  public CompletableFuture<Long> countSnapshots() {
    return snapshots().count();
  }

  /**
   * Fences a running mirror, makes the directory an ordinary one, and deletes the mirror's
   * snapshots. If a standby holds part of a round, the snapshot of its last complete round is kept,
   * and its path returned. So is the snapshot from before a standby's gaps.
   */
  public CompletableFuture<Optional<FilePath>> end() {
    return logEnd(MAX_ADMISSIONS)
        .thenCompose(side ->
            side.keepSnapshotBeforeGaps()
                .thenCompose(older -> keepIfNeeded(side).thenApply(last -> last.or(() -> older))))
        .thenCompose(kept -> snapshots().deleteExcept(List.of()).thenApply(_ -> kept));
  }

  private CompletableFuture<Side> logEnd(int admissionsLeft) {
    return state()
        .thenCompose(state -> Side.admit(this, state, state.settings()))
        .thenCompose(side -> named(mirrors().end(side.state())).thenApply(_ -> side))
        .exceptionallyCompose(failure ->
            admissionsLeft > 1 && Futures.failureOf(failure).code() == ErrorCode.FENCED
                ? logEnd(admissionsLeft - 1)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<Optional<FilePath>> keepIfNeeded(Side side) {
    State state = side.state();
    return state.role().receives()
            && state.lastRound().isPresent()
            && StandbyProgress.of(state).stage() != StandbyProgress.Stage.IDLE
        ? snapshots().keep(side.lastRound().snapshot()).thenApply(Optional::of)
        : completedFuture(Optional.empty());
  }

  @Override
  public String toString() {
    return label;
  }

  CompletableFuture<State> state() {
    return status().thenApply(found -> found.orElseThrow(this::notMirrored).state());
  }

  /** Returns the failure of a command that needs this directory to be mirrored. */
  public LeaseFsException notMirrored() {
    return new LeaseFsException(
        ErrorCode.NOT_FOUND,
        label + ": is not mirrored",
        "'leasefs mirror status " + prefix() + "/' lists the mirrored directories of that cluster");
  }

  /** Rewords a failure of this site's cluster, so that it says which of the two has failed. */
  LeaseFsException name(LeaseFsException failure) {
    if (failure.path() == null) {
      return failure.saying(label + ": " + failure.getMessage());
    }
    return prefix().isEmpty() ? failure : failure.saying(prefix() + failure.getMessage());
  }

  <T> CompletableFuture<T> named(CompletableFuture<T> request) {
    return request.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(name(Futures.failureOf(failure))));
  }

  /** What precedes a path of this cluster, such as {@code dr:}. Empty for the current cluster. */
  private String prefix() {
    return label.startsWith("/") ? "" : label.split(":/", 2)[0] + ":";
  }

  <T> CompletableFuture<T> ask(Function<MasterApi, CompletableFuture<T>> question) {
    return named(router().ask("a request of the mirror", question));
  }

  <T> CompletableFuture<T> askAdmin(Function<AdminApi, CompletableFuture<T>> question) {
    return named(router().askAdmin("a request of the mirror", 0, question));
  }

  CompletableFuture<FileStatus> stat(FilePath path) {
    return ask(master -> master.stat(path));
  }

  CompletableFuture<Optional<FileStatus>> find(FilePath path) {
    return named(files.find(path));
  }

  /** Empty if the path does not exist. */
  CompletableFuture<Optional<Usage>> usage(FilePath path) {
    return find(path)
        .thenCompose(found ->
            found.isEmpty()
                ? completedFuture(Optional.empty())
                : ask(master -> master.usage(path)).thenApply(Optional::of));
  }

  /** Applies changes to one path in one step. */
  CompletableFuture<Void> apply(FilePath path, PathChange... changes) {
    return named(files.apply(Stream.of(changes).map(it -> it.at(path)).toList()))
        .thenAccept(_ -> {});
  }

  /** Resolves a relative path, which may be empty. */
  static FilePath below(FilePath root, String path) {
    return path.isEmpty() ? root : new FilePath((root.isRoot() ? "" : root.text()) + "/" + path);
  }

  <T> CompletableFuture<T> change(BiFunction<MasterApi, RequestId, CompletableFuture<T>> change) {
    return named(router().change("a change by the mirror", change));
  }

  CompletableFuture<Status> pair(MirrorStep.Pair step) {
    return named(mirrors().pair(directory, step));
  }

  CompletableFuture<Status> step(State from, MirrorStep step) {
    return named(mirrors().step(from, step));
  }

  CompletableFuture<Peer> identity() {
    return named(router().greeting())
        .thenApply(greeting -> new Peer(greeting.clusterId(), directory));
  }

  CompletableFuture<Boolean> isEmpty() {
    return ask(master -> master.list(directory, "", 1)).thenApply(List::isEmpty);
  }

  CompletableFuture<Boolean> hasChunk(FilePath file, Predicate<ChunkLayout> wanted) {
    return find(file)
        .thenCompose(found ->
            found.filter(entry -> !entry.isDirectory() && !entry.isSymlink()).isEmpty()
                ? completedFuture(false)
                : hasChunk(file, wanted, 0));
  }

  private CompletableFuture<Boolean> hasChunk(
      FilePath file, Predicate<ChunkLayout> wanted, int fromIndex) {
    return named(files.layout(file, fromIndex))
        .thenCompose(page -> {
          boolean found = page.chunks().stream().anyMatch(wanted);
          return found || page.complete()
              ? completedFuture(found)
              : hasChunk(file, wanted, page.nextIndex());
        });
  }

  MasterRouter router() {
    return files.router();
  }

  ClientEdges edges() {
    return files.edges();
  }

  RoutedMirrors mirrors() {
    return new RoutedMirrors(router());
  }

  MirrorSnapshots snapshots() {
    return new MirrorSnapshots(this);
  }
}
