package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.session.SessionEvent;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.volume.DeletionReason;
import io.leasefs.chunkserver.volume.DiskAdministration;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Returns a disk to service. Thread-safe.
 *
 * <p>The disk keeps its {@link ChunkStore}, which remembers whose writes and fsyncs have failed.
 * The server then registers anew, so the master judges the replicas as it does after a restart.
 */
final class VolumeRecovery {
  private final VolumeSet volumes;
  private final ReplicaTable table;
  private final ChunkCopier copier;
  private final DiskAdministration administration;
  private final Consumer<SessionEvent> session;

  VolumeRecovery(
      VolumeSet volumes,
      ReplicaTable table,
      ChunkCopier copier,
      DiskAdministration administration,
      Consumer<SessionEvent> session) {
    this.volumes = volumes;
    this.table = table;
    this.copier = copier;
    this.administration = administration;
    this.session = session;
  }

  /** Tries a disk that was missing or broken at start. */
  CompletableFuture<Void> open(DiskId disk) {
    return administration.openLate(disk);
  }

  /**
   * Makes one attempt. Call it only while the disk is idle, so that no write that hung can land
   * afterwards.
   */
  CompletableFuture<Void> attempt(ChunkStore volume) {
    List<ChunkHandle> duplicates = new ArrayList<>();
    return run(volume::execute, () -> duplicates.addAll(begin(volume)))
        .thenCompose(_ -> deleteDuplicates(volume, duplicates))
        .thenCompose(_ -> run(volume::execute, () -> requireNoDuplicates(volume)))
        .thenCompose(_ -> administration.restore(volume))
        .thenRun(() -> session.accept(new SessionEvent.DiskReturned()))
        .whenComplete((_, _) -> volumes.endReturn(volume));
  }

  private List<ChunkHandle> begin(ChunkStore volume) throws IOException {
    volume.requireWorking();
    if (!volumes.beginReturn(volume)) {
      throw new IOException("another disk is returning");
    }
    volume.corrupt().verifyAll();
    return volumes.removeReplaced(volume, this::loaded);
  }

  private CompletableFuture<Void> deleteDuplicates(ChunkStore volume, List<ChunkHandle> chunks) {
    if (!chunks.isEmpty()) {
      volumes.diskIds().forEach(copier::abandon);
    }
    return CompletableFuture.allOf(
        chunks.stream()
            .map(chunk -> run(table.stripe(chunk), () -> deleteWorse(volume, chunk)))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void deleteWorse(ChunkStore volume, ChunkHandle chunk) throws IOException {
    ChunkStore other = volumes.otherHolder(volume, chunk);
    if (other != null) {
      ChunkStore worse = VolumeSet.hasBetter(volume, other, chunk, this::loaded) ? other : volume;
      volumes.requireReplaced(DeletionReason.DUPLICATE_IN_USE, worse, chunk, this::loaded);
      ReplicaLoop loop = table.loaded(chunk);
      if (loop != null && loop.volume() == worse) {
        table.unload(loop);
      }
      worse.delete(chunk);
    }
  }

  private @Nullable ReplicaReport loaded(ChunkHandle chunk) {
    ReplicaLoop loop = table.loaded(chunk);
    return loop == null ? null : loop.report();
  }

  private void requireNoDuplicates(ChunkStore volume) throws IOException {
    if (!volumes.removeReplaced(volume, this::loaded).isEmpty()) {
      throw new IOException("one of its chunks is being copied to another disk");
    }
  }

  private static CompletableFuture<Void> run(Executor executor, DiskCall step) {
    return CompletableFuture.runAsync(DiskCall.asStage(step), executor);
  }
}
