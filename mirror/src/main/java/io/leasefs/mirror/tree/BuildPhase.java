package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Creates, places and updates entries from the top down. After {@link DetachPhase}, whatever is at
 * a path of the new snapshot belongs there.
 */
final class BuildPhase {
  private final Transfer transfer;
  private final ClusterCalls target;
  private final ChangeListing changes;
  private final TreeWalk walk;
  private final FilePlacer files;
  private final boolean mayLeaveOut;

  BuildPhase(
      Transfer transfer,
      ChangeListing changes,
      TreeWalk walk,
      FilePlacer files,
      boolean mayLeaveOut) {
    this.changes = changes;
    this.transfer = transfer;
    this.target = transfer.target();
    this.walk = walk;
    this.files = files;
    this.mayLeaveOut = mayLeaveOut;
  }

  CompletableFuture<Void> run() {
    return buildBelow(changes.inNewRoot(), transfer.job().target(), /* created= */ false)
        .thenCompose(_ -> files.finish());
  }

  /** Nothing needs to be looked up in a directory that this run has {@code created}. */
  private CompletableFuture<Void> buildBelow(
      Cursor<Change> wanted, FilePath directory, boolean created) {
    return walk.visit(
        wanted,
        Change::isDirectory,
        change ->
            change.entry().isEmpty()
                ? done()
                : isLeftOut(change.entry().get().status().path(), directory)
                    .thenCompose(leftOut -> leftOut ? done() : build(change, directory, created)));
  }

  /** The target's own snapshots must never be taken for the copy of an ordinary entry. */
  private CompletableFuture<Boolean> isLeftOut(FilePath entry, FilePath directory) {
    if (!entry.name().equals(SnapshotApi.DIRECTORY_NAME)) {
      return completedFuture(false);
    }
    return target
        .ask("snapshots of " + directory, master -> master.listSnapshots(directory, false, "", 1))
        .thenApply(snapshots -> {
          if (!snapshots.isEmpty()) {
            leaveOut(entry, directory.child(entry.name()));
          }
          return !snapshots.isEmpty();
        });
  }

  private void leaveOut(FilePath entry, FilePath taken) {
    LeaseFsException refusal =
        LeaseFsException.at(
            taken.text(),
            ErrorCode.INVALID_PATH,
            "holds snapshots, so the source's entry of this name cannot be copied; rename that entry");
    String path = Transfer.relative(transfer.job().newRoot(), entry);
    if (!mayLeaveOut
        || !transfer.counters().skip(path, refusal.code(), String.valueOf(refusal.getMessage()))) {
      throw refusal;
    }
  }

  private CompletableFuture<Void> build(Change change, FilePath directory, boolean created) {
    Side entry = change.entry().orElseThrow();
    FilePath path = directory.child(entry.status().path().name());
    if (!entry.status().isDirectory()) {
      return walk.withChunks(chunksToList(entry), () -> files.place(entry, path, created))
          .exceptionallyCompose(why -> failedAt(path, why));
    }
    return (change.sameOrigin() ? completedFuture(false) : placeDirectory(entry, path))
        .thenCompose(isNew -> buildBelow(changes.inNewDirectory(entry), path, isNew))
        // Last, because each change of its entries sets the directory's time, and the new mode
        // may admit users who must not see the old entries.
        .thenCompose(_ -> transfer.copyAttributes(entry.status(), path));
  }

  private static int chunksToList(Side file) {
    return file.sameChunks()
        ? 0
        : file.status().chunkCount() + file.counterpart().map(FileStatus::chunkCount).orElse(0);
  }

  /** Completes with whether it has created the directory. */
  private CompletableFuture<Boolean> placeDirectory(Side entry, FilePath path) {
    if (entry.counterpart().isEmpty()) {
      var mkdir = PathChange.Mkdir.withoutParents(Staging.PRIVATE_MODE);
      return tolerate(target.apply(path, mkdir), ErrorCode.ALREADY_EXISTS)
          .thenApply(Optional::isPresent);
    }
    return target
        .find(path)
        .thenCompose(found -> found.isPresent() ? done() : transfer.unstage(entry, path))
        .thenApply(_ -> false);
  }

  /** The failure itself may name only a staged file. */
  private static CompletableFuture<Void> failedAt(FilePath path, Throwable thrown) {
    LeaseFsException failure = Futures.failureOf(thrown);
    return failedFuture(failure.saying("copying to " + path + ": " + failure.getMessage()));
  }
}
