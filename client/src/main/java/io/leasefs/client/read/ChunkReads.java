package io.leasefs.client.read;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RecoveryHint;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.WaitTimer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads ranges of chunks into the caller's buffers, verifying every piece first. When a replica
 * fails, the read continues on another; when it is silent, another may be asked as well, and the
 * first to deliver wins. A corrupt replica is reported, and may serve the same read again past its
 * bad block. If no replica of a coded chunk answers, its fallbacks are asked.
 *
 * <p>Thread-safe; never blocks.
 */
public final class ChunkReads {

  private final ClientEdges edges;
  private final MasterRouter router;
  private final ReplicaSelector selector;
  private final PrefetchedChunks prefetched;
  private final OpenChunkReads openChunks;

  public ChunkReads(ClientEdges edges, MasterRouter router) {
    this.edges = edges;
    this.router = router;
    this.selector = new ReplicaSelector(edges, router);
    this.prefetched = new PrefetchedChunks(edges, selector);
    this.openChunks = new OpenChunkReads(edges);
  }

  /** The chunks that direct reads find in memory. */
  public PrefetchedChunks prefetched() {
    return prefetched;
  }

  OpenChunkReads openChunks() {
    return openChunks;
  }

  ReplicaSelector selector() {
    return selector;
  }

  /**
   * Reads from {@code offset} in the chunk until the target is full or the chunk ends, and advances
   * the target's position. With a full target it only reports the chunk's length. Fails with
   * CORRUPT if no replica is intact, STALE_VERSION if the layout is out of date, and UNREACHABLE if
   * no replica answers.
   */
  public CompletableFuture<ReadEnd> read(
      ChunkLayout chunk,
      long offset,
      ByteBuffer target,
      ReadMode mode,
      ReadCancellation cancellation) {
    return read(chunk, offset, target, mode, cancellation, null);
  }

  /** With a preferred server, begins there, tries its direct port, and hedges if it is slow. */
  CompletableFuture<ReadEnd> read(
      ChunkLayout chunk,
      long offset,
      ByteBuffer target,
      ReadMode mode,
      ReadCancellation cancellation,
      @Nullable ServerAddress preferred) {
    if (chunk.isHole()) {
      return readHole(chunk.handle().holeBytes(), offset, target, cancellation);
    }
    Reading reading = new Reading(chunk, offset, target, mode, false, cancellation);
    reading.isPart = preferred != null;
    reading.beginAt(preferred);
    reading.beginAt(selector.takeDirectFailure(chunk.handle()));
    reading.next();
    return reading.result;
  }

  private static CompletableFuture<ReadEnd> readHole(
      long length, long offset, ByteBuffer target, ReadCancellation cancellation) {
    int bytes = (int) Math.min(target.remaining(), Math.max(0, length - offset));
    synchronized (cancellation) {
      if (cancellation.isCancelled()) {
        return CompletableFuture.failedFuture(cancelled());
      }
      Zeros.fill(target.slice(target.position(), bytes));
      target.position(target.position() + bytes);
    }
    return CompletableFuture.completedFuture(new ReadEnd(length, 1, true));
  }

  private static LeaseFsException cancelled() {
    return invalid("the read was cancelled");
  }

  /** Asks a replica for {@link ReadEnd#data}. */
  CompletableFuture<ReadEnd> findData(
      ChunkLayout chunk, long offset, ReadMode mode, ReadCancellation cancellation) {
    Reading reading =
        new Reading(
            chunk.withoutPlaceholder(), offset, ByteBuffer.allocate(0), mode, true, cancellation);
    reading.next();
    return reading.result;
  }

  /** A replica with a corrupt block at this offset of the chunk. */
  private record BadAt(Location location, long offset) {}

  /** One read. Its monitor guards its fields and those of its attempts. */
  private final class Reading {
    private final ChunkLayout chunk;
    private final long offset;
    private final ByteBuffer target;
    private final int start;
    private final ReadMode mode;
    private final boolean findsData;
    private final List<Location> candidates;
    private final ReadCancellation cancellation;
    private final CompletableFuture<ReadEnd> result = new CompletableFuture<>();

    /** Replicas that failed at a corrupt block. They are usable again beyond it. */
    private final List<BadAt> bad = new ArrayList<>();

    /** Oldest first. All are at the same offset: one that advances ends the others. */
    private final List<Attempt> running = new ArrayList<>();

    private boolean finished;

    /** Whether this fills a part of a {@link ReadWindow}. */
    private boolean isPart;

    private int turn;
    private final boolean bypassed;
    private int fallbacksUsed;
    private Optional<LeaseFsException> worst = Optional.empty();
    private Optional<LeaseFsException> damage = Optional.empty();
    private boolean someSilent;

