package io.leasefs.client.write.small;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.QueueTime;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores the small chunks of one replication factor: one batch at a time to each server, or several
 * if they go along a chain or have large chunks. A batch counts only if every server of its
 * reservation acknowledges it; otherwise it is stored again under a new reservation. Confined to
 * the serial executor.
 */
final class ChunkUploader {
  private static final int MIN_RESERVED = 16;

  /** After this time the master chooses servers again, so that placement follows the cluster. */
  private static final long RESERVATION_NANOS = 5_000_000_000L;

  /** A chunk that is ready to commit. The receiver calls {@link HandleRange#done} afterwards. */
  record Stored(Content content, HandleRange range) {}

  private record Entry(Upload upload, CompletableFuture<Stored> stored) {
    int bytes() {
      return upload.content().remaining();
    }
  }

  private final int replication;
  private final Executor serial;
  private final ClientEdges edges;
  private final MasterRouter router;
  private final ClientSession session;
  private final ChangeBatcher batcher;
  private final BatchPacer pacer;
  private final WriteLimits limits;
  private final ChainPolicy chains;
  private final Deque<Entry> queue = new ArrayDeque<>();

  /** Servers that have failed since the last successful batch. */
  private final Set<ServerId> avoid = new TreeSet<>();

  /** How long the requests for reservations wait behind the client's other changes. */
  private final QueueTime queueTime = new QueueTime();

  private @Nullable HandleRange range;

  /** Whether {@link #next} will be called after a hold, a pause or a reservation. */
  private boolean waiting;

  private int running;

  /** The content that is queued or in flight. */
  private long pendingBytes;

