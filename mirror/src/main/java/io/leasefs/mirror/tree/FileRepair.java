package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Replaces files that have lost data with their copies in a snapshot of another cluster. Users may
 * write meanwhile: a file is replaced only if it has not changed, and it moves to the trash.
 */
public final class FileRepair {
  private static final int FILES_IN_FLIGHT = 8;

  /** What has become of a damaged file. */
  public enum Outcome {
    REPAIRED("repaired"),
    REPLACED_BY_OLDER("replaced with the standby's older version"),
    ONLY_OLDER("not repaired: the standby has only an older version"),
    NO_COPY("not repaired: the standby has no readable copy"),
    IN_USE("not repaired: it is in use, or has just changed");

    private final String text;

    Outcome(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }

    public boolean isReadable() {
      return this == REPAIRED || this == REPLACED_BY_OLDER;
    }
  }

  /**
   * A damaged file.
   *
   * @param names its paths, which are several if it has hard links
   * @param copies where the snapshot may have a readable copy
   */
  public record Damaged(FileStatus status, List<FilePath> names, List<FilePath> copies) {}

  private final Steps steps;
  private final Transfer transfer;
  private final ClusterCalls backup;
  private final ClusterCalls target;
  private final boolean acceptOlder;

  /**
   * Prepares one run.
   *
   * @param job names the snapshot
   * @param staging a directory in the damaged cluster, which the run creates and deletes
   */
  public FileRepair(
      ClusterFiles from,
      ClusterFiles to,
      TreeTransfer.Job job,
      FilePath staging,
      boolean acceptOlder) {
    this.steps = new Steps(to.edges());
    this.backup = new ClusterCalls(steps, from);
    this.target = new ClusterCalls(steps, to);
    this.transfer =
        new Transfer(
            job,
            /* sameCluster= */ false,
            steps,
            new TreeWalk(steps),
            backup,
            target,
            new Staging(staging),
            new Counters());
    this.acceptOlder = acceptOlder;
  }

  /** The listener gets one file at a time, and must not block. */
  public CompletableFuture<Void> run(List<Damaged> files, BiConsumer<Damaged, Outcome> listener) {
    FilePath staging = transfer.staging().directory();
    return steps.start(() ->
        target
            .delete(staging)
            .thenCompose(_ -> transfer.createStaging())
            .thenCompose(_ ->
                transfer.forEach(
                    files,
                    FILES_IN_FLIGHT,
                    file -> repair(file).thenAccept(outcome -> listener.accept(file, outcome))))
            .thenCompose(_ -> target.delete(staging))
            .thenAccept(_ -> {}));
  }

  /** Makes the run fail with BUSY, unless it ends first. */
  public void cancel() {
    steps.later(() -> steps.stop(Steps.cancelled()));
  }

  private CompletableFuture<Outcome> repair(Damaged file) {
    return tolerate(
            findCopy(file.copies())
                .thenCompose(copy ->
                    copy.isEmpty()
                        ? completedFuture(Outcome.NO_COPY)
                        : repairFrom(file, copy.get())),
            ErrorCode.NOT_FOUND,
            ErrorCode.ALREADY_EXISTS,
            ErrorCode.FILE_IN_USE,
            ErrorCode.FENCED)
        .thenApply(outcome -> outcome.orElse(Outcome.IN_USE));
  }

  private CompletableFuture<Optional<FileStatus>> findCopy(List<FilePath> paths) {
    CompletableFuture<Optional<FileStatus>> found = completedFuture(Optional.empty());
    for (FilePath path : paths) {
      found = found.thenCompose(copy -> copy.isPresent() ? completedFuture(copy) : findFile(path));
    }
    return found;
  }

  private CompletableFuture<Optional<FileStatus>> findFile(FilePath path) {
    return backup.findFile(path).thenApply(found -> found.filter(entry -> !entry.isSymlink()));
  }

  private CompletableFuture<Outcome> repairFrom(Damaged file, FileStatus copy) {
    return Futures.afterBoth(
        target.chunks(file.status().path()),
        backup.sealedChunks(copy.path()),
        (lost, kept) -> {
          boolean same =
              lost.isSealed()
                  && lost.hasChecksumOf(kept)
                  && Attributes.sameTimeAndLength(file.status(), copy);
          if (!same && !acceptOlder) {
            return completedFuture(Outcome.ONLY_OLDER);
          }
          return tolerate(fetch(file, copy), ErrorCode.CORRUPT)
              .thenCompose(staged ->
                  staged.isEmpty()
                      ? completedFuture(Outcome.NO_COPY)
                      : replace(file, staged.get(), same ? Optional.empty() : Optional.of(copy)));
        });
  }

  /** Files that were one at the time of the snapshot need a staging directory each. */
  private CompletableFuture<FileStatus> fetch(Damaged file, FileStatus copy) {
    Transfer own = transfer.stagingIn(transfer.staging().part(file.status()));
    var sender = new FileSender(own, new Throttle(steps, 0), _ -> file.status().replication());
    Counters.Share share =
        own.counters().new Share(new Side(copy, 0, Optional.empty(), /* sameChunks= */ false));
    return own.createStaging().thenCompose(_ -> sender.send(copy, share));
  }

  /** An older version has its own times and extended attributes, but the present permissions. */
  private CompletableFuture<Outcome> replace(
      Damaged file, FileStatus staged, Optional<FileStatus> older) {
    return target
        .stat(file.status().path())
        .thenCompose(present -> {
          List<PathChange.At> changes =
              new ArrayList<>(Attributes.changesExceptAccess(older.orElse(present), staged));
          changes.addAll(Attributes.accessChanges(present, staged));
          return target.applyAll(changes);
        })
        .thenCompose(_ -> transfer.forEach(file.names(), 1, name -> publish(file, staged, name)))
        .thenApply(_ -> older.isEmpty() ? Outcome.REPAIRED : Outcome.REPLACED_BY_OLDER);
  }

  private CompletableFuture<Void> publish(Damaged file, FileStatus staged, FilePath name) {
    FileStatus old = file.status();
    List<PathChange.At> group = new ArrayList<>();
    group.add(
        new PathChange.Require(
                old.id(), Optional.of(old.details().contentVersion()), Optional.empty())
            .at(name));
    boolean last = name.equals(file.names().getLast());
    FilePath moved = last ? staged.path() : staged.path().parent().child("link");
    group.add(new PathChange.Require(staged.id(), Optional.empty(), Optional.empty()).at(moved));
    group.add(new PathChange.Rename(name, PathChange.Rename.Mode.REPLACE).at(moved));
    return (last ? done() : target.apply(moved, new PathChange.CreateLink(staged.path())))
        .thenCompose(_ -> target.applyAll(group));
  }
}
