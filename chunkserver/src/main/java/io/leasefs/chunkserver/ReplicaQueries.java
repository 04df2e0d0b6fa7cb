package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.CopySource;
import io.leasefs.chunkserver.read.DiskReaders;
import io.leasefs.chunkserver.read.ReadFailure;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves requests that concern a whole replica: copy, sync and inspect. Thread-safe. */
final class ReplicaQueries {
  private static final Logger logger = LoggerFactory.getLogger(ReplicaQueries.class);

  private final ReplicaTable table;
  private final CopySource copies;
  private final DiskReaders readers;
  private final Clock clock;
  private final LongSupplier leaseEndNanos;

  ReplicaQueries(
      ReplicaTable table,
      CopySource copies,
      DiskReaders readers,
      Clock clock,
      LongSupplier leaseEndNanos) {
    this.table = table;
    this.copies = copies;
    this.readers = readers;
    this.clock = clock;
    this.leaseEndNanos = leaseEndNanos;
  }

  CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return withReplica(request.chunk(), (loop, answer) -> startCopy(loop, request, parts, answer));
  }

  CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return withReplica(
        chunk,
        (loop, answer) -> {
          StoredChunk stored = loop.stored();
          SealedReplica sealed = loop.volume().sealed(chunk);
          boolean current = loop.core().holdsAcknowledged(version, seal);
          if (loop.core().hasLost(follows)) {
            answer.completeExceptionally(ReplicaCore.lostWrites(chunk));
          } else if (current && stored != null) {
            loop.markActive();
            loop.afterDisk(() -> stored.queue().sync(answer));
          } else if (current && sealed != null) {
            force(loop.volume(), chunk, sealed::force, answer);
          } else {
            answer.completeExceptionally(
                new LeaseFsException(
                    ErrorCode.STALE_VERSION,
                    "the replica of chunk "
                        + chunk
                        + " on "
                        + loop.core().self().server()
                        + " is not up to date"));
          }
        });
  }

  /**
   * Syncs a replica that is about to become the only one. A deleted journal that returned after a
   * power cut would take the place of its pack record, and nothing has scrubbed that journal.
   */
  CompletableFuture<Void> syncWithDirectory(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return sync(chunk, version, seal, ChunkPosition.NONE)
        .thenCompose(_ ->
            withReplica(
                chunk,
                (loop, answer) ->
                    force(
                        loop.volume(), chunk, () -> loop.volume().forceDirectory(chunk), answer)));
  }

  private static void force(
      ChunkStore volume, ChunkHandle chunk, DiskCall fsync, CompletableFuture<Void> answer) {
    volume
        .threads()
        .execute(() -> {
          try {
            fsync.run();
            answer.complete(null);
          } catch (IOException e) {
            logger.warn("fsync failed chunk={} reason=\"{}\"", chunk, e.getMessage());
            answer.completeExceptionally(
                new LeaseFsException(
                    ErrorCode.UNREACHABLE,
                    "cannot fsync chunk " + chunk + ": " + DiskErrors.describe(e)));
          }
        });
  }

  CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return withReplica(
        chunk,
        (loop, answer) -> {
          long now = clock.nanos();
          boolean primary = loop.core().leads(now);
          long leaseLeft = primary ? leaseEndNanos.getAsLong() - now : 0;
          ReplicaReport report = loop.report();
          ReplicaContent content = loop.content();
          if (verify && report.state() == ReplicaState.SEALED && report.seal().isEmpty()) {
            // After a restart, a replica computes its seal's checksum at its first event.
            loop.step(new ReplicaEvent.Tick());
          }
          loop.afterDisk(() ->
              loop.volume()
                  .threads()
                  .execute(() -> {
                    try {
                      List<Long> bad = verify ? verify(content) : List.of();
                      answer.complete(
                          new ReplicaStatus(
                              report, primary, leaseLeft, verify ? content.checksum() : 0, bad));
                    } catch (IOException e) {
                      answer.completeExceptionally(
                          DiskReaders.unlessOutOfService(loop.volume(), unreadable(content, e)));
                    }
                  }));
        });
  }

  private LeaseFsException unreadable(ReplicaContent content, IOException cause) {
    return ReadFailure.of(content, cause, reason -> table.corruptionFound(content, reason));
  }

  private List<Long> verify(ReplicaContent content) throws IOException {
    List<Long> bad = content.badBlocks(0, Long.MAX_VALUE);
    if (!bad.isEmpty()) {
      table.corruptionFound(content, "blocks " + bad + " do not match");
    }
    return bad;
  }

  private <T> CompletableFuture<T> withReplica(
      ChunkHandle chunk, BiConsumer<ReplicaLoop, CompletableFuture<T>> task) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    table
        .stripe(chunk)
        .execute(() -> {
          ReplicaLoop loop = table.find(chunk);
          if (loop == null) {
            answer.completeExceptionally(table.notFound(chunk));
          } else if (loop.volume().progress().isUnresponsive()) {
            answer.completeExceptionally(DiskReaders.unresponsive(loop.volume()));
          } else {
            task.accept(loop, answer);
          }
        });
    return answer;
  }

  private void startCopy(
      ReplicaLoop loop,
      CopyRequest request,
      Sink<CopyPart> parts,
      CompletableFuture<CopyEnd> answer) {
    ChunkHandle chunk = request.chunk();
    if (loop.report().state() == Heartbeat.ReplicaState.DAMAGED
        && !(request.partial() && loop.core().isRepairable())) {
      answer.completeExceptionally(
          DiskReaders.unlessOutOfService(
              loop.volume(),
              new LeaseFsException(
                  ErrorCode.CORRUPT, "chunk " + chunk + " is corrupt on this server")));
      return;
    }
    // The master has activated the version in the request, so all mutations up to that version's
    // start are committed, even if this replica has not learned that yet. Without them the copy
    // would be older than the other replicas.
    OptionalLong start = loop.core().startOf(request.version());
    if (start.isPresent()) {
      loop.step(
          new ReplicaEvent.Commanded(
              new Heartbeat.SettledCommand(chunk, request.version(), start.getAsLong())));
    }
    Snapshot snapshot = loop.core().snapshot();
    if (!CopySource.isComplete(snapshot)) {
      answer.completeExceptionally(
          new LeaseFsException(ErrorCode.BUSY, "chunk " + chunk + " is being sealed; retry later"));
      return;
    }
    ReplicaContent content = loop.content();
    long epoch = content.overwriteEpoch();
    loop.afterDisk(() ->
        copies.copy(
            readers.of(loop.volume()),
            request,
            content,
            snapshot,
            epoch,
            reason -> table.corruptionFound(content, reason),
            parts,
            answer));
  }
}
