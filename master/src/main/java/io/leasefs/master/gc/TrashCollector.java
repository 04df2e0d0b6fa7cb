package io.leasefs.master.gc;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation.ChangeReason;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.master.term.LeaderContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Expires the trash and purges deleted files, batch after batch, as fast as replicas are deleted.
 */
public final class TrashCollector {
  private static final int BATCH = 1_000;

  /**
   * Purging slows to one batch per tick while this many deletions wait. If the master restarted
   * now, those replicas would stay in quarantine instead.
   */
  private static final int MAX_DELETE_BACKLOG = 20_000;

  private boolean inFlight;
  private final LeaderContext context;
  private final Reconfigurator changes;
  private final ChunkCloser closer;
  private final OrphanCollector orphans;
  private final ReplicaDeleter deleter;
  private final RetentionPolicy retention;
  private final VersionEvictor evictor;

  public TrashCollector(
      LeaderContext context,
      Reconfigurator changes,
      ChunkCloser closer,
      OrphanCollector orphans,
      ReplicaDeleter deleter) {
    this.context = context;
    this.changes = changes;
    this.closer = closer;
    this.orphans = orphans;
    this.deleter = deleter;
    this.retention = new RetentionPolicy(context);
    this.evictor = new VersionEvictor(context, this::purgeBatch);
  }

  public RetentionPolicy retention() {
    return retention;
  }

  /** Called once a second. */
  public void tick() {
    sealDeletedChunks();
    evictor.tick();
    long before = context.clock.wallMillis() - context.settings.trashExpiryMillis();
    if (!inFlight && context.read(StateView::oldestTrashMillis).orElse(before) < before) {
      inFlight = true;
      context.propose(
          new EmptyTrash(Optional.empty(), before),
          (_, _) -> {
            inFlight = false;
            context.background(this::purgeBatch);
          });
    } else {
      purgeBatch();
    }
  }

  /** A file can be purged only when its chunks are sealed and have no lease or pending change. */
  private void sealDeletedChunks() {
    for (ChunkHandle chunk : context.read(view -> view.deletedChunksInUse(BATCH))) {
      ChunkEntry entry = context.chunk(chunk);
      if (entry == null || entry.pending().filter(Pending::seal).isPresent()) {
        continue;
      }
      // A pending change may never find enough replicas, so it is replaced.
      if (entry.pending().isPresent() && entry.seal().isPresent()) {
        changes.sync(chunk); // abandons the reopening
      } else if (entry.pending().isPresent()) {
        changes.requests().want(chunk, ChangeReason.DELETE, true, true, Set.of());
      } else {
        closer.sealUnused(entry, ChangeReason.DELETE);
      }
    }
  }

  private void purgeBatch() {
    List<FileId> files =
        inFlight
            ? List.of()
            : context.read(view -> view.purgeable(BATCH, file -> retention.keeps(view, file)));
    if (files.isEmpty()) {
      return;
    }
    List<FileId> batch = new ArrayList<>();
    List<ChunkHandle> chunks = new ArrayList<>();
    for (int i = 0; i < files.size() && chunks.size() < BATCH; i++) {
      FileId file = files.get(i);
      batch.add(file);
      context.read(view -> view.file(file)).map(FileEntry::chunks).ifPresent(chunks::addAll);
    }
    chunks.removeIf(ChunkHandle::isHole);
    Set<ChunkHandle> quarantined = new HashSet<>(chunks);
    quarantined.removeIf(chunk -> !orphans.hasQuarantinedReplica(chunk));
    inFlight = true;
    context.propose(
        new PurgeFiles(batch),
        (committed, _) -> {
          inFlight = false;
          batch.forEach(retention::forget);
          for (ChunkHandle chunk : chunks) {
            if (context.chunk(chunk) == null && !quarantined.contains(chunk)) {
              orphans.purged(chunk);
            }
            changes.sync(chunk);
          }
          if (purgedAny(committed) && deleter.backlog() < MAX_DELETE_BACKLOG) {
            context.background(this::purgeBatch);
          }
        });
  }

  private static boolean purgedAny(@Nullable Committed committed) {
    return committed != null
        && committed.result() instanceof OperationResult.Applied(Counted(long count))
        && count > 0;
  }
}
