package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.CopyTarget;
import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.store.ChunkInstall;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.volume.DeletionGate;
import io.leasefs.chunkserver.volume.DeletionReason;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Turns incoming copies into replicas. Runs on the chunk's executor. */
final class CopyReceiver implements CopyTarget.Factory {
  private final ReplicaTable table;
  private final VolumeSet volumes;
  private final Consumer<HeartbeatUpdate> updates;
  private final LongAdder sharedBytes = new LongAdder();

  CopyReceiver(ReplicaTable table, VolumeSet volumes, Consumer<HeartbeatUpdate> updates) {
    this.table = table;
    this.volumes = volumes;
    this.updates = updates;
  }

  /** The bytes that finished copies have shared with their originals. Any thread. */
  long sharedBytes() {
    return sharedBytes.sum();
  }

  @Override
  public CopyTarget begin(CopyCommand command) throws IOException {
    ChunkHandle chunk = command.chunk();
    ReplicaId replica = command.learner().replica();
    ChunkStore volume = volumes.get(command.learner().disk());
    if (table.hasDeleted(chunk, replica)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          "replica " + replica + " of chunk " + chunk + " was deleted here");
    }
    ReplicaReport report = table.report(chunk);
    if (report != null) {
      // Replica ids increase, so a command for an id that is not higher than the local one is
      // stale.
      boolean late = report.replica().value() >= replica.value();

      boolean worse = command.partial() && report.seal().equals(command.seal());
      // A stripe may have no other server on which to rebuild a corrupt member.
      boolean current = report.accepted() >= command.version() && command.rebuild().isEmpty();
      if (late || current || worse) {
        updates.accept(new HeartbeatUpdate.Changed(report));
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS,
            "replica " + report.replica() + " of chunk " + chunk + " already exists");
      }
    }
    ReplicaReport kept =
        report != null && command.seal().isPresent() && report.seal().equals(command.seal())
            ? report
            : null;
    if (kept == null) {
      ReplicaId old = report == null ? ReplicaReport.UNKNOWN : report.replica();
      table.delete(DeletionReason.OUTDATED, chunk, old, new DeletionGate.CopyOrdered(command));
      volumes.requireAbsent(chunk);
    }
    return CopyTarget.isPacked(command) && !command.partial()
        ? new IntoPack(command, volume, kept)
        : new IntoFiles(command, volume, kept);
  }

  /**
   * Deletes the replica that a verified copy replaces, unless it has changed during the copy, or
   * the copy's disk has failed since.
   */
  private void deleteReplaced(CopyCommand command, ReplicaReport old) {
    ChunkHandle chunk = old.spec().handle();
    if (volumes.get(command.learner().disk()).health().failure().isPresent()) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE, "the disk with the copy of chunk " + chunk + " has failed");
    }
    ReplicaReport now = table.report(chunk);
    if (now != null && !now.equals(old)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS, "the replica of chunk " + chunk + " changed during the copy");
    }
    table.delete(
        DeletionReason.REPLACED_BY_COPY,
        chunk,
        old.replica(),
        new DeletionGate.CopyStored(command));
    volumes.requireAbsent(chunk);
  }

  /** Deletes a finished copy whose delete command has overtaken it. */
  private void deleteCancelled(CopyCommand command) {
    ReplicaId replica = command.learner().replica();
    table.delete(
        DeletionReason.ORDERED_DURING_COPY,
        command.chunk(),
        replica,
        new DeletionGate.Ordered(replica, Long.MAX_VALUE));
  }

  private final class IntoFiles implements CopyTarget {
    private final CopyCommand command;
    private final ChunkStore volume;
    private final @Nullable ReplicaReport replaced;
    private final ChunkInstall install;

    IntoFiles(CopyCommand command, ChunkStore volume, @Nullable ReplicaReport replaced)
        throws IOException {
      this.command = command;
      this.volume = volume;
      this.replaced = replaced;
      this.install =
          replaced == null
              ? volume.install(command.spec(), command.learner().replica())
              : volume.stage(command.spec(), command.learner().replica());
      try {
        if (command.original().isPresent()) {
          install.shareBlocksOf(command.original().get());
        }
      } catch (IOException e) {
        install.abandon();
        throw e;
      }
    }

    @Override
    public void write(long offset, Checksums checksums, ByteBuffer payload) throws IOException {
      install.write(offset, checksums, payload);
    }

    @Override
    public void writeZeros(long count) throws IOException {
      install.writeZeros(count);
    }

    @Override
    public void writeOmitted(long offset, Checksums checksums) throws IOException {
      if (command.partial()) {
        long left = command.seal().orElseThrow().lengthBytes() - offset;
        for (int i = 0; i < checksums.size(); i++, left -= Frame.PIECE) {
          install.skipBlock(Math.clamp(left, 0, Frame.PIECE), checksums.at(i));
        }
      } else {
        CopyTarget.super.writeOmitted(offset, checksums);
      }
    }

    @Override
    public long length() {
      return install.length();
    }

    @Override
    public int checksum() {
      return install.checksum();
    }

    @Override
    public CompletableFuture<?> finish(Snapshot state) {
      // The fsyncs can take seconds, so they run on the disk's threads.
      ReplicaReport old = replaced;
      Runnable prepare = DiskCall.asStage(() -> install.prepare(command.version(), state));
      CompletableFuture<Void> vacated =
          old == null
              ? CompletableFuture.allOf()
              : CompletableFuture.runAsync(prepare, volume::execute)
                  .thenRunAsync(
                      DiskCall.asStage(() -> replace(old)), table.stripe(command.chunk()));
      return vacated
          .thenApplyAsync(_ -> makeDurable(state), volume::execute)
          .thenAcceptAsync(this::adoptUnlessDeleted, table.stripe(command.chunk()));
    }

    private void replace(ReplicaReport old) throws IOException {
      deleteReplaced(command, old);
      install.claim();
    }

    private StoredChunk makeDurable(Snapshot state) {
      try {
        return replaced != null
            ? install.commit()
            : install.finish(command.version(), state, command.seal().isEmpty());
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    }

    private void adoptUnlessDeleted(StoredChunk stored) {
      if (table.hasDeleted(command.chunk(), stored.replica())) {
        deleteCancelled(command);
      } else if (volume.chunk(command.chunk()).isPresent()) {
        sharedBytes.add(install.sharedBytes());
        table.adopt(volume, stored);
      }
    }

    @Override
    public void abandon() throws IOException {
      install.abandon();
    }
  }

  private final class IntoPack implements CopyTarget {
    private final CopyCommand command;
    private final ChunkStore volume;
    private final @Nullable ReplicaReport replaced;
    private final ByteBuffer content;

    IntoPack(CopyCommand command, ChunkStore volume, @Nullable ReplicaReport replaced) {
      this.command = command;
      this.volume = volume;
      this.replaced = replaced;
      this.content = ByteBuffer.allocate((int) command.seal().orElseThrow().lengthBytes());
    }

    @Override
    public void write(long offset, Checksums checksums, ByteBuffer payload) {
      if (offset != length()
          || payload.remaining() > content.remaining()
          || !checksums.match(payload, Frame.PIECE)) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT,
            "the copy of chunk " + command.chunk() + " is corrupt at offset " + offset);
      }
      content.put(payload.duplicate());
    }

    @Override
    public void writeZeros(long count) {
      content.position((int) count);
    }

    @Override
    public long length() {
      return content.position();
    }

    @Override
    public int checksum() {
      return Crc32c.of(content.duplicate().flip());
    }

    @Override
    public CompletableFuture<?> finish(Snapshot state) throws IOException {
      WholeChunk whole =
          new WholeChunk(
              command.spec(),
              command.learner().replica(),
              command.version(),
              state,
              content.duplicate().flip());
      Executor executor = table.stripe(command.chunk());
      ReplicaReport old = replaced;
      if (old == null) {
        // A disk with this chunk may have returned to service during the copy.
        volumes.requireAbsent(command.chunk());
      }
      // Reported on the chunk's executor, so that the report cannot overtake a later change.
      return old == null
          ? volume
              .storeWhole(List.of(whole), /* force= */ true)
              .thenRunAsync(this::reportUnlessDeleted, executor)
          : volume
              .stageWhole(whole)
              .thenAcceptAsync(entry -> replace(old, entry), executor)
              .whenComplete((_, _) -> volume.endStaging(command.chunk()));
    }

    private void replace(ReplicaReport old, PackEntry durable) {
      try {
        deleteReplaced(command, old);
      } catch (LeaseFsException e) {
        volume.discard(durable);
        throw e;
      }
      volume.publish(durable);
      reportUnlessDeleted();
    }

    private void reportUnlessDeleted() {
      ReplicaId replica = command.learner().replica();
      if (table.hasDeleted(command.chunk(), replica)) {
        deleteCancelled(command);
        // A full report may have listed it meanwhile.
        updates.accept(new HeartbeatUpdate.Gone(command.chunk(), replica));
      } else {
        Optional.ofNullable(table.report(command.chunk()))
            .map(HeartbeatUpdate.Changed::new)
            .ifPresent(updates);
      }
    }

    @Override
    public void abandon() {
      content.clear();
    }
  }
}
