package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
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
  private final Suspects suspects;
  private final ReplicationRule replication;
  private final SkippedFiles skippedFiles;
  private final Turns linkTurns = new Turns();

  /** For a file with the most names possible, the one that the extra name must make way for. */
  private final Map<Long, Name> lastNames = new TreeMap<>();

  FilePlacer(
      Transfer transfer, FileContents contents, Suspects suspects, ReplicationRule replication) {
    this.transfer = transfer;
    this.target = transfer.target();
    this.staging = transfer.staging();
    this.contents = contents;
    this.suspects = suspects;
    this.skippedFiles = new SkippedFiles(transfer);
    this.replication = replication;
  }

  CompletableFuture<Void> place(Side entry, FilePath path, boolean knownFree) {
    Counters.Share share = transfer.counters().new Share(entry);
    CompletableFuture<Void> placed =
        entry.status().hasOtherNames()
            ? linkTurns.run(
                entry.status().id(), () -> orSkip(entry, path, () -> placeLink(entry, path, share)))
            : orSkip(entry, path, () -> placeOnlyName(entry, path, knownFree, share));
    return placed.thenRun(() -> share.setLeft(0));
  }

  /** Call it when all names have been placed. */
  CompletableFuture<Void> finish() {
    return transfer.forEach(lastNames.values(), 1, this::placeLastName);
  }

  private CompletableFuture<Void> orSkip(
      Side entry, FilePath path, Supplier<CompletableFuture<Void>> placing) {
    FileStatus wanted = entry.status();
    if (skippedFiles.isKnown(wanted) && skippedFiles.add(wanted)) {
      return keepOutdated(entry, path);
    }
    return suspects
        .note(entry)
        .thenCompose(_ -> placing.get())
        .thenRun(() -> transfer.counters().files.incrementAndGet())
        .exceptionallyCompose(failure ->
            skippedFiles
                .cannotBeCopied(wanted)
                .thenCompose(leftOut ->
                    leftOut && skippedFiles.add(wanted)
                        ? keepOutdated(entry, path)
                        : failedFuture(failure)));
  }

  private CompletableFuture<Void> keepOutdated(Side entry, FilePath path) {
    return target
        .delete(staging.part(entry.status()))
        .thenCompose(_ -> findCopy(entry, path, false))
        .thenCompose(copy ->
            copy.isEmpty()
                ? done()
                : skippedFiles
                    .keep(entry, copy.get())
                    .thenCompose(_ -> bringTo(path, entry, copy.get())));
  }

  /** The present copy is at its path, or {@link DetachPhase} has moved it. */
  private CompletableFuture<Optional<FileStatus>> findCopy(
      Side entry, FilePath path, boolean knownFree) {
    CompletableFuture<Optional<FileStatus>> found =
        knownFree ? completedFuture(Optional.empty()) : target.find(path);
    return found.thenCompose(present ->
        present.isEmpty() && entry.counterpart().isPresent()
            ? target.find(staging.moved(entry))
            : found);
  }

  private CompletableFuture<Void> bringTo(FilePath path, Side entry, FileStatus copy) {
    if (copy.path().equals(path)) {
      return done();
    }
    return entry.status().hasOtherNames()
        ? linkFrom(copy.path(), entry, path).thenAccept(_ -> {})
        : transfer.unstage(entry, path);
  }

  /**
   * A file moves last, because its new parents may admit users who must not see its old content.
   */
  private CompletableFuture<Void> placeOnlyName(
      Side entry, FilePath path, boolean knownFree, Counters.Share share) {
    return findCopy(entry, path, knownFree)
        .thenCompose(present ->
            updateOrBuild(entry, present, path, share)
                .thenCompose(updated -> {
                  if (present.isEmpty() || present.get().path().equals(path)) {
                    return done();
                  }
                  return updated
                      ? transfer.unstage(entry, path)
                      : target.delete(present.get().path()).thenAccept(_ -> {});
                }));
  }

  private CompletableFuture<Void> placeLink(Side entry, FilePath path, Counters.Share share) {
    return linkFrom(staging.linked(entry.status()), entry, path)
        .thenCompose(built -> built ? done() : placeLinkOfOldFile(entry, path, share));
  }

  private CompletableFuture<Void> placeLinkOfOldFile(
      Side entry, FilePath path, Counters.Share share) {
    FilePath linked = staging.linked(entry.status());
    FilePath moved = staging.moved(entry);
    return findCopy(entry, path, false)
        .thenCompose(present -> updateOrBuild(entry, present, linked, share))
        .thenCompose(updated -> linkFrom(updated ? moved : linked, entry, path))
        .thenAccept(_ -> {});
  }

  /** Makes the path a name of the staged file. Completes with false if there is no such file. */
  private CompletableFuture<Boolean> linkFrom(FilePath staged, Side entry, FilePath path) {
    return target
        .find(staged)
        .thenCompose(file ->
            file.isEmpty()
                ? completedFuture(false)
                : link(file.get(), entry, path).thenApply(_ -> true));
  }

  private CompletableFuture<?> link(FileStatus staged, Side entry, FilePath path) {
    return target
        .find(path)
        .thenCompose(present -> {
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
        && lastNames.putIfAbsent(entry.status().id().value(), new Name(entry, path)) == null) {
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
    return contents
        .provide(entry, present, share)
        .thenCompose(file -> {
          boolean kept = present.filter(copy -> copy.id().equals(file.id())).isPresent();
          if (kept && hasRightNames(entry, file)) {
            return updateAttributes(entry, file).thenApply(_ -> true);
          }
          return (kept ? contents.cloneOf(file, wanted, share) : completedFuture(file))
              .thenCompose(staged -> publish(wanted, staged, present, builtPath))
              .thenApply(_ -> false);
        });
  }

  /** Only the old snapshot can vouch for the other names of a file. */
  private static boolean hasRightNames(Side entry, FileStatus copy) {
    return entry.counterpart().isPresent()
        || !(entry.status().hasOtherNames() || copy.hasOtherNames());
  }

  private CompletableFuture<Void> updateAttributes(Side entry, FileStatus copy) {
    FileStatus wanted = entry.status();
    FilePath path = copy.path();
    boolean changed = entry.counterpart().orElse(wanted).replication() != wanted.replication();
    return target
        .applyAll(changed ? replicate(wanted, copy, Optional.of(copy)) : List.of())
        .thenCompose(_ -> transfer.copyAttributes(wanted, path))
        // The copy's content version is certain only once it has an extended attribute.
        .thenCompose(_ -> S3Stamp.isOn(wanted) ? transfer.copyAttributes(wanted, path) : done());
  }

  /** Nothing that users do at the source takes replicas away from a file in another cluster. */
  private List<PathChange.At> replicate(
      FileStatus wanted, FileStatus file, Optional<FileStatus> before) {
    int least = transfer.sameCluster() ? 0 : before.map(FileStatus::replication).orElse(0);
    int replicas = Math.max(least, replication.of(wanted));
    var change =
        new PathChange.SetAttributes(Optional.of(replicas), Optional.empty(), Optional.empty());
    return replicas == file.replication() || wanted.isSymlink()
        ? List.of()
        : List.of(change.at(file.path()));
  }

  private CompletableFuture<Void> publish(
      FileStatus wanted, FileStatus staged, Optional<FileStatus> replaced, FilePath path) {
    List<PathChange.At> changes = new ArrayList<>(replicate(wanted, staged, replaced));
    changes.addAll(Attributes.changes(wanted, staged));
    changes.add(new PathChange.Rename(path, PathChange.Rename.Mode.OVERWRITE).at(staged.path()));
    // A file that was written under a fenced lock cannot be replaced, but it can be deleted.
    return target
        .applyAll(changes)
        .exceptionallyCompose(
            Futures.onError(
                ErrorCode.FENCED,
                () -> target.delete(path).thenCompose(_ -> target.applyAll(changes))));
  }
}
