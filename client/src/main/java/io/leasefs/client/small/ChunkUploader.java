package io.leasefs.client.small;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.mutation.WriteLimits;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores the small chunks of one replication factor, one batch at a time. A batch counts only if
 * every server of its reservation acknowledges it; otherwise it is stored again under a new
 * reservation. Confined to the serial executor.
 */
final class ChunkUploader {
  private static final int MIN_RESERVED = 16;

  /** After this time the master chooses servers again, so that placement follows the cluster. */
  private static final long RESERVATION_NANOS = 5_000_000_000L;

  /** A chunk that is ready to commit. The receiver calls {@link HandleRange#done} afterwards. */
  record Stored(Content content, HandleRange range) {}

  private record Entry(Upload upload, CompletableFuture<Stored> stored) {}

  private final int replication;
  private final Executor serial;
  private final ClientEdges edges;
  private final MasterRouter router;
  private final ClientSession session;
  private final ChangeBatcher batcher;
  private final BatchPacer pacer;
  private final WriteLimits limits;
  private final Deque<Entry> queue = new ArrayDeque<>();

  /** Servers that have failed since the last successful batch. */
  private final Set<ServerId> avoid = new TreeSet<>();

  private @Nullable HandleRange range;
  private boolean busy;
  private int failures;
  private long progressNanos;

  ChunkUploader(
      int replication,
      Executor serial,
      ClientEdges edges,
      MasterRouter router,
      ClientSession session,
      ChangeBatcher batcher,
      BatchPacer pacer,
      WriteLimits limits) {
    this.replication = replication;
    this.serial = serial;
    this.edges = edges;
    this.router = router;
    this.session = session;
    this.batcher = batcher;
    this.pacer = pacer;
    this.limits = limits;
  }

  CompletableFuture<Stored> store(Upload upload) {
    Entry entry = new Entry(upload, new CompletableFuture<>());
    queue.add(entry);
    if (!busy) {
      restart();
    }
    return entry.stored;
  }

  void sessionEnding() {
    if (range != null) {
      range.abandon();
    }
  }

  /** Forgets past failures and continues with the queue. */
  private void restart() {
    failures = 0;
    avoid.clear();
    progressNanos = edges.clock().nanos();
    busy = !queue.isEmpty();
    if (busy) {
      // Callers that are waiting for the master will bring more content.
      pacer.pace(queue.size(), batcher::isBusy, this::next);
    }
  }

  private void next() {
    if (range == null || range.isRetired()) {
      reserve();
    } else {
      new Attempt(range).start();
    }
  }

  private void reserve() {
    int expected = Math.max(queue.size(), range == null ? 0 : 4 * range.taken());
    int count = Math.min(SmallFiles.MAX_RESERVED, Math.max(MIN_RESERVED, expected));
    List<ServerId> failed = List.copyOf(avoid);
    Futures.onDone(
        router.change(
            "write",
            (master, id) -> master.reserveChunks(id, count, replication, failed, edges.locality())),
        reservation -> serial.execute(() -> reserved(reservation)),
        failure -> serial.execute(() -> notReserved(failure)));
  }

  private void reserved(Reservation reservation) {
    session.seen(reservation.session());
    HandleRange fresh = new HandleRange(reservation, batcher::release);
    range = fresh;
    edges.scheduler().after(RESERVATION_NANOS, () -> serial.execute(fresh::retire));
    next();
  }

  private void notReserved(LeaseFsException failure) {
    // Servers that were there before may only be restarting.
    boolean reconnecting = failure.code() == ErrorCode.TOO_FEW_SERVERS && range != null;
    if (reconnecting
        || failure.code() == ErrorCode.BUSY
        || failure.code() == ErrorCode.UNKNOWN_SESSION) {
      retry(failure);
    } else {
      failAll(failure);
    }
  }

  private void retry(LeaseFsException failure) {
    long pause = RetryPolicy.DEFAULT.pauseNanos(++failures, edges.random().nextLong());
    // A first attempt may have been slow for longer than the timeout before it failed.
    if (failures > 1 && pause >= remainingNanos()) {
      failAll(failure);
    } else {
      edges.scheduler().after(pause, () -> serial.execute(this::next));
    }
  }

  private long remainingNanos() {
    return limits.timeoutNanos() - (edges.clock().nanos() - progressNanos);
  }

  private void failAll(LeaseFsException failure) {
    List<Entry> failing = List.copyOf(queue);
    queue.clear();
    failing.forEach(entry -> entry.stored.completeExceptionally(failure));
    restart();
  }

  /**
   * Sends the head of the queue to all servers of a reservation. Entries leave the queue only on
   * success.
   */
  private final class Attempt {
    private final HandleRange handles;
    private final List<Chunk> chunks = new ArrayList<>();
    private final List<Chunk> toSync = new ArrayList<>();
    private final Set<ServerId> awaited = new TreeSet<>();
    private boolean ended;

    Attempt(HandleRange handles) {
      this.handles = handles;
    }

    void start() {
      int bytes = 0;
      for (Entry entry : queue) {
        bytes += entry.upload.content().remaining();
        if (handles.isRetired()
            || chunks.size() == SmallFiles.MAX_BATCH
            || bytes > SmallFiles.MAX_BATCH_BYTES) {
          break;
        }
        chunks.add(handles.take(entry.upload));
        if (entry.upload.synced()) {
          toSync.add(chunks.get(chunks.size() - 1));
        }
      }
      for (Target target : handles.targets()) {
        awaited.add(target.server());
        Futures.onDone(
            send(target),
            done -> serial.execute(() -> acknowledged(target.server())),
            failure -> serial.execute(() -> failed(target.server(), failure)));
      }
    }

    private CompletableFuture<Void> send(Target target) {
      try {
        ChunkApi server = edges.network().chunkServer(target.address());
        CompletableFuture<Void> stored = server.storeChunks(target.disk(), chunks);
        return toSync.isEmpty() ? stored : stored.thenCompose(done -> sync(server));
      } catch (RuntimeException failure) {
        return CompletableFuture.failedFuture(failure);
      }
    }

    private CompletableFuture<Void> sync(ChunkApi server) {
      return CompletableFuture.allOf(
          toSync.stream()
              .map(
                  chunk ->
                      server.sync(chunk.spec().handle(), 1, Optional.of(chunk.summary().seal())))
              .toArray(CompletableFuture<?>[]::new));
    }

    private void acknowledged(ServerId server) {
      awaited.remove(server);
      if (ended || !awaited.isEmpty()) {
        return;
      }
      ended = true;
      for (Chunk chunk : chunks) {
        queue.remove().stored.complete(new Stored(chunk.summary(), handles));
      }
      restart();
    }

    private void failed(ServerId server, LeaseFsException failure) {
      if (ended) {
        return;
      }
      ended = true;
      // Leaving out a server that is merely busy would add repair work to the load.
      if (failure.code() != ErrorCode.BUSY) {
        avoid.add(server);
      }
      handles.retire();
      handles.done(chunks.size());
      retry(failure);
    }
  }
}
