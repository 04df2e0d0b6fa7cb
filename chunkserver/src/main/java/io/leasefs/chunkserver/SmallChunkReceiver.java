package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.RewriteOrigins;
import io.leasefs.common.security.Role;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Stores batches of small chunks that clients send whole. Thread-safe; does not block. */
final class SmallChunkReceiver {
  /** The memory used by a chunk in flight, in addition to its content. */
  private static final int OVERHEAD_BYTES = 1024;

  private final ReplicaTable table;
  private final VolumeSet volumes;
  private final SmallChunkForwarder forwarder;
  private final FlightBudget budget;
  private final Consumer<HeartbeatUpdate> updates;
  private final Clock clock;

  private final EarlyReportPolicy earlyReports = new EarlyReportPolicy();

  SmallChunkReceiver(
      ReplicaTable table,
      VolumeSet volumes,
      SmallChunkForwarder forwarder,
      FlightBudget budget,
      Clock clock,
      Consumer<HeartbeatUpdate> updates) {
    this.clock = clock;
    this.table = table;
    this.volumes = volumes;
    this.forwarder = forwarder;
    this.budget = budget;
    this.updates = updates;
  }

  CompletableFuture<Void> store(
      Optional<Identity> caller, DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    // Streams keep the budget at its limit during an overload, and this batch has already arrived.
    if (budget.isOverrun()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.BUSY, "too many writes are in progress"));
    }
    long bytes = Loops.sum(chunks, chunk -> chunk.content().remaining() + OVERHEAD_BYTES);
    budget.take(bytes);
    CompletableFuture<Void> answer = new CompletableFuture<>();
    var _ =
        write(caller, disk, chunks, chain)
            .whenComplete((_, failure) -> {
              budget.release(bytes);
              if (failure == null) {
                answer.complete(null);
              } else {
                answer.completeExceptionally(forClient(failure));
              }
            });
    return answer;
  }

  /** Ends only when neither the disk nor the next server needs the content any more. */
  private CompletableFuture<Void> write(
      Optional<Identity> caller,
      DiskId disk,
      List<SmallFiles.Chunk> received,
      List<ServerId> chain) {
    try {
      SmallFiles.verify(received);
      List<SmallFiles.Chunk> chunks = Loops.map(received, chunk -> withWriter(chunk, caller));
      forwarder.verify(chain);
      ChunkStore volume = volumes.get(disk);
      if (volume.health().isNearlyFull() && volume.health().failure().isEmpty()) {
        throw new DiskFullException("disk " + disk + " is nearly full");
      }
      boolean force =
          Loops.any(
              chunks, chunk -> chunk.sync() || chunk.spec().durability() == Durability.SYNCED);
      CompletableFuture<Void> stored =
          volume.storeWhole(Loops.map(chunks, this::admit), force).thenAccept(this::report);
      return chain.isEmpty()
          ? stored
          : CompletableFuture.allOf(stored, forwarder.forward(chunks, chain));
    } catch (IOException | LeaseFsException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Replaces whichever writer a client states. A peer forwards the one that it has recorded. */
  private static SmallFiles.Chunk withWriter(SmallFiles.Chunk chunk, Optional<Identity> caller) {
    if (chunk.spec().origin().isEmpty()
        || caller.isEmpty()
        || caller.get().role() == Role.CHUNKSERVER) {
      return chunk;
    }
    return new SmallFiles.Chunk(
        chunk.spec().withOrigin(RewriteOrigins.of(caller.get())),
        chunk.checksum(),
        chunk.content(),
        chunk.sync());
  }

  private void report(List<ReplicaReport> reports) {
    boolean urgent = earlyReports.reportsEarly(clock.nanos());
    for (int i = 0; i < reports.size(); i++) {
      // Changed is an urgent update, and the heartbeat that it triggers carries the others too.
      updates.accept(
          urgent && i == reports.size() - 1
              ? new HeartbeatUpdate.Changed(reports.get(i))
              : new HeartbeatUpdate.Created(reports.get(i)));
    }
  }

  private WholeChunk admit(SmallFiles.Chunk chunk) {
    ChunkHandle handle = chunk.spec().handle();
    if (!table.mayCreate(handle)) {
      throw new LeaseFsException(
          ErrorCode.STALE_VERSION,
          "chunk " + handle + " was deleted, or was reserved before this server started");
    }
    volumes.requireAbsent(handle);
    return WholeChunk.created(chunk.spec(), chunk.summary().seal(), chunk.content());
  }

  private static Throwable forClient(Throwable thrown) {
    Throwable failure = Causes.unwrap(thrown);
    ErrorCode code =
        failure instanceof DiskFullException ? ErrorCode.NO_SPACE : ErrorCode.UNREACHABLE;
    return failure instanceof IOException
        ? new LeaseFsException(code, "chunks cannot be stored: " + DiskErrors.describe(failure))
        : failure;
  }
}
