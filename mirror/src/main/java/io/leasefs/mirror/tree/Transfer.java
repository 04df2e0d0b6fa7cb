package io.leasefs.mirror.tree;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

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

  /** A path within a root, without a leading slash. It is empty for the root itself. */
  static String relative(FilePath root, FilePath path) {
    return path.equals(root) ? "" : path.text().substring(root.text().length() + 1);
  }

  /** Starts a task for each item in order, and runs at most {@code width} at a time. */
  <T> CompletableFuture<Void> forEach(
      Iterable<T> items, int width, Function<T, CompletableFuture<?>> task) {
    return ForEach.run(steps, Cursor.of(items.iterator()), width, task);
  }

  Transfer stagingIn(FilePath directory) {
    return new Transfer(
        job, sameCluster, steps, walk, source, target, new Staging(directory), counters);
  }

  /** Reads a file of the new snapshot. Retries for a lost chunk would delay every round. */
  AsyncReader reader(ChunkMap file) {
    return isKnownUnreadable(file) ? source.readerWithoutRetries(file) : source.reader(file);
  }

  /** Reads a byte of a doubtful chunk, because what precedes a lost chunk would be sent in vain. */
  CompletableFuture<Void> probe(ChunkMap file, RangeSet<Long> ranges) {
    CompletableFuture<Set<ChunkHandle>> damaged =
        isKnownUnreadable(file) || counters.failedReads.containsKey(file.status().id())
            ? source.damagedChunks(file.status().path())
            : completedFuture(Set.of());
    return damaged.thenCompose(chunks -> {
      RangeSet<Long> doubtful = TreeRangeSet.create(file.unreachable());
      doubtful.addAll(file.rangesOf(chunks));
      doubtful.removeAll(ranges.complement());
      if (doubtful.isEmpty()) {
        return Futures.done();
      }
      long start = doubtful.span().lowerEndpoint();
      var first = new DataRange(start, start + 1);
      return reading(file, first, source.read(reader(file), first)).thenAccept(_ -> {});
    });
  }

  private boolean isKnownUnreadable(ChunkMap file) {
    return job.unreadable().contains(relative(job.newRoot(), file.status().path()));
  }

  /** Notes the failure of a read at the source, for {@link SkippedFiles}. */
  <T> CompletableFuture<T> reading(ChunkMap file, DataRange range, CompletableFuture<T> read) {
    return read.whenComplete((_, failure) -> {
      if (failure != null) {
        counters.failedReads.putIfAbsent(file.status().id(), range);
      }
    });
  }

  /** Gives an entry of the target the attributes of its original. */
  CompletableFuture<Void> copyAttributes(FileStatus wanted, FilePath path) {
    return target.stat(path).thenCompose(copy -> target.applyAll(Attributes.changes(wanted, copy)));
  }

  CompletableFuture<Void> createStaging() {
    var mkdir = PathChange.Mkdir.withoutParents(Staging.PRIVATE_MODE);
    return Futures.ignoreErrors(target.apply(staging.directory(), mkdir), ErrorCode.ALREADY_EXISTS);
  }

  /** Moves an entry from the staging directory, if it is there, to its new path. */
  CompletableFuture<Void> unstage(Side entry, FilePath path) {
    return target
        .move(staging.moved(entry), path)
        .thenAccept(moved -> counters.renamed.addAndGet(moved ? 1 : 0));
  }
}
