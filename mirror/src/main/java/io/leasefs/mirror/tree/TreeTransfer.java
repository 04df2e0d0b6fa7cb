package io.leasefs.mirror.tree;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.ImmutableMap;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * One run of a job that makes a directory equal to a snapshot. Thread-safe and non-blocking.
 *
 * <p>A run may be interrupted anywhere. The next run of the same job finds what is left from the
 * saved {@link Phase} and from the target itself. Nothing else may change the target meanwhile.
 */
public final class TreeTransfer {
  /** The most paths in {@link Job#again}. */
  public static final int MAX_AGAIN = 16_384;

  /** A run fails if more paths than this cannot be copied. */
  public static final int MAX_SKIPPED = 64;

  /**
   * What to copy.
   *
   * @param directory the directory that has the snapshots
   * @param from the snapshot that the target equals before the first run. Without one, the target
   *     may hold anything, and keeps the files that have the right time, length and checksum.
   * @param target an existing directory
   * @param again files, relative to the root and without a leading slash, whose content in the
   *     target may be lost, outdated or absent. Each is a path in the old snapshot or in the new
   *     one. The run makes them equal to the new snapshot, with all their hard links. It ignores a
   *     path at which neither snapshot has a file.
   * @param earlier a snapshot of the target that an abandoned job has left, and that may not exist.
   *     Its finished files are not sent again.
   * @param base files that share chunks with those of this snapshot are cloned from their copies
   * @param unreadable files of the new snapshot that are known to lack a chunk. A failed read of
   *     one is not retried.
   */
  public record Job(
      FilePath directory,
      Optional<String> from,
      String to,
      FilePath target,
      List<String> again,
      Optional<String> earlier,
      Optional<Base> base,
      Set<String> unreadable) {
    public Job {
      checkArgument(again.size() <= MAX_AGAIN, "%s files to send again", again.size());
      again = List.copyOf(again);
      unreadable = Set.copyOf(unreadable);
    }

    /** A job that uses no snapshot of the target, which has all files of the old snapshot. */
    public Job(FilePath directory, Optional<String> from, String to, FilePath target) {
      this(directory, from, to, target, List.of(), Optional.empty(), Optional.empty(), Set.of());
    }

    FilePath oldRoot() {
      return SnapshotApi.path(directory, from.orElseThrow());
    }

    FilePath newRoot() {
      return SnapshotApi.path(directory, to);
    }

    FilePath baseRoot() {
      return SnapshotApi.path(directory, base.orElseThrow().original());
    }

    /** Where the target has its copy of a file of the base. */
    FilePath inBase(FilePath old) {
      return SnapshotApi.path(target, base.orElseThrow().copy())
          .child(Transfer.relative(baseRoot(), old));
    }
  }

  /**
   * A snapshot that both sides have.
   *
   * @param original its name at the source, which is {@link Job#from} if the job has that
   * @param copy its name at the target
   * @param unusable the files whose copies may be lost, outdated or absent
   */
  public record Base(String original, String copy, Set<String> unusable) {
    public Base {
      unusable = Set.copyOf(unusable);
    }
  }

  /**
   * Each phase can be repeated, but the first must not run once the second has begun. A job must
   * pair the entries of its snapshots in the same way in all its runs, so the phase records how.
   * Only a job that was begun below feature level 4, and then interrupted, pairs them by their
   * origins.
   */
  public enum Phase {
    /** Deletes entries, and sets aside those that are renamed. Pairs entries by their origins. */
    DETACH,
    /** Creates, places and updates entries. */
    BUILD,
    /** Like {@link #DETACH}, but pairs entries as {@link SnapshotApi#matchDirectories} does. */
    DETACH_BY_PATH,
    BUILD_BY_PATH;

    /** The phase with which a new job begins. */
    public static final Phase FIRST = DETACH_BY_PATH;

    public boolean isDetach() {
      return this == DETACH || this == DETACH_BY_PATH;
    }

    boolean isByPath() {
      return this == DETACH_BY_PATH || this == BUILD_BY_PATH;
    }
  }

  /**
   * The progress of one run.
   *
   * @param bytesLeft an estimate, in which a changed file counts whole until its turn comes
   * @param files the names of files that have been created, updated or found finished
   * @param deleted a deleted tree counts once
   */
  public record Totals(long bytesLeft, long bytesSent, long files, long renamed, long deleted) {}

  private final Job job;
  private final Steps steps;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final Throttle throttle;
  private final boolean sameCluster;
  private final Counters counters = new Counters();

  private TreeTransfer(
      ClusterFiles source, ClusterFiles target, Job job, long bytesPerSecond, boolean sameCluster) {
    this.job = job;
    this.steps = new Steps(target.edges());
    this.source = new ClusterCalls(steps, source);
    this.target = new ClusterCalls(steps, target);
    this.throttle = new Throttle(steps, bytesPerSecond);
    this.sameCluster = sameCluster;
  }

  /** Copies to another cluster. A rate of 0 is unlimited. */
  public static TreeTransfer between(
      ClusterFiles source, ClusterFiles target, Job job, long bytesPerSecond) {
    return new TreeTransfer(source, target, job, bytesPerSecond, /* sameCluster= */ false);
  }

  /** Clones files instead of sending them. With the directory as the target, this rolls it back. */
  public static TreeTransfer within(ClusterFiles cluster, Job job) {
    return new TreeTransfer(cluster, cluster, job, 0, /* sameCluster= */ true);
  }

