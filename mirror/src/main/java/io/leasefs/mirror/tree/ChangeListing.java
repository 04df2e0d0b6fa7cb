package io.leasefs.mirror.tree;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.SnapshotApi.MatchQuery;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Lists the names that a job must visit: those that differ, and those of its {@link Suspects}. */
final class ChangeListing {
  private static final int LOOKUPS_IN_FLIGHT = 64;

  private final TreeTransfer.Job job;
  private final ClusterCalls source;
  private final Suspects suspects;
  private final TreeTransfer.Phase phase;

  ChangeListing(Transfer transfer, Suspects suspects, TreeTransfer.Phase phase) {
    this.job = transfer.job();
    this.source = transfer.source();
    this.suspects = suspects;
    this.phase = phase;
  }

  Cursor<Change> inNewRoot() {
    return inNew(job.newRoot(), job.from().map(_ -> job.oldRoot()));
  }

  /** What differs in a directory of the new snapshot. In a first copy, that is every entry. */
  Cursor<Change> inNew(Side directory) {
    return inNew(directory.status().path(), directory.counterpart().map(FileStatus::path));
  }

  /** What differs in a directory of the old snapshot. */
  Cursor<Change> inOld(FilePath directory) {
    return Cursor.ofPages(after ->
        compare(job.oldRoot(), directory, job.newRoot(), after)
            .thenApply(page -> page.map(Change::of)));
  }

  private Cursor<Change> inNew(FilePath directory, Optional<FilePath> old) {
    if (job.from().isEmpty()) {
      return Cursor.ofPages(after ->
          source
              .call(files -> files.list(directory, after))
              .thenApply(page -> page.map(Change::created)));
    }
    NavigableSet<String> unseen = new TreeSet<>(suspects.entriesOf(directory));
    old.ifPresent(path -> unseen.addAll(suspects.entriesOf(path)));
    Cursor<Change> different =
        Cursor.ofPages(after ->
            compare(job.newRoot(), directory, job.oldRoot(), after)
                .thenApply(page -> {
                  page.items().forEach(pair -> unseen.remove(pair.name()));
                  return page.map(pair -> distrusting(Change.of(pair)));
                }));
    return unseen.isEmpty() || old.isEmpty()
        ? different
        : different.followedBy(Cursor.ofPages(_ -> unchanged(directory, old.get(), unseen)));
  }

  private CompletableFuture<Page<DirectoryComparison.Pair>> compare(
      FilePath root, FilePath directory, FilePath otherRoot, String after) {
    var query =
        new MatchQuery(
            job.directory(),
            otherRoot.name(),
            root.name(),
            Transfer.relative(root, directory),
            after);
    return source
        .call(files -> phase.isByPath() ? files.match(query) : files.compare(query))
        .thenApply(page -> new Page<>(page.pairs(), page.next()));
  }

  /** Takes some of the names, each of which refers to the same entry in both directories. */
  private CompletableFuture<Page<Change>> unchanged(
      FilePath directory, FilePath old, NavigableSet<String> names) {
    List<CompletableFuture<Change>> found = new ArrayList<>();
    while (!names.isEmpty() && found.size() < LOOKUPS_IN_FLIGHT) {
      String name = names.removeFirst();
      found.add(
          source
              .stat(directory.child(name))
              .thenCombine(source.stat(old.child(name)), Change::unchanged)
              .thenApply(this::distrusting));
    }
    Optional<String> next = names.stream().findFirst();
    return CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            _ -> new Page<>(found.stream().map(CompletableFuture::resultNow).toList(), next));
  }

  private Change distrusting(Change change) {
    return change.entry().filter(suspects::contains).isPresent()
        ? change.withOtherChunks()
        : change;
  }
}