    Reading(
        ChunkLayout chunk,
        long offset,
        ByteBuffer target,
        ReadMode mode,
        boolean findsData,
        ReadCancellation cancellation) {
      this.cancellation = cancellation;
      this.chunk = chunk;
      this.offset = offset;
      this.target = target;
      this.start = target.position();
      this.mode = mode;
      this.findsData = findsData;
      this.candidates = selector.candidates(chunk, mode, target.remaining());
      this.bypassed = selector.isBypassed(chunk);
      if (bypassed) {
        candidates.add(0, chunk.fallbacks().get(fallbacksUsed++));
      }
    }

    void beginAt(@Nullable ServerAddress server) {
      if (server != null && !bypassed && ReplicaSelector.anyReplicaServes(chunk, mode)) {
        candidates.sort(Comparator.comparing(replica -> !replica.address().equals(server)));
      }
    }

    /** Makes the next fallback a candidate, if there is one. */
    private boolean addFallback() {
      boolean found = fallbacksUsed < chunk.fallbacks().size();
      if (found) {
        candidates.add(turn, chunk.fallbacks().get(fallbacksUsed++));
      }
      return found;
    }

    private long reached() {
      return offset + (target.position() - start);
    }

    /** Asks one more replica, or fails if none is left and none is being asked. */
    void next() {
      Attempt attempt = null;
      LeaseFsException failure = null;
      synchronized (this) {
        if (finished) {
          return;
        }
        if (turn >= candidates.size()) {
          reuseReplicasPastCorruptBlocks();
        }
        if (turn >= candidates.size() && someSilent) {
          addFallback();
        }
        boolean cancelled = cancellation.isCancelled();
        if (!cancelled && turn < candidates.size()) {
          attempt = new Attempt(candidates.get(turn++));
          running.add(attempt);
        } else if (running.isEmpty()) {
          finished = true;
          failure = cancelled ? cancelled() : nobody();
        }
      }
      if (attempt != null) {
        attempt.begin();
      } else if (failure != null) {
        result.completeExceptionally(failure);
      }
    }

    /** Terminates, because a replica returns only after another has read past its corrupt block. */
    private void reuseReplicasPastCorruptBlocks() {
      long reached = reached();
      Iterator<BadAt> each = bad.iterator();
      while (each.hasNext()) {
        BadAt one = each.next();
        if (one.offset < reached) {
          each.remove();
          candidates.add(one.location);
        }
      }
    }

    private LeaseFsException nobody() {
      if (worst.isEmpty()) {
        return new LeaseFsException(
            ErrorCode.UNREACHABLE, "chunk " + chunk.handle() + ": no replica can be reached now");
      }
      if (damage.isPresent() && hasUnreachableMember()) {
        note(
            new LeaseFsException(
                ErrorCode.UNREACHABLE,
                damage.get().getMessage() + ", and another replica cannot be reached now"));
      }
      LeaseFsException told = RecoveryHint.addTo(worst.get(), chunk);
      return damage.isEmpty() || someSilent || told.code() == ErrorCode.CORRUPT
          ? told
          : new LeaseFsException(
              told.code(), String.valueOf(told.getMessage()), told.hint(), damage.get());
    }

    /** Whether the layout omits a replica, which may be intact. */
    private boolean hasUnreachableMember() {
      return !chunk.locations().stream()
          .map(Location::member)
          .toList()
          .containsAll(chunk.configuration().members());
    }

    /**
     * Keeps the failure to report. A stale layout ranks above silence, and silence above
     * corruption, so that the caller retries while that may help. Corruption is kept as the cause.
     */
    private void note(LeaseFsException failure) {
      someSilent |= failure.code().reaction() == ErrorCode.Reaction.RETRY;
      if (failure.code() == ErrorCode.CORRUPT && damage.isEmpty()) {
        damage = Optional.of(failure);
      }
      if (worst.isEmpty() || weight(failure) > weight(worst.get())) {
        worst = Optional.of(failure);
      }
    }

    private static int weight(LeaseFsException failure) {
      return switch (failure.code().reaction()) {
        case REFRESH -> 3;
        case RETRY, BACK_OFF, TELL_TEMPORARY -> 2;
        case OTHER_REPLICA -> 1;
        case TELL -> failure.code() == ErrorCode.NOT_FOUND ? 3 : 0;
      };
    }

