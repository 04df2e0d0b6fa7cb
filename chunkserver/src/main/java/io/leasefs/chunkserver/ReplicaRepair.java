package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.BlockRepairer;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns damaged replicas to service: after their corrupt blocks are replaced, or after a
 * transient error.
 */
final class ReplicaRepair {
  private static final Logger logger = LoggerFactory.getLogger(ReplicaRepair.class);

  private final ReplicaLoop.Context context;
  private final ReplicaTable table;
  private final BlockRepairer blocks;

  ReplicaRepair(ReplicaLoop.Context context, ReplicaTable table, BlockRepairer blocks) {
    this.context = context;
    this.table = table;
    this.blocks = blocks;
  }

  /** Fetches a replica's corrupt blocks from other replicas. Runs on the chunk's executor. */
  void repairBlocks(Heartbeat.RepairCommand command, ReplicaLoop loop) {
    if (!loop.core().isRepairable() || !loop.core().self().isSameReplica(command.member())) {
      return;
    }
    try {
      StoredChunk stored = loop.activate();
      loop.afterDisk(() ->
          blocks.repair(
              command,
              stored,
              loop.volume().sharedDamage(),
              (_, repaired, done) ->
                  loop.between(() -> blocksRepaired(loop, stored, repaired, done))));
    } catch (TransientDiskException e) {
      logger.warn("block repair is postponed chunk={} reason=\"{}\"", loop.handle(), e.toString());
    } catch (IOException e) {
      loop.activationFailed(e);
    }
  }

  private void blocksRepaired(
      ReplicaLoop loop, StoredChunk stored, List<Long> repaired, Consumer<Boolean> done) {
    if (loop.isClosed() || !loop.core().isRepairable()) {
      done.accept(false);
      return;
    }
    stored.renew(
        loop.core().snapshot(),
        renewed -> {
          done.accept(renewed);
          if (renewed) {
            loop.volume().corrupt().remove(stored.handle());
            context.record(
                EventKind.REPLICA_MENDED,
                stored.handle(),
                0,
                Map.of("blocks", repaired.toString()));
            if (stored.isPartial()) {
              table.stripe(stored.handle()).execute(() -> markComplete(loop));
            }
            resume(stored, "blocks " + repaired + " are repaired");
          }
        });
  }

  private static void markComplete(ReplicaLoop loop) {
    try {
      if (!loop.isClosed()) {
        loop.volume().markComplete(loop.handle());
      }
    } catch (IOException e) {
      logger.warn("replica stays partial chunk={} reason=\"{}\"", loop.handle(), e.toString());
    }
  }

  /** Loads the replicas of a disk that was opened after the server started. Any thread. */
  void loadAll(ChunkStore volume) {
    for (StoredChunk stored : volume.chunks()) {
      ChunkHandle chunk = stored.handle();
      table
          .stripe(chunk)
          .execute(() -> {
            if (table.loaded(chunk) == null && !stored.isMovedOrDeleted()) {
              table.adopt(volume, stored);
            }
          });
    }
  }

  /** Restarts the replicas that were stopped when their disk went out of service. Any thread. */
  void resumeAll(ChunkStore volume) {
    table.on(volume).forEach(loop -> loop.between(() -> resumeAfterOutage(loop)));
  }

  /** Restarts one replica that a disk error has stopped, if it is intact. On its executor. */
  void resumeAfterOutage(ReplicaLoop loop) {
    if (loop.isClosed() || loop.report().state() != Heartbeat.ReplicaState.DAMAGED) {
      return;
    }
    StoredChunk stored = loop.stored();
    if (stored == null) {
      table.unloadAndReport(loop);
    } else if (stored.queue().isReadyToReopen()) {
      reopen(stored, "its disk is back in service");
    } else if (stored.queue().isFailed() && !stored.queue().waitsForSpace()) {
      readmit(loop.volume(), stored);
    }
  }

  private void readmit(ChunkStore volume, StoredChunk failed) {
    try {
      if (volume.readmit(failed.handle())) {
        reopen(failed, "it was written again and verified");
      }
    } catch (IOException e) {
      logger.warn("replica stays failed chunk={} reason=\"{}\"", failed.handle(), e.toString());
    }
  }

  /** Restarts a stopped replica from its files. May be called from any thread. */
  void resume(StoredChunk stopped, String why) {
    table.stripe(stopped.handle()).execute(() -> reopen(stopped, why));
  }

  private void reopen(StoredChunk stopped, String why) {
    ChunkHandle chunk = stopped.handle();
    ReplicaLoop loop = table.loaded(chunk);
    if (loop == null || loop.stored() != stopped) {
      return;
    }
    try {
      StoredChunk reopened = loop.volume().reopen(stopped);
      loop.close();
      table.adopt(loop.volume(), reopened);
      logger.info("replica resumed chunk={} why=\"{}\"", chunk, why);
    } catch (IOException e) {
      logger.warn("replica cannot resume chunk={} reason=\"{}\"", chunk, e.toString());
      if (loop.volume().isUnreadable(chunk)) {
        table.unload(loop);
        context
            .news()
            .accept(
                new HeartbeatUpdate.Changed(ReplicaTable.unreadableReport(chunk, loop.volume())));
      }
    }
  }
}
