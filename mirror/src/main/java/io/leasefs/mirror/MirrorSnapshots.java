package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClient;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The snapshots that a mirror takes of one directory. Taking a snapshot is not fenced, so no name
 * is used twice: a delayed request could otherwise give it other content.
 */
final class MirrorSnapshots {
  private static final Pattern NAME = Pattern.compile("mirror-[0-9]+-[0-9a-f]{12}");

  /** An hour with the default timeout. */
  private static final int MAX_TIMEOUTS = 120;

  /** A promotion may exceed the directory's limit. */
  private static final int MAX_LISTED = 2 * SnapshotApi.MAX_PER_DIRECTORY;

  private final Site site;
  private final FilePath directory;

  MirrorSnapshots(Site site) {
    this.site = site;
    this.directory = site.directory();
  }

  /** The lock whose holder is reading a snapshot, which the mirror then does not delete. */
  private static String readerLock(String name) {
    return "leasefs/" + name;
  }

  /** Does the work if the round is still the last one when its snapshot's lock is held. */
  <T> CompletableFuture<Optional<T>> reading(
      Attempt attempt, Round round, Supplier<CompletableFuture<Optional<T>>> work) {
    LockClient locks = new LockClient(site.edges(), site.router());
    CompletableFuture<Optional<T>> result =
        locks
            .claim(readerLock(round.snapshot()), "", attempt.options.lockSettings(), 0)
            .granted()
            .thenCompose(token ->
                site.state()
                    .thenApply(now -> token != 0 && now.lastRound().equals(Optional.of(round))))
            .thenCompose(held -> held ? work.get() : completedFuture(Optional.empty()));
    return Futures.andFinally(result, locks::close);
  }

  /** The number of snapshots that the mirror has taken, and may delete. */
  CompletableFuture<Long> count() {
    return deletable().thenApply(Stream::count);
  }

  /** The first that was taken of the snapshots that {@link #count} counts. */
  CompletableFuture<Optional<String>> oldest() {
    return deletable()
        .thenApply(all ->
            all.min(Comparator.comparingLong(SnapshotStatus::createdMillis))
                .map(SnapshotStatus::name));
  }

  private CompletableFuture<Stream<SnapshotStatus>> deletable() {
    return list()
        .thenApply(all ->
            all.stream()
                .filter(one -> NAME.matcher(one.name()).matches() && one.lockedMillis() == 0));
  }

  String newName(long round) {
    return "mirror-"
        + round
        + "-"
        + HexFormat.of().toHexDigits(site.edges().random().nextLong(), 12);
  }

  /**
   * The first snapshot of millions of files outlasts a request's timeout. The master continues it,
   * so this keeps asking for the same name. A new round would delete it and start from nothing. An
   * aborted attempt does not ask again.
   */
  CompletableFuture<Void> create(Attempt attempt, String name) {
    return create(attempt, name, MAX_TIMEOUTS);
  }

  private CompletableFuture<Void> create(Attempt attempt, String name, int timeoutsLeft) {
    return site.change((master, id) -> master.createSnapshot(id, directory, name))
        .thenAccept(_ -> {})
        .exceptionallyCompose(failure ->
            switch (Futures.failureOf(failure).code()) {
              case TIMED_OUT, OUTCOME_UNKNOWN ->
                  unlessTaken(
                      name,
                      () ->
                          timeoutsLeft > 1
                              ? attempt
                                  .check()
                                  .thenCompose(_ -> new UnsealableFiles(site).requireNone())
                                  .thenCompose(_ -> create(attempt, name, timeoutsLeft - 1))
                              : failedFuture(failure));
              case ALREADY_EXISTS -> unlessTaken(name, () -> failedFuture(failure));
              default -> failedFuture(failure);
            });
  }

  /** Runs the step if the snapshot does not exist. Fails if the cluster does not answer. */
  private CompletableFuture<Void> unlessTaken(String name, Supplier<CompletableFuture<Void>> step) {
    return list()
        .thenCompose(all ->
            all.stream().anyMatch(one -> one.name().equals(name)) ? Futures.done() : step.get());
  }

  private CompletableFuture<List<SnapshotStatus>> list() {
    return site.ask(master -> master.listSnapshots(directory, false, "", MAX_LISTED));
  }

  /** Gives a snapshot a name under which no mirror deletes it, and returns its path. */
  CompletableFuture<FilePath> keep(String name) {
    String kept = "last-" + name;
    return site.change((master, id) -> master.renameSnapshot(id, directory, name, kept))
        .thenApply(_ -> SnapshotApi.path(directory, kept));
  }

  CompletableFuture<Void> deleteExcept(List<String> used) {
    Predicate<String> unused = NAME.asMatchPredicate().and(name -> !used.contains(name));
    return list()
        .thenApply(all -> all.stream().map(SnapshotStatus::name).filter(unused).toList())
        .thenCompose(names -> Futures.forEach(names, this::deleteUnlessRead));
  }

  private CompletableFuture<Void> deleteUnlessRead(String name) {
    return site.ask(master -> master.getLock(readerLock(name), 0, 0))
        .thenCompose(reader -> reader.isPresent() ? Futures.done() : delete(name));
  }

  /** A snapshot that someone has locked stays until a later round. */
  private CompletableFuture<Void> delete(String name) {
    return Futures.ignoreErrors(
        site.change((master, id) -> master.deleteSnapshot(id, directory, name)),
        ErrorCode.NOT_FOUND,
        ErrorCode.PERMISSION);
  }
}
