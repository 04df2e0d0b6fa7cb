package io.leasefs.master.gc;

import io.leasefs.common.api.Problem;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.placer.SpaceDemand;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ElapsedTimer;
import io.leasefs.master.term.ExpiryClock;
import io.leasefs.master.term.Heap;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.master.term.TrashExpiry;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Expires the trash and purges deleted files, batch after batch, as fast as replicas are deleted.
 */
public final class TrashCollector {
  private static final int BATCH = 1_000;

  /** How soon purging looks again whether the chunkservers have caught up. */
  private static final long BACKLOG_PAUSE_NANOS = 20_000_000;

  private boolean expiring;
  private boolean purging;
  private boolean paused;
  private final ControlSettings settings;
  private final ExpiryClock expiry;
  private final ElapsedTimer elapsed;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final Reconfigurator reconfigurator;
  private final ChunkCloser closer;
  private final OrphanCollector orphans;
  private final ReplicaDeleter deleter;
  private final RetentionPolicy retention;
  private final SpaceEvictor space;
  private final VersionEvictor evictor;
  private final ReconfigurationRequests requests;
  private final ChangeLimiter changes;

  public TrashCollector(
      TermContext context,
      ExpiryClock expiry,
      ElapsedTimer elapsed,
      Proposer log,
      Reconfigurator reconfigurator,
      ChunkCloser closer,
      OrphanCollector orphans,
      ReplicaDeleter deleter,
      ReconfigurationRequests requests,
      Heap heap,
      ReplicaPlacer placer,
      ComingSpace comingSpace) {
    this.requests = requests;
    this.settings = context.settings();
    this.expiry = expiry;
    this.elapsed = elapsed;
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.reconfigurator = reconfigurator;
    this.closer = closer;
    this.orphans = orphans;
    this.deleter = deleter;
    this.changes = new ChangeLimiter(metadata, log, heap);
    this.retention = new RetentionPolicy(context);
    this.space =
        new SpaceEvictor(
            context,
            new ShortageMeter(context, placer),
            comingSpace,
            this::isPurging,
            this::evictSoon);
    this.evictor = new VersionEvictor(context, log, heap, space, this::purgeBatch);
  }

  public SpaceDemand spaceDemand() {
    return space;
  }

  /** At most how much evictions could free on one server. */
  public long evictableBytes() {
    return space.usefulBytes();
  }

  public RetentionPolicy retention() {
    return retention;
  }

  /** Called once a second. */
  public void tick() {
    sealDeletedChunks();
    evictor.tick();
    changes.tick();
    long keptMillis = keptMillis();
    long lastOrdinal = metadata.read(view -> elapsed.lastOrdinalOlderThan(view, keptMillis));
    expireBatch(expiry.millis(keptMillis) - keptMillis, lastOrdinal);
    purgeBatch();
  }

  /** A warning about the evicted entries that would not have expired yet. */
  public Optional<Problem> problem() {
    return evictor.problem(keptMillis());
  }

  private long keptMillis() {
    TrashExpiry trash = settings.retention().trash();
    return trash.at(
        expiry.millis(trash.formerMillis()), metadata.read(StateView::oldestTrashMillis));
  }

  /** Expires entries that are old enough both by the time of day and by the elapsed time. */
  private void expireBatch(long beforeMillis, long lastOrdinal) {
    if (expiring
        || metadata.read(StateView::oldestTrashMillis).orElse(beforeMillis) >= beforeMillis) {
      return;
    }
    List<Trash.Entry> oldest =
        metadata.read(view -> view.oldestTrash(beforeMillis, Optional.empty(), BATCH));
    boolean more = oldest.size() == BATCH;
    List<Long> aged =
        oldest.stream().map(Trash.Entry::ordinal).filter(one -> one <= lastOrdinal).toList();
    if (aged.isEmpty()) {
      return;
    }
    expiring = true;
    log.propose(
        metadata.read(StateView::featureLevel).has(Feature.ELAPSED_EXPIRY)
            ? new EvictVersions(aged, /* anyKind= */ true)
            : new EmptyTrash(
                Optional.empty(), more ? oldest.getLast().deletedMillis() + 1 : beforeMillis),
        (committed, _) -> {
          expiring = false;
          purgeUnlessBehind();
          if (more && removedAny(committed)) {
            tasks.background(() -> expireBatch(beforeMillis, lastOrdinal));
          }
        });
  }

  /**
   * A file can be purged only when its chunks are sealed and have no lease or pending
   * reconfiguration.
   */
  private void sealDeletedChunks() {
    for (ChunkHandle chunk : metadata.read(view -> view.deletedChunksInUse(BATCH))) {
      ChunkEntry entry = metadata.chunk(chunk);
      if (entry == null || entry.pending().filter(Pending::seal).isPresent()) {
        continue;
      }
      // A pending reconfiguration may never find enough replicas, so it is replaced.
      if (entry.pending().isPresent() && entry.seal().isPresent()) {
        reconfigurator.sync(chunk); // abandons the reopening
      } else if (entry.pending().isPresent()) {
        requests.want(chunk, ReconfigurationReason.DELETE, ReconfigurationKind.REVOKE_AND_SEAL);
      } else {
        closer.sealUnused(entry, ReconfigurationReason.DELETE);
      }
    }
  }

  private void evictSoon() {
    tasks.background(evictor::evictBatch);
  }

  /** Whether more chunks are about to leave the log than the deleted files show. */
  private boolean isPurging() {
    return purging || paused || metadata.read(StateView::hasLeftovers);
  }

  private void purgeBatch() {
    if (purging) {
      return;
    }
    List<FileId> batch =
        metadata.read(view -> view.purgeable(BATCH, file -> retention.keeps(view, file)));
    if (batch.isEmpty() && !metadata.read(StateView::hasLeftovers)) {
      return;
    }
    orphans.beforePurge(
        batch.stream()
            .flatMap(file -> metadata.read(view -> view.nextToPurge(file)).stream())
            .filter(chunk -> !chunk.isHole()));
    purging = true;
    log.propose(
        new PurgeFiles(batch),
        (committed, _) -> {
          purging = false;
          batch.forEach(retention::forget);
          space.purgeEnded();
          if (removedAny(committed)) {
            purgeUnlessBehind();
          }
        });
  }

  /**
   * Purging slows to one batch per tick while many deletions wait. If the master restarted now,
   * those replicas would stay in quarantine instead.
   */
  private void purgeUnlessBehind() {
    if (!deleter.isBehind()) {
      tasks.background(this::purgeBatch);
    } else if (!paused) {
      paused = true;
      tasks.after(
          BACKLOG_PAUSE_NANOS,
          () -> {
            paused = false;
            purgeUnlessBehind();
          });
    }
  }

  private static boolean removedAny(@Nullable Committed committed) {
    return committed != null
        && committed.result() instanceof OperationResult.Applied(Counted(long count))
        && count > 0;
  }
}
