package io.leasefs.chunkserver;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.ReplicaMove;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the sealed replicas of a draining disk to the server's other disks, one batch at a time.
 * That needs no other server and changes no chunk's placement. Thread-safe.
 */
final class VolumeDrainer {
  private static final Logger logger = LoggerFactory.getLogger(VolumeDrainer.class);

  /** The replicas of a batch share fsyncs. */
  private static final int BATCH_REPLICAS = 32;

  private static final long BATCH_BYTES = 4 << 20;

  /** Longer than a sealed replica waits to be packed, which it must be before it can move. */
  private static final int BLOCKED_AFTER_TTLS = 6;

  private record Batch(ChunkStore target, CompletableFuture<Void> done) {}

  private final ChunkStore source;
  private final VolumeSet volumes;
  private final ReplicaTable table;
  private final Executor steps;
  private final AtomicLong idleSeconds = new AtomicLong();
  private volatile boolean blocked;
  private volatile boolean stopped;

  // Used by one step at a time.
  private @Nullable Batch batch;
  private long cursor;

  VolumeDrainer(ChunkStore source, VolumeSet volumes, ReplicaTable table) {
    this.source = source;
    this.volumes = volumes;
    this.table = table;
    this.steps = new SerialExecutor(source.threads());
  }

  /** To be called about every second while the disk responds. */
  void tick() {
    if (!isActive() || source.count() == 0) {
      idleSeconds.set(0);
      blocked = false;
      return;
    }
    if (TimeUnit.SECONDS.toNanos(idleSeconds.incrementAndGet())
        > BLOCKED_AFTER_TTLS * table.terms().ttlNanos()) {
      blocked = true;
    }
    steps.execute(this::moveNext);
  }

  /** Whether nothing has moved for so long that the master should move the rest. */
  boolean isBlocked() {
    return blocked;
  }

  void stop() {
    stopped = true;
  }

  private boolean isActive() {
    return !stopped && table.isServing() && volumes.isDraining(source);
  }

  private void moveNext() {
    if (!isActive() || (batch != null && !batch.done.isDone() && works(batch.target))) {
      return;
    }
    ChunkStore target =
        volumes.all().stream()
            .filter(volume ->
                works(volume) && !volumes.isDraining(volume) && volume.health().spareBytes() > 0)
            .max(Comparator.comparingLong(volume -> volume.health().spareBytes()))
            .orElse(null);
    List<ReplicaReport> next = source.sealedAfter(cursor, BATCH_REPLICAS);
    if (target == null || next.isEmpty()) {
      cursor = 0;
      return;
    }
    List<CompletableFuture<Boolean>> moves = new ArrayList<>();
    for (long bytes = 0; bytes < BATCH_BYTES && moves.size() < next.size(); ) {
      ReplicaReport replica = next.get(moves.size());
      cursor = replica.spec().handle().value();
      bytes += replica.lengthBytes();
      moves.add(move(replica.spec().handle(), target));
    }
    batch = new Batch(target, CompletableFuture.allOf(moves.toArray(CompletableFuture<?>[]::new)));
    var _ =
        batch.done.thenRun(() -> {
          // After a batch that moved nothing, the next tick continues.
          if (moves.stream().anyMatch(CompletableFuture::resultNow)) {
            idleSeconds.set(0);
            steps.execute(this::moveNext);
          }
        });
  }

  private static boolean works(ChunkStore volume) {
    return volume.health().failure().isEmpty() && !volume.progress().isUnresponsive();
  }

  private CompletableFuture<Boolean> move(ChunkHandle chunk, ChunkStore target) {
    SealedReplica original = source.sealed(chunk);
    CompletableFuture<Boolean> moved = new CompletableFuture<>();
    if (original == null || table.loaded(chunk) != null) {
      return CompletableFuture.completedFuture(false);
    }
    ReplicaMove move;
    try {
      move = target.moveFrom(source, original);
    } catch (IOException | LeaseFsException e) {
      failed(original, e);
      return CompletableFuture.completedFuture(false);
    }
    var _ =
        move.copy()
            .whenComplete((copy, failure) ->
                table
                    .stripe(chunk)
                    .execute(() -> {
                      if (failure != null) {
                        failed(original, failure);
                      }
                      boolean published =
                          failure == null && !stopped && table.completeMove(original, target, copy);
                      target
                          .threads()
                          .execute(() -> {
                            move.end(published);
                            moved.complete(published);
                          });
                    }));
    return moved;
  }

  private void failed(SealedReplica original, Throwable failure) {
    if (failure instanceof LeaseFsException known && known.code() == ErrorCode.CORRUPT) {
      table.corruptionFound(original, String.valueOf(failure.getMessage()));
    } else if (!original.isMovedOrDeleted()) {
      logger.warn(
          "move is postponed chunk={} reason=\"{}\"", original.handle(), Causes.describe(failure));
    }
  }
}
