package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.error.ErrorCode;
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
 *
 * <p>A file may cease to be a suspect between two runs of a job, for example because its
 * chunkserver returns. The first run may by then have replaced only some of its names, or changed
 * the time of its directory. Later runs therefore still visit the file, but they trust its copy.
 */
final class Suspects {
  private static final int LOOKUPS_IN_FLIGHT = 64;

  private final Transfer transfer;

  /** Their ids in the snapshots. */
  private final Set<FileId> files = new HashSet<>();

  /** Those that this run or an earlier one has noted in the staging directory. */
  private final Set<FileId> noted = new HashSet<>();

  /** The files of both sets. */
  private final Set<FileId> toVisit = new HashSet<>();

  /** For each directory of a snapshot, the entries that are or contain files to visit. */
  private final Map<FilePath, Set<String>> entries = new HashMap<>();

  /** For each file with hard links, how many of its names are not known yet. */
  private final Map<FileId, Integer> unknownNames = new HashMap<>();

  /** The ids in the base, which also cover the other names of these files. */
  private final Set<FileId> unusable = new HashSet<>();

  private Suspects(Transfer transfer) {
    this.transfer = transfer;
  }

  static CompletableFuture<Suspects> of(Transfer transfer, TreeTransfer.Phase resumeAt) {
    var suspects = new Suspects(transfer);
    return transfer
        .forEach(transfer.job().again(), LOOKUPS_IN_FLIGHT, suspects::lookUp)
        .thenCompose(_ -> resumeAt.isDetach() ? done() : suspects.readNotes())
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

  /**
   * Whether a copy has been written since the last round, because it has no chunk of the copy that
   * is not trusted. The notes of the run that wrote it may be gone.
   */
  CompletableFuture<Boolean> isReplacement(Side entry, FileStatus copy) {
    TreeTransfer.Job job = transfer.job();
    if (job.base().isEmpty() || entry.counterpart().isEmpty()) {
      return completedFuture(false);
    }
    ClusterCalls target = transfer.target();
    return target
        .findFile(job.inBase(entry.counterpart().get().path()))
        .thenCompose(old ->
            old.isEmpty()
                ? completedFuture(true)
                : Futures.afterBoth(
                    target.chunks(old.get().path()),
                    target.chunks(copy.path()),
                    (before, now) ->
                        completedFuture(now.shiftsTo(before).asMapOfRanges().isEmpty())));
  }

  /** Call it before a copy is changed. Every run visits a new or emptied file anyway. */
  CompletableFuture<Void> note(Side entry) {
    FileStatus wanted = entry.status();
    if (!contains(entry)
        || entry.counterpart().isEmpty()
        || wanted.chunkCount() == 0
        || noted.contains(wanted.id())) {
      return done();
    }
    String path = Transfer.relative(transfer.job().newRoot(), wanted.path());
    return Notes.writePath(transfer.target(), transfer.staging().suspect(wanted), wanted, path)
        .thenRun(() -> noted.add(wanted.id()));
  }

  private CompletableFuture<Void> readNotes() {
    Cursor<FileStatus> staged = transfer.target().list(transfer.staging().directory());
    return Futures.ignoreErrors(
        ForEach.run(transfer.steps(), staged, LOOKUPS_IN_FLIGHT, this::readNote),
        ErrorCode.NOT_FOUND);
  }

  private CompletableFuture<Void> readNote(FileStatus staged) {
    if (!Staging.namesASuspect(staged)) {
      return done();
    }
    FilePath root = transfer.job().newRoot();
    return transfer
        .source()
        .stat(root.child(Notes.pathIn(staged).orElseThrow()))
        .thenAccept(file -> {
          noted.add(file.id());
          add(root, file);
        });
  }

  private CompletableFuture<Void> findUnusable() {
    TreeTransfer.Job job = transfer.job();
    var paths = new TreeSet<>(job.base().map(TreeTransfer.Base::unusable).orElse(Set.of()));
    return transfer.forEach(
        paths,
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
        .thenAccept(file -> file.ifPresent(found -> distrust(root, found)));
  }

  private void distrust(FilePath root, FileStatus file) {
    files.add(file.id());
    add(root, file);
  }

  private void add(FilePath root, FileStatus file) {
    if (entriesOf(file.path().parent()).contains(file.path().name())) {
      return;
    }
    if (toVisit.add(file.id()) && file.hasOtherNames()) {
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
              if (toVisit.contains(entry.id())) {
                add(root, entry);
              }
              return entry.isDirectory() ? search(root, entry.path()) : done();
            });
  }
}
