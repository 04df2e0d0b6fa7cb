package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.ignoreErrors;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Removes every name that the new snapshot lacks or gives to something else. What is still needed
 * moves to the staging directory. It also does the {@link Narrowing} of directories.
 *
 * <p>It works from the bottom up and creates no name in the tree. So an entry is either at its old
 * path, or an earlier run has dealt with it.
 */
final class DetachPhase {
  private final Transfer transfer;
  private final ChangeListing changes;
  private final ClusterCalls target;

  DetachPhase(Transfer transfer, ChangeListing changes) {
    this.changes = changes;
    this.transfer = transfer;
    this.target = transfer.target();
  }

  CompletableFuture<Void> run(FileStatus newRoot) {
    FilePath root = transfer.job().target();
    return target
        .stat(root)
        .thenCompose(present -> narrow(root, present, newRoot))
        .thenCompose(_ -> detachAll());
  }

  private CompletableFuture<Void> narrow(FilePath path, FileStatus present, FileStatus wanted) {
    return target.setMode(path, present, Narrowing.narrowedMode(present, wanted));
  }

  /**
   * A copy stored by release 0.6 has no ACL, so the old snapshot does not tell what the copy has.
   */
  private CompletableFuture<Void> narrowIfChanged(FilePath path, Side old) {
    FileStatus wanted = old.counterpart().orElseThrow();
    return Narrowing.sameAccess(old.status(), wanted)
        ? done()
        : target
            .find(path)
            .thenCompose(copy -> copy.map(it -> narrow(path, it, wanted)).orElseGet(Futures::done));
  }

  private CompletableFuture<Void> detachAll() {
    TreeTransfer.Job job = transfer.job();
    if (job.from().isEmpty()) {
      return deleteExtras(job.newRoot(), job.target()).thenCompose(_ -> transfer.createStaging());
    }
    return transfer
        .createStaging()
        .exceptionallyCompose(failure ->
            Futures.failedWith(failure, ErrorCode.QUOTA_EXCEEDED)
                ? makeRoom(job.oldRoot(), job.target()).thenCompose(_ -> transfer.createStaging())
                : failedFuture(failure))
        .thenCompose(_ -> detachBelow(job.oldRoot(), job.target(), /* toBeDeleted= */ false));
  }

  /** A changed file is cloned again, and must not count twice towards a quota meanwhile. */
  private boolean isUnwanted(Side entry) {
    return entry.counterpart().isEmpty()
        || (transfer.sameCluster() && !entry.status().isDirectory() && !entry.sameChunks());
  }

  /** Deletes what can be deleted without a staging directory. */
  private CompletableFuture<Void> makeRoom(FilePath old, FilePath directory) {
    return transfer
        .walk()
        .visit(
            changes.inOldDirectory(old),
            Change::isDirectory,
            change -> change.entry().map(it -> makeRoomAt(it, directory)).orElseGet(Futures::done));
  }

  private CompletableFuture<Void> makeRoomAt(Side entry, FilePath directory) {
    FilePath old = entry.status().path();
    FilePath path = directory.child(old.name());
    CompletableFuture<Void> below = entry.status().isDirectory() ? makeRoom(old, path) : done();
    if (!isUnwanted(entry)) {
      return below;
    }
    var delete = PathChange.Delete.entryPermanently();
    return below.thenCompose(
        _ -> ignoreErrors(target.apply(path, delete), ErrorCode.NOT_FOUND, ErrorCode.NOT_EMPTY));
  }

  /** If the directory is to be deleted, that will also delete the entries that are left. */
  private CompletableFuture<Void> detachBelow(
      FilePath old, FilePath directory, boolean toBeDeleted) {
    return transfer
        .walk()
        .visit(
            changes.inOldDirectory(old),
            Change::isDirectory,
            change -> change.entry().isEmpty() ? done() : detach(change, directory, toBeDeleted));
  }

  private CompletableFuture<Void> detach(Change change, FilePath directory, boolean toBeDeleted) {
    Side entry = change.entry().orElseThrow();
    FilePath old = entry.status().path();
    FilePath path = directory.child(old.name());
    boolean gone = isUnwanted(entry);
    return (change.isDirectory() ? detachBelow(old, path, gone) : done())
        .thenCompose(_ -> {
          if (gone) {
            return toBeDeleted ? done() : delete(path);
          }
          if (!change.sameOrigin()) {
            return change.isDirectory() ? stageDirectory(entry, path) : stage(entry, path);
          }
          return change.isDirectory()
              ? narrowIfChanged(path, entry)
              : stageIfItGainsNames(entry, path);
        });
  }

  /** It reaches its new parents before its entries are final, so it stays closed until then. */
  private CompletableFuture<Void> stageDirectory(Side entry, FilePath path) {
    PathChange close = Attributes.setMode(Narrowing.closedMode(entry.status()));
    var move =
        new PathChange.Rename(transfer.staging().moved(entry), PathChange.Rename.Mode.NO_REPLACE);
    return ignoreErrors(
        target.applyAll(List.of(close.at(path), move.at(path))), ErrorCode.NOT_FOUND);
  }

  /** One of a file's names is enough in the staging directory. */
  private CompletableFuture<Void> stage(Side entry, FilePath path) {
    return tolerate(target.move(path, transfer.staging().moved(entry)), ErrorCode.ALREADY_EXISTS)
        .thenCompose(moved -> moved.isPresent() ? done() : delete(path));
  }

  private CompletableFuture<Void> stageIfItGainsNames(Side entry, FilePath path) {
    FileStatus old = entry.status();
    if (entry.counterpart().orElseThrow().details().links() <= old.details().links()) {
      return done();
    }
    return ignoreErrors(
        target.apply(transfer.staging().moved(entry), new PathChange.CreateLink(path)),
        ErrorCode.ALREADY_EXISTS,
        ErrorCode.NOT_FOUND);
  }

  /** Without an old snapshot, only a listing tells what the target holds. */
  private CompletableFuture<Void> deleteExtras(FilePath wanted, FilePath directory) {
    return transfer
        .walk()
        .visit(
            new MergedListing(transfer.source().list(wanted), target.list(directory)),
            MergedListing.Pair::areDirectories,
            pair -> {
              FilePath path = directory.child(pair.name());
              if (pair.areDirectories()) {
                return narrow(path, pair.actual().orElseThrow(), pair.expected().orElseThrow())
                    .thenCompose(_ -> deleteExtras(wanted.child(pair.name()), path));
              }
              boolean stays = !isExtra(pair) || path.equals(transfer.staging().directory());
              return stays ? done() : delete(path);
            });
  }

  private static boolean isExtra(MergedListing.Pair pair) {
    Optional<Boolean> actual = pair.actual().map(FileStatus::isDirectory);
    return actual.isPresent() && !actual.equals(pair.expected().map(FileStatus::isDirectory));
  }

  private CompletableFuture<Void> delete(FilePath path) {
    return new Removal(transfer)
        .remove(path)
        .thenAccept(existed -> transfer.counters().deleted.addAndGet(existed ? 1 : 0));
  }
}
