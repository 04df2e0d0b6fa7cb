package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.tolerate;

import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.concurrent.CompletableFuture;

/** The parts that the phases of one run share. */
record Transfer(
    TreeTransfer.Job job,
    boolean sameCluster,
    Steps steps,
    TreeWalk walk,
    ClusterCalls source,
    ClusterCalls target,
    Staging staging,
    Counters counters) {

  /** What differs in a directory of the new snapshot. In a first copy, that is every entry. */
  Cursor<Change> changesInNew(FilePath directory) {
    return job.from().isPresent()
        ? changes(job.newRoot(), directory, job.oldRoot())
        : Cursor.ofPages(
            after ->
                source
                    .call(files -> files.list(directory, after))
                    .thenApply(page -> page.map(Change::created)));
  }

  /** What differs in a directory of the old snapshot. */
  Cursor<Change> changesInOld(FilePath directory) {
    return changes(job.oldRoot(), directory, job.newRoot());
  }

  private Cursor<Change> changes(FilePath snapshot, FilePath directory, FilePath other) {
    String path =
        directory.equals(snapshot) ? "" : directory.text().substring(snapshot.text().length() + 1);
    return Cursor.ofPages(
        after ->
            source
                .call(it -> it.compare(job.directory(), other.name(), snapshot.name(), path, after))
                .thenApply(page -> new Page<>(page.pairs(), page.next()).map(Change::of)));
  }

  /** Gives an entry of the target the attributes of its original. */
  CompletableFuture<Void> copyAttributes(FileStatus wanted, FilePath path) {
    return target.stat(path).thenCompose(copy -> target.applyAll(Attributes.changes(wanted, copy)));
  }

  CompletableFuture<Void> createStaging() {
    var mkdir = new PathChange.Mkdir(false, Staging.PRIVATE_MODE);
    return tolerate(target.apply(staging.directory(), mkdir), ErrorCode.ALREADY_EXISTS)
        .thenAccept(_ -> {});
  }

  /** Moves an entry from the staging directory, if it is there, to its new path. */
  CompletableFuture<Void> unstage(Side entry, FilePath path) {
    return target
        .move(staging.moved(entry), path)
        .thenAccept(moved -> counters.renamed.addAndGet(moved ? 1 : 0));
  }
}
