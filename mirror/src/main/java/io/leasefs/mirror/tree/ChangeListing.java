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

/**
 * Lists the names that a job must visit, one directory at a time.
 *
 * <p>These are the names that differ between the old snapshot and the new one, which the source's
 * master finds. A directory of the new snapshot also lists the unchanged names that lead to {@link
 * Suspects}, because those files must be sent again. A first copy has no old snapshot, and visits
 * every name.
 */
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

  /** The names to visit in the root of the new snapshot. */
  Cursor<Change> inNewRoot() {
    return job.from().isEmpty()
        ? allNames(job.newRoot())
        : differencesAndSuspects(job.newRoot(), Optional.of(job.oldRoot()));
  }

  /** The names to visit in another directory of the new snapshot. */
  Cursor<Change> inNewDirectory(Side directory) {
    FilePath path = directory.status().path();
    return job.from().isEmpty()
        ? allNames(path)
        : differencesAndSuspects(path, directory.counterpart().map(FileStatus::path));
  }

  /** The names in a directory of the old snapshot that differ in the new one. */
  Cursor<Change> inOldDirectory(FilePath directory) {
    return Cursor.ofPages(after ->
        differences(job.oldRoot(), directory, job.newRoot(), after)
            .thenApply(page -> page.map(Change::of)));
  }

  private Cursor<Change> allNames(FilePath directory) {
    return Cursor.ofPages(after ->
        source
            .call(files -> files.list(directory, after))
            .thenApply(page -> page.map(Change::created)));
  }

  /**
   * Lists the differences first, and then the suspect names that were not among them.
   *
   * @param old where the old snapshot has the directory. If it lacks it, every name differs.
   */
  private Cursor<Change> differencesAndSuspects(FilePath directory, Optional<FilePath> old) {
    NavigableSet<String> suspectsLeft = new TreeSet<>(suspects.entriesOf(directory));
    old.ifPresent(path -> suspectsLeft.addAll(suspects.entriesOf(path)));
    Cursor<Change> differences =
        Cursor.ofPages(after ->
            differences(job.newRoot(), directory, job.oldRoot(), after)
                .thenApply(page -> {
                  page.items().forEach(pair -> suspectsLeft.remove(pair.name()));
                  return page.map(pair -> resendingIfSuspect(Change.of(pair)));
                }));
    if (suspectsLeft.isEmpty() || old.isEmpty()) {
      return differences;
    }
    return differences.followedBy(
        Cursor.ofPages(_ -> takeUnchanged(suspectsLeft, directory, old.get())));
  }

  /** Asks for one page of what a directory below {@code root} has unlike the other snapshot. */
  private CompletableFuture<Page<DirectoryComparison.Pair>> differences(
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

  /** Removes the first names from the set, and looks each up in both snapshots. */
  private CompletableFuture<Page<Change>> takeUnchanged(
      NavigableSet<String> names, FilePath directory, FilePath old) {
    List<CompletableFuture<Change>> lookups = new ArrayList<>();
    while (!names.isEmpty() && lookups.size() < LOOKUPS_IN_FLIGHT) {
      String name = names.removeFirst();
      lookups.add(
          source
              .stat(directory.child(name))
              .thenCombine(source.stat(old.child(name)), Change::unchanged)
              .thenApply(this::resendingIfSuspect));
    }
    Optional<String> next = names.stream().findFirst();
    return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            _ -> new Page<>(lookups.stream().map(CompletableFuture::resultNow).toList(), next));
  }

  /** A suspect counts as a file with new content, even if the source has not changed it. */
  private Change resendingIfSuspect(Change change) {
    boolean suspect = change.entry().filter(suspects::contains).isPresent();
    return suspect ? change.withOtherChunks() : change;
  }
}
