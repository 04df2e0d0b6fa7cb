package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.done;

import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * The files whose copies a run does not trust: those of {@link TreeTransfer.Job#again}, which it
 * sends again, and those of {@link TreeTransfer.Base#unusable}, which it does not clone.
 */
final class Suspects {
  private static final int LOOKUPS_IN_FLIGHT = 64;

  private final Transfer transfer;

  /** Their ids in the snapshots. */
  private final Set<FileId> files = new HashSet<>();

  /** For each directory of a snapshot, the entries that are or contain such files. */
  private final Map<FilePath, Set<String>> entries = new HashMap<>();

  /** For each file with hard links, how many of its names are not known yet. */
  private final Map<FileId, Integer> unknownNames = new HashMap<>();

  /** The ids in the base, which also cover the other names of these files. */
  private final Set<FileId> unusable = new HashSet<>();

  private Suspects(Transfer transfer) {
    this.transfer = transfer;
  }

  static CompletableFuture<Suspects> of(Transfer transfer) {
    var suspects = new Suspects(transfer);
    Cursor<String> paths = Cursor.of(transfer.job().again().iterator());
    return ForEach.run(transfer.steps(), paths, LOOKUPS_IN_FLIGHT, suspects::lookUp)
        .thenCompose(_ -> suspects.findOtherNames())
        .thenCompose(_ -> suspects.findUnusable())
        .thenApply(_ -> suspects);
  }

  boolean contains(FileStatus file) {
    return files.contains(file.id());
  }

  boolean contains(Side entry) {
    return contains(entry.status()) || entry.counterpart().filter(this::contains).isPresent();
  }

  /** Whether the target's copy of this file of the base must not be used. */
  boolean isUnusable(FileStatus file) {
    return unusable.contains(file.id());
  }

  Set<String> entriesOf(FilePath directory) {
    return entries.getOrDefault(directory, Set.of());
  }

  private CompletableFuture<Void> findUnusable() {
    TreeTransfer.Job job = transfer.job();
    var paths = new TreeSet<>(job.base().map(TreeTransfer.Base::unusable).orElse(Set.of()));
    return ForEach.run(
        transfer.steps(),
        Cursor.of(paths.iterator()),
        LOOKUPS_IN_FLIGHT,
        path ->
            transfer
                .source()
                .findFile(job.baseRoot().child(path))
                .thenAccept(file -> file.map(FileStatus::id).ifPresent(unusable::add)));
  }

  private CompletableFuture<?> lookUp(String path) {
    TreeTransfer.Job job = transfer.job();
    CompletableFuture<Void> old = job.from().isPresent() ? lookUp(job.oldRoot(), path) : done();
    return CompletableFuture.allOf(old, lookUp(job.newRoot(), path));
  }

  private CompletableFuture<Void> lookUp(FilePath root, String path) {
    return transfer
        .source()
        .findFile(root.child(path))
        .thenAccept(file -> file.ifPresent(found -> add(root, found)));
  }

  private void add(FilePath root, FileStatus file) {
    if (entriesOf(file.path().parent()).contains(file.path().name())) {
      return;
    }
    if (files.add(file.id()) && file.hasOtherNames()) {
      unknownNames.put(file.id(), file.details().links());
    }
    unknownNames.computeIfPresent(file.id(), (_, left) -> left > 1 ? left - 1 : null);
    for (FilePath at = file.path(); !at.equals(root); at = at.parent()) {
      entries.computeIfAbsent(at.parent(), _ -> new HashSet<>()).add(at.name());
    }
  }

  /** Only listings show the names of a file. A first copy visits all names anyway. */
  private CompletableFuture<Void> findOtherNames() {
    TreeTransfer.Job job = transfer.job();
    return job.from().isEmpty()
        ? done()
        : search(job.oldRoot(), job.oldRoot())
            .thenCompose(_ -> search(job.newRoot(), job.newRoot()));
  }

  private CompletableFuture<Void> search(FilePath root, FilePath directory) {
    if (unknownNames.isEmpty()) {
      return done();
    }
    return transfer
        .walk()
        .visit(
            transfer.source().list(directory),
            FileStatus::isDirectory,
            entry -> {
              if (contains(entry)) {
                add(root, entry);
              }
              return entry.isDirectory() ? search(root, entry.path()) : done();
            });
  }
}
