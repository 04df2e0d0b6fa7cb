package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.done;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Puts the right file at one name in the target.
 *
 * <p>A file that cannot be kept or updated is built in the staging directory, and gets its
 * attributes and its name in one step. A file with several names keeps an extra one there until the
 * job ends, from which this run or a later one links the others.
 */
final class FilePlacer {
  private record Name(Side entry, FilePath path) {}

  private final Transfer transfer;
  private final ClusterCalls target;
  private final Staging staging;
  private final FileContents contents;
  private final ReplicationRule replication;

  /** The newest task of each file with several names that has one running, by origin. */
  private final Map<Long, CompletableFuture<Void>> running = new HashMap<>();

  /** For a file with the most names possible, the one that the extra name must make way for. */
  private final Map<Long, Name> lastNames = new TreeMap<>();

  FilePlacer(Transfer transfer, FileContents contents, ReplicationRule replication) {
    this.transfer = transfer;
    this.target = transfer.target();
    this.staging = transfer.staging();
    this.contents = contents;
    this.replication = replication;
  }

  CompletableFuture<Void> place(Side entry, FilePath path, boolean knownFree) {
    Counters.Share share = transfer.counters().new Share(entry);
    CompletableFuture<Void> placed =
        entry.status().hasOtherNames()
            ? inTurn(entry.origin(), () -> placeLink(entry, path, share))
            : placeOnlyName(entry, path, knownFree, share);
    return placed.thenRun(
        () -> {
          share.setLeft(0);
          transfer.counters().files.incrementAndGet();
        });
  }

  /** Call it when all names have been placed. */
  CompletableFuture<Void> finish() {
    return ForEach.run(
        transfer.steps(), Cursor.of(lastNames.values().iterator()), 1, this::placeLastName);
  }

  private CompletableFuture<Void> placeOnlyName(
      Side entry, FilePath path, boolean knownFree, Counters.Share share) {
    CompletableFuture<Optional<FileStatus>> found =
        knownFree ? completedFuture(Optional.empty()) : target.find(path);
    return found
        .thenCompose(
            present ->
                present.isEmpty() && entry.counterpart().isPresent()
                    ? transfer.unstage(entry, path).thenCompose(_ -> target.find(path))
                    : found)
        .thenCompose(present -> updateOrBuild(entry, present, path, share))
        .thenAccept(_ -> {});
  }

  private CompletableFuture<Void> inTurn(long origin, Supplier<CompletableFuture<Void>> task) {
    CompletableFuture<Void> mine =
        running.getOrDefault(origin, done()).thenCompose(_ -> task.get());
    running.put(origin, mine);
    return mine.whenComplete((_, _) -> running.remove(origin, mine));
  }

  private CompletableFuture<Void> placeLink(Side entry, FilePath path, Counters.Share share) {
    return linkFrom(staging.linked(entry.status()), entry, path)
        .thenCompose(built -> built ? done() : placeLinkOfOldFile(entry, path, share));
  }

  private CompletableFuture<Void> placeLinkOfOldFile(
      Side entry, FilePath path, Counters.Share share) {
    FilePath linked = staging.linked(entry.status());
    FilePath moved = staging.moved(entry);
    return target
        .find(path)
        .thenCompose(present -> present.isPresent() ? completedFuture(present) : target.find(moved))
        .thenCompose(present -> updateOrBuild(entry, present, linked, share))
        .thenCompose(updated -> linkFrom(updated ? moved : linked, entry, path))
        .thenAccept(_ -> {});
  }

  /** Makes the path a name of the staged file. Completes with false if there is no such file. */
  private CompletableFuture<Boolean> linkFrom(FilePath staged, Side entry, FilePath path) {
    return target
        .find(staged)
        .thenCompose(
            file ->
                file.isEmpty()
                    ? completedFuture(false)
                    : link(file.get(), entry, path).thenApply(_ -> true));
  }

  private CompletableFuture<?> link(FileStatus staged, Side entry, FilePath path) {
    return target
        .find(path)
        .thenCompose(
            present -> {
              if (present.isPresent()) {
                return present.get().id().equals(staged.id())
                    ? done()
                    : target.delete(path).thenCompose(_ -> addName(staged, entry, path));
              }
              return addName(staged, entry, path);
            });
  }

  private CompletableFuture<Void> addName(FileStatus staged, Side entry, FilePath path) {
    if (staged.details().links() >= PathChange.CreateLink.MAX_NAMES
        && lastNames.putIfAbsent(entry.origin(), new Name(entry, path)) == null) {
      return done();
    }
    return target.apply(path, new PathChange.CreateLink(staged.path())).thenAccept(_ -> {});
  }

  private CompletableFuture<Void> placeLastName(Name last) {
    FileStatus wanted = last.entry().status();
    return target
        .move(staging.linked(wanted), last.path())
        .thenCompose(moved -> moved ? done() : transfer.unstage(last.entry(), last.path()))
        .thenCompose(_ -> transfer.source().stat(wanted.path().parent()))
        .thenCompose(directory -> transfer.copyAttributes(directory, last.path().parent()));
  }

  /** Completes with true if the present file stays, and with false if it has built another. */
  private CompletableFuture<Boolean> updateOrBuild(
      Side entry, Optional<FileStatus> present, FilePath builtPath, Counters.Share share) {
    FileStatus wanted = entry.status();
    return present
        .map(copy -> contents.update(entry, copy, share))
        .orElseGet(() -> completedFuture(false))
        .thenCompose(
            current -> {
              if (current && hasRightNames(entry, present.orElseThrow())) {
                return updateAttributes(entry, present.orElseThrow().path()).thenApply(_ -> true);
              }
              return contents
                  .build(wanted, present.filter(_ -> current), share)
                  .thenCompose(staged -> publish(wanted, staged, builtPath))
                  .thenApply(_ -> false);
            });
  }

  /** Only the old snapshot can vouch for the other names of a file. */
  private static boolean hasRightNames(Side entry, FileStatus copy) {
    return entry.counterpart().isPresent()
        || !(entry.status().hasOtherNames() || copy.hasOtherNames());
  }

  private CompletableFuture<Void> updateAttributes(Side entry, FilePath path) {
    FileStatus wanted = entry.status();
    CompletableFuture<?> replicated = done();
    if (entry.counterpart().orElse(wanted).replication() != wanted.replication()) {
      Optional<Integer> replicas = Optional.of(replication.of(wanted));
      var change = new PathChange.SetAttributes(replicas, Optional.empty(), Optional.empty());
      replicated = target.apply(path, change);
    }
    return replicated
        .thenCompose(_ -> transfer.copyAttributes(wanted, path))
        // The copy's content version is certain only once it has an extended attribute.
        .thenCompose(_ -> S3Stamp.isOn(wanted) ? transfer.copyAttributes(wanted, path) : done());
  }

  private CompletableFuture<Void> publish(FileStatus wanted, FileStatus staged, FilePath path) {
    List<PathChange.At> changes = new ArrayList<>(Attributes.changes(wanted, staged));
    changes.add(new PathChange.Rename(path, PathChange.Rename.Mode.OVERWRITE).at(staged.path()));
    // A file that was written under a fenced lock cannot be replaced, but it can be deleted.
    return target
        .applyAll(changes)
        .exceptionallyCompose(
            failure ->
                Futures.failureOf(failure).code() == ErrorCode.FENCED
                    ? target.delete(path).thenCompose(_ -> target.applyAll(changes))
                    : failedFuture(failure));
  }
}