  /**
   * Starts the run; call it once. It fails with its first error, after its requests have ended.
   *
   * @param resumeAt the phase that was last saved, or {@link Phase#FIRST}
   * @param save stores a phase durably, before that phase begins
   */
  public CompletableFuture<Void> run(Phase resumeAt, Function<Phase, CompletableFuture<?>> save) {
    return run(resumeAt, save, FileStatus::mode);
  }

  /** The same, but the target's root gets the mode that {@code rootMode} gives for the source's. */
  public CompletableFuture<Void> run(
      Phase resumeAt,
      Function<Phase, CompletableFuture<?>> save,
      ToIntFunction<FileStatus> rootMode) {
    return steps.start(() ->
        source
            .stat(job.newRoot())
            .thenApply(root -> Attributes.withMode(root, rootMode.applyAsInt(root)))
            .thenCompose(root -> copy(root, resumeAt, save)));
  }

  /** Makes the run fail with BUSY, unless it ends first. */
  public void cancel() {
    steps.later(() -> steps.stop(Steps.cancelled()));
  }

  public Totals totals() {
    return new Totals(
        Math.max(0, counters.bytesLeft.get()),
        counters.bytesSent.get(),
        counters.files.get(),
        counters.renamed.get(),
        counters.deleted.get());
  }

  /**
   * The entries that the run has left out because they cannot be copied, as sorted paths relative
   * to the root of the new snapshot. The target has their previous versions, or lacks them.
   */
  public List<String> skipped() {
    return List.copyOf(counters.skipped);
  }

  /** Why the run has left out entries: the first cause of each kind. */
  public Map<ErrorCode, String> causes() {
    return ImmutableMap.copyOf(counters.causes);
  }

  private CompletableFuture<Void> copy(
      FileStatus root, Phase resumeAt, Function<Phase, CompletableFuture<?>> save) {
    return unusedName(root.id(), 0)
        .thenCompose(name -> {
          var staging = new Staging(job.target().child(name));
          var walk = new TreeWalk(steps);
          var transfer =
              new Transfer(job, sameCluster, steps, walk, source, target, staging, counters);
          return Suspects.of(transfer, resumeAt)
              .thenCompose(suspects -> runPhases(transfer, root, suspects, resumeAt, save))
              .thenCompose(_ -> transfer.copyAttributes(root, job.target()));
        })
        .thenRun(() -> counters.bytesLeft.set(0));
  }

  /** A snapshot may contain the staging directory of another job. */
  private CompletableFuture<String> unusedName(FileId root, int attempt) {
    String name = FilePath.MIRROR_STAGING_PREFIX + Long.toHexString(root.value()) + "-" + attempt;
    FilePath oldRoot = job.from().isPresent() ? job.oldRoot() : job.newRoot();
    return source
        .find(job.newRoot().child(name))
        .thenCombine(source.find(oldRoot.child(name)), (now, old) -> now.isEmpty() && old.isEmpty())
        .thenCompose(unused -> unused ? completedFuture(name) : unusedName(root, attempt + 1));
  }

  private CompletableFuture<Void> runPhases(
      Transfer transfer,
      FileStatus root,
      Suspects suspects,
      Phase resumeAt,
      Function<Phase, CompletableFuture<?>> save) {
    var changes = new ChangeListing(transfer, suspects, resumeAt);
    Phase build = resumeAt.isByPath() ? Phase.BUILD_BY_PATH : Phase.BUILD;
    return new Survey(transfer, changes)
        .run()
        .thenCompose(entries -> {
          if (entries == 0) {
            return deleteLeftovers(transfer.staging().directory());
          }
          CompletableFuture<Void> detached =
              resumeAt.isDetach()
                  ? new DetachPhase(transfer, changes)
                      .run(root)
                      .thenCompose(_ -> steps.call(() -> save.apply(build).thenAccept(_ -> {})))
                  : transfer.createStaging();
          return detached
              .thenCompose(_ -> placer(transfer, suspects, build))
              .thenCompose(files ->
                  new BuildPhase(
                          transfer,
                          changes,
                          TreeWalk.over(steps, entries),
                          files,
                          mayLeaveOut(build))
                      .run())
              .thenCompose(_ -> target.delete(transfer.staging().directory()))
              .thenAccept(_ -> {});
        });
  }

  /** An earlier run may have had files to send again that no longer count as lost. */
  private CompletableFuture<Void> deleteLeftovers(FilePath staging) {
    return target
        .find(staging)
        .thenCompose(
            found -> found.isEmpty() ? done() : target.delete(staging).thenAccept(_ -> {}));
  }

  private CompletableFuture<FilePlacer> placer(Transfer transfer, Suspects suspects, Phase phase) {
    return replicationRule()
        .thenApply(rule -> {
          var sender = new FileSender(transfer, throttle, rule);
          var room = new Room(transfer, mayLeaveOut(phase));
          var donors = new Donors(transfer, suspects, phase);
          return new FilePlacer(
              transfer, new FileContents(transfer, sender, donors, suspects, room), suspects, rule);
        });
  }

  /** A rollback must be complete, and so must a job that began when gaps could not be logged. */
  private boolean mayLeaveOut(Phase phase) {
    return !sameCluster && phase.isByPath();
  }

  private CompletableFuture<ReplicationRule> replicationRule() {
    if (sameCluster) {
      return completedFuture(FileStatus::replication);
    }
    return source
        .call(files -> files.router().greeting())
        .thenCombine(
            target.call(files -> files.router().greeting()),
            (from, to) -> ReplicationRule.between(from.replication(), to.replication()));
  }
}