  /** The first failure of the running attempts. No other starts until they have all ended. */
  private @Nullable LeaseFsException attemptFailure;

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
    this.chains = new ChainPolicy(edges.clock().nanos());
  }

  CompletableFuture<Stored> store(Upload upload) {
    Entry entry = new Entry(upload, new CompletableFuture<>());
    if (queue.isEmpty() && running == 0) {
      progressed();
    }
    queue.add(entry);
    pendingBytes += entry.bytes();
    advance();
    return entry.stored;
  }

  void sessionEnding() {
    if (range != null) {
      range.abandon();
    }
  }

  /** Forgets past failures. */
  private void progressed() {
    failures = 0;
    avoid.clear();
    progressNanos = edges.clock().nanos();
  }

  private void advance() {
    if (waiting) {
      return;
    }
    LeaseFsException failure = attemptFailure;
    if (failure != null && running == 0) {
      attemptFailure = null;
      retry(failure);
    } else if (mayStart()) {
      waiting = true;
      // Callers that are waiting for the master will bring more content.
      pacer.pace(queue.size(), () -> running == 0 && batcher.isBusy(), this::next);
    }
  }

  private boolean mayStart() {
    return !queue.isEmpty()
        && attemptFailure == null
        && running < (usesChain() || queue.element().upload.isLarge() ? ChainPolicy.WINDOW : 1);
  }

  private boolean usesChain() {
    return range != null
        && range.canChain()
        && chains.usesChain(pendingBytes, edges.clock().nanos());
  }

  private void next() {
    while (mayStart()) {
      if (range == null || range.isRetired()) {
        reserve();
        return;
      }
      new Attempt(range, usesChain()).start();
    }
    waiting = false;
    advance();
  }

  private void reserve() {
    int expected = Math.max(queue.size(), range == null ? 0 : 4 * range.taken());
    int count = Math.min(SmallFiles.MAX_RESERVED, Math.max(MIN_RESERVED, expected));
    List<ServerId> failed = List.copyOf(avoid);
    Futures.onDone(
        router.urgentChange(
            "write",
            queueTime,
            (master, id) -> master.reserveChunks(id, count, replication, failed, edges.locality())),
        reservation -> serial.execute(() -> reserved(reservation)),
        failure -> serial.execute(() -> notReserved(failure)));
  }

  private void reserved(Reservation reservation) {
    excuseQueueTime();
    session.seen(reservation.session());
    HandleRange fresh = new HandleRange(reservation, batcher::release);
    range = fresh;
    edges.scheduler().after(RESERVATION_NANOS, () -> serial.execute(fresh::retire));
    next();
  }

  /** The timeout does not run while a request waits for its turn in this client. */
  private void excuseQueueTime() {
    progressNanos = Math.min(edges.clock().nanos(), progressNanos + queueTime.takeNanos());
  }

  private void notReserved(LeaseFsException failure) {
    excuseQueueTime();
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
    waiting = true;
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
    pendingBytes -= failing.stream().mapToLong(Entry::bytes).sum();
    waiting = false;
    attemptFailure = null;
    progressed();
    failing.forEach(entry -> entry.stored.completeExceptionally(failure));
  }

  /**
   * Sends the head of the queue to all servers of a reservation. After a failure, the entries
   * return to the queue.
   */
  private final class Attempt {
    private final HandleRange handles;
    private final boolean chained;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Chunk> chunks = new ArrayList<>();

    private final Set<ServerId> awaited = new TreeSet<>();
    private boolean ended;
    private int bytes;

    Attempt(HandleRange handles, boolean chained) {
      this.chained = chained;
      this.handles = handles;
    }

    void start() {
      int limit = chained ? chains.batchBytes() : SmallFiles.MAX_BATCH_BYTES;
      do {
        add(queue.remove());
      } while (!queue.isEmpty()
          && !handles.isRetired()
          && chunks.size() < SmallFiles.MAX_BATCH
          && bytes + queue.element().bytes() <= limit);
      running++;
      chains.rate.sent(edges.clock().nanos());
      List<Target> targets = handles.targets();
      targets.forEach(target -> awaited.add(target.server()));
      if (chained) {
        send(targets);
      } else {
        targets.forEach(target -> send(List.of(target)));
      }
    }

    private void add(Entry entry) {
      Chunk chunk = handles.take(entry.upload);
      entries.add(entry);
      chunks.add(chunk);
      bytes += entry.bytes();
    }

    /** Sends the batch to the first of these servers, which answers for all of them. */
    private void send(List<Target> route) {
      Target first = route.get(0);
      List<ServerId> chain = Loops.map(route.subList(1, route.size()), Target::server);
      Futures.onDone(
          CompletableFuture.completedFuture(first.address())
              .thenApply(edges.network()::chunkServer)
              .thenCompose(server -> server.storeChunks(first.disk(), chunks, chain)),
          done -> serial.execute(() -> route.forEach(target -> acknowledged(target.server()))),
          failure -> serial.execute(() -> failed(first.server(), failure)));
    }

    private void acknowledged(ServerId server) {
      awaited.remove(server);
      if (ended || !awaited.isEmpty()) {
        return;
      }
      end(bytes);
      pendingBytes -= bytes;
      if (attemptFailure == null) {
        progressed();
      }
      for (int i = 0; i < chunks.size(); i++) {
        entries.get(i).stored.complete(new Stored(chunks.get(i).summary(), handles));
      }
      advance();
    }

    private void failed(ServerId server, LeaseFsException failure) {
      if (ended) {
        return;
      }
      end(0);
      // Leaving out a server that is merely busy would add repair work to the load.
      if (failure.code() != ErrorCode.BUSY) {
        avoid.add(server);
      }
      handles.retire();
      handles.done(chunks.size());
      if (chained) {
        chains.chainFailed(edges.clock().nanos());
      }
      for (int i = entries.size() - 1; i >= 0; i--) {
        queue.addFirst(entries.get(i));
      }
      if (attemptFailure == null) {
        attemptFailure = failure;
      }
      advance();
    }

    private void end(int storedBytes) {
      ended = true;
      running--;
      chains.rate.answered(storedBytes, edges.clock().nanos());
    }
  }
}
