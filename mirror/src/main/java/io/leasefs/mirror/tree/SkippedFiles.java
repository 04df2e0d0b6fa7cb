package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Range;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Leaves out the files that cannot be copied, and keeps their previous versions safe. */
final class SkippedFiles {
  private final Transfer transfer;
  private final TreeTransfer.Job job;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final Set<FileId> known = new HashSet<>();

  SkippedFiles(Transfer transfer) {
    this.transfer = transfer;
    this.job = transfer.job();
    this.source = transfer.source();
    this.target = transfer.target();
  }

  /** Whether the file has failed for a reason of its own, which need not stop the others. */
  CompletableFuture<Boolean> cannotBeCopied(FileStatus file) {
    return transfer.counters().refusals.containsKey(file.id())
        ? completedFuture(true)
        : isUnreadable(file);
  }

  /**
   * Whether a read of the file has failed, and not because the link is down. The master must
   * answer, and either know no replica or name replicas that fail again.
   */
  private CompletableFuture<Boolean> isUnreadable(FileStatus file) {
    DataRange failed = transfer.counters().failedReads.get(file.id());
    if (failed == null) {
      return completedFuture(false);
    }
    return source
        .chunks(file.path())
        .thenCompose(map ->
            map.unreachable().intersects(Range.closedOpen(failed.start(), failed.end()))
                ? completedFuture(true)
                : source
                    .read(transfer.reader(map), failed)
                    .thenApply(_ -> false)
                    .exceptionallyCompose(_ -> source.stat(file.path()).thenApply(_ -> true)));
  }

  /** Whether the file has been left out under another of its names. */
  boolean isKnown(FileStatus file) {
    return known.contains(file.id());
  }

  /** Records a name of a file that is left out. Returns false if there are too many. */
  boolean add(FileStatus file) {
    String path = Transfer.relative(job.newRoot(), file.path());
    Counters counters = transfer.counters();
    LeaseFsException refusal = counters.refusals.get(file.id());
    boolean added =
        refusal == null
            ? counters.skip(path, ErrorCode.CORRUPT, "the source could not read " + path)
            : counters.skip(
                path, refusal.code(), path + " does not fit in " + refusal.getMessage());
    if (added) {
      known.add(file.id());
    }
    return added;
  }

  /**
   * Prepares an outdated copy to stay. It is closed if its directories change, because they may
   * then admit users who could never read this version.
   */
  CompletableFuture<Void> keep(Side entry, FileStatus copy) {
    return entry
        .counterpart()
        .map(old -> hasSameAncestors(old.path(), entry.status().path()))
        .orElseGet(() -> completedFuture(false))
        .thenApply(same ->
            same ? Narrowing.narrowedMode(copy, entry.status()) : Narrowing.closedMode(copy))
        .thenCompose(mode -> target.setMode(copy.path(), copy, mode))
        .thenCompose(_ ->
            entry.counterpart().isPresent() && job.base().isPresent()
                ? undoWrites(job.inBase(entry.counterpart().get().path()), copy)
                : done());
  }

  private CompletableFuture<Boolean> hasSameAncestors(FilePath old, FilePath now) {
    if (old.equals(job.oldRoot()) || now.equals(job.newRoot())) {
      return completedFuture(old.equals(job.oldRoot()) && now.equals(job.newRoot()));
    }
    return Futures.afterBoth(
        source.stat(old.parent()),
        source.stat(now.parent()),
        (before, after) ->
            Narrowing.sameAccess(before, after)
                ? hasSameAncestors(old.parent(), now.parent())
                : completedFuture(false));
  }

  /** The failed read may have come after other ranges were written in place. */
  private CompletableFuture<Void> undoWrites(FilePath saved, FileStatus copy) {
    return target
        .findFile(saved)
        .thenCompose(found ->
            found.isEmpty()
                ? done()
                : Futures.afterBoth(
                    target.chunks(saved),
                    target.chunks(copy.path()),
                    (before, now) ->
                        (now.hasChunksOf(before) ? done() : refill(copy, found.get()))
                            .thenCompose(_ -> target.stat(copy.path()))
                            .thenCompose(present ->
                                target.applyAll(
                                    Attributes.changesExceptAccess(found.get(), present)))));
  }

  /** An earlier run may have finished the copy, which then admits the new version's readers. */
  private CompletableFuture<Void> refill(FileStatus copy, FileStatus saved) {
    FilePath temporary = transfer.staging().joined(copy);
    return target
        .stat(copy.path())
        .thenCompose(now -> target.setMode(copy.path(), now, Narrowing.narrowedMode(now, saved)))
        .thenCompose(_ -> target.delete(transfer.staging().progress(copy)))
        .thenCompose(_ -> target.truncate(copy.path(), 0))
        .thenCompose(
            _ -> Assembly.join(target, copy.path(), saved.path(), saved.lengthBytes(), temporary))
        .thenAccept(_ -> {});
  }
}