    /** A request to one replica. Data that arrives after it was abandoned is dropped. */
    private final class Attempt implements Sink<ReadPart> {
      private final Location location;
      private final long from = reached();
      private final int wantedBytes = target.remaining();
      private final long begunAt = edges.clock().nanos();
      private final boolean fallback;
      private long heardAt = begunAt;
      private boolean left;
      private boolean heard;
      private long receivedBytes;
      private long receivedBefore;
      private long sampledAt = begunAt;
      private int busyBefore;
      private final ChunkApi server;
      private volatile @Nullable Runnable closeTask;
      private Scheduler.Cancellable timer = () -> {};

      Attempt(Location location) {
        this.location = location;
        this.fallback = chunk.fallbacks().contains(location);
        this.server = edges.network().chunkServer(location.address());
        this.receivedBefore = server.receivedBytes();
        selector.addLoad(location.address(), wantedBytes);
        this.busyBefore = selector.busyServers();
      }

      void begin() {
        try {
          watch();
          CompletableFuture<Boolean> direct = readDirectly();
          if (direct == null) {
            readOverRpc();
          } else {
            Futures.onDone(direct, this::directReadEnded, this::failed);
          }
        } catch (LeaseFsException refused) {
          failed(refused);
        }
      }

      private @Nullable CompletableFuture<Boolean> readDirectly() {
        if (!isPart
            || fallback
            || mode == ReadMode.STRICT
            || chunk.seal().isEmpty()
            || wantedBytes < Frame.PIECE) {
          return null;
        }
        var range =
            new DirectReads.ChunkRange(
                chunk.handle(), chunk.seal().get(), from, from + wantedBytes);
        CompletableFuture<Boolean> read =
            edges
                .network()
                .directReads()
                .readInBackground(location.address(), range, this::acceptVerified);
        if (read != null) {
          WaitTimer timer = edges.activity().chunkServer(location.address());
          timer.begin();
          Futures.onDone(read, complete -> timer.end(), failure -> timer.end());
        }
        return read;
      }

      private void directReadEnded(boolean complete) {
        if (complete) {
          ended(
              new ReadEnd(
                  chunk.seal().orElseThrow().lengthBytes(), chunk.configuration().version(), true));
        } else if (isOpen()) {
          readOverRpc();
        } else {
          failed(cancelled());
        }
      }

      private void readOverRpc() {
        ReadRequest request;
        synchronized (Reading.this) {
          request =
              new ReadRequest(
                  chunk.handle(),
                  chunk.configuration().version(),
                  chunk.seal(),
                  reached(),
                  target.remaining(),
                  mode,
                  findsData,
                  /* storedOnly= */ false,
                  fallback
                      ? Optional.of(chunk.locations().get(0).member().server())
                      : Optional.empty());
        }
        try {
          Futures.onDone(server.read(request, this), this::ended, this::failed);
        } catch (LeaseFsException refused) {
          failed(refused);
        }
      }

      private boolean acceptVerified(ByteBuffer bytes) {
        synchronized (Reading.this) {
          int count = bytes.remaining();
          synchronized (cancellation) {
            if (left || cancellation.isCancelled()) {
              return false;
            }
            target.put(bytes);
          }
          advanced(count);
          return true;
        }
      }

      private void advanced(long bytes) {
        selector.hedges.earn(bytes);
        win();
      }

      private void watch() {
        synchronized (Reading.this) {
          if (!left && ReplicaSelector.anyReplicaServes(chunk, mode)) {
            timer.cancel();
            receivedBytes = server.receivedBytes();
            timer = edges.scheduler().after(selector.hedgeNanos(), this::hedgeIfSilent);
          }
        }
      }

      /**
       * Bytes that arrive from the server, for any read, show that a link is the limit. If that is
       * the client's own, a hedge would slow down all its reads.
       */
      private void hedgeIfSilent() {
        boolean hedge;
        synchronized (Reading.this) {
          boolean silent = server.receivedBytes() == receivedBytes;
          hedge =
              !left
                  && equals(running.get(running.size() - 1))
                  && (silent || (isPart && isSlow()))
                  && ((turn < candidates.size() && selector.hedges.trySpend(target.remaining()))
                      || (silent
                          && edges.clock().nanos() - heardAt >= ReplicaSelector.FALLBACK_NANOS
                          && addFallback()));
        }
        watch();
        if (hedge) {
          next();
        }
      }

      private boolean isSlow() {
        if (edges.clock().nanos() - sampledAt < ReplicaSelector.SAMPLE_NANOS) {
          return false;
        }
        recordRate();
        return selector.isSlow(location, chunk, wantedBytes);
      }

      /**
       * Counts the bytes of concurrent reads too. A first read also measures the handshake, so it
       * is left out.
       */
      private void recordRate() {
        long now = edges.clock().nanos();
        boolean significant =
            sampledAt == begunAt || now - sampledAt >= ReplicaSelector.SAMPLE_NANOS;
        if (significant
            && receivedBefore > 0
            && !fallback
            && !findsData
            && chunk.seal().isPresent()) {
          selector.recordRate(
              location,
              wantedBytes,
              server.receivedBytes() - receivedBefore,
              now - sampledAt,
              busyBefore);
        }
        sampledAt = now;
        receivedBefore = server.receivedBytes();
        busyBefore = selector.busyServers();
      }

      @Override
      public void onReady(Runnable task) {
        closeTask = task;
      }

      @Override
      public boolean isOpen() {
        synchronized (Reading.this) {
          return !left && !cancellation.isCancelled();
        }
      }

      private void leave() {
        left = true;
        timer.cancel();
        running.remove(this);
        selector.addLoad(location.address(), -wantedBytes);
      }

      /** Ends the competing attempts. Their replicas remain candidates in case this one fails. */
      private void win() {
        if (!heard) {
          selector.recordLatency(edges.clock().nanos() - begunAt);
        }
        heard = true;
        heardAt = edges.clock().nanos();
        if (fallback && !bypassed) {
          selector.bypass(chunk);
        }
        boolean overtaken = true;
        for (Attempt other : List.copyOf(running)) {
          if (other.equals(this)) {
            overtaken = false;
            continue;
          }
          other.leave();
          Runnable cancel = other.closeTask;
          if (cancel != null) {
            edges.scheduler().after(0, cancel); // The transport must not run under this lock.
          }
          candidates.add(other.location);
          if (overtaken) {
            selector.avoid(other.location.address());
          }
        }
      }

      /** Verifies and copies. A corrupt piece ends the attempt; the bytes before it are kept. */
      @Override
      public void accept(ReadPart part) {
        long badPiece;
        synchronized (Reading.this) {
          if (left) {
            return;
          }
          long before = reached();
          synchronized (cancellation) {
            badPiece = cancellation.isCancelled() ? -1 : take(part);
          }
          if (reached() > before) {
            advanced(reached() - before);
            watch();
          }
        }
        if (badPiece >= 0) {
          long block = badPiece / Frame.PIECE;
          ServerId server = location.member().server();
          failed(
              new LeaseFsException(
                  ErrorCode.CORRUPT,
                  "chunk " + chunk.handle() + ": bad block " + block + " from " + server));
        }
      }

      /** Returns the chunk offset of the first corrupt piece, or -1 if there is none. */
      private long take(ReadPart part) {
        long expected = reached();
        ByteBuffer payload = part.payload().duplicate();
        int pieces = (payload.remaining() + Frame.PIECE - 1) / Frame.PIECE;
        if (part.offset() != expected || part.checksums().size() != pieces) {
          return expected;
        }
        int end = payload.limit();
        for (int i = 0; i < pieces; i++) {
          payload.limit(Math.min(end, payload.position() + Frame.PIECE));
          if (Crc32c.of(payload) != part.checksums().at(i)) {
            return reached();
          }
          if (payload.remaining() > target.remaining()) {
            payload.limit(payload.position() + target.remaining());
            target.put(payload);
            return -1;
          }
          target.put(payload);
        }
        return -1;
      }

      private void ended(ReadEnd end) {
        long length = chunk.seal().map(ChunkSeal::lengthBytes).orElse(end.committedLength());
        long got;
        boolean missing;
        synchronized (Reading.this) {
          if (left) {
            return;
          }
          got = reached();
          missing = target.hasRemaining() && got < length;
          if (!missing) {
            recordRate();
            win();
            leave();
            finished = true;
          }
        }
        if (missing) {
          failed(
              new LeaseFsException(
                  ErrorCode.STALE_VERSION,
                  "chunk " + chunk.handle() + ": " + location.address() + " ended at " + got));
        } else {
          result.complete(end);
        }
      }

      private void failed(LeaseFsException failure) {
        long at;
        synchronized (Reading.this) {
          if (left) {
            return;
          }
          leave();
          if (!fallback) {
            note(failure);
          }
          at = reached();
          if (failure.code() == ErrorCode.CORRUPT) {
            bad.add(new BadAt(location, at));
          }
        }
        if (failure.code() == ErrorCode.CORRUPT
            && chunk.configuration().members().contains(location.member())) {
          Futures.ignore(
              router.ask(
                  "report of a corrupt replica",
                  master ->
                      master.reportDamaged(
                          chunk.handle(), location.member().server(), at / Frame.PIECE)));
        } else if (failure.code().reaction() == ErrorCode.Reaction.RETRY
            && !cancellation.isCancelled()) {
          selector.avoid(location.address());
        }
        next();
      }
    }
  }
}
