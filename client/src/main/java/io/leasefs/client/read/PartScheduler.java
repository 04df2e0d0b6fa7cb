package io.leasefs.client.read;

import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.client.read.SpreadPolicy.Scope;
import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the parts of one {@link ReadWindow} to servers, and measures their rate for its {@link
 * SpreadPolicy}. A server takes the next parts that it holds whenever it has delivered its last, so
 * a faster one takes more. Thread-safe; never blocks.
 */
final class PartScheduler {
  /** The parts in flight to a server that is the only one in use. */
  static final int SINGLE_SERVER_PARTS = 5;

  /** A server gets as many adjacent parts as it delivers in this time, which saves seeks. */
  private static final long RUN_NANOS = 160_000_000L;

  private static final int MAX_RUN_PARTS = 4;

  /** A longer pause of the application does not lower the measured rate further. */
  private static final long MAX_PAUSE_NANOS = 20_000_000L;

  /** A range of the file. Its buffer is filled once the future completes. */
  record Part(long from, int bytes, Loan loan, CompletableFuture<Integer> filled) {
    long end() {
      return from + bytes;
    }
  }

  /** The requests in flight to one server, or to whichever {@link ChunkReads} chooses. */
  private final class Requests {
    final @Nullable ServerAddress server;
    int parts;
    int runParts = runLength((long) (RUN_NANOS * policy.singleRate()) / ReadWindow.PART);
    long deliveredAt = clock.nanos();
    long partNanos;
    long requestedBytes;
    long deliveredBytes;
    long countedBytes;
    long receivedMark;

    Requests(@Nullable ServerAddress server) {
      this.server = server;
      this.receivedMark = received();
    }

    long received() {
      return server == null ? 0 : network.chunkServer(server).receivedBytes();
    }

    /** Includes incomplete parts, because a sample covers only a few. */
    long takeArrivedBytes() {
      long before = countedBytes;
      countedBytes = Math.min(requestedBytes, deliveredBytes + received() - receivedMark);
      return countedBytes - before;
    }

    void delivered(Part part, long now) {
      parts--;
      deliveredBytes += part.bytes();
      receivedMark = parts == 0 ? received() : Math.min(received(), receivedMark + part.bytes());
      partNanos += (now - deliveredAt - partNanos) / (partNanos == 0 ? 1 : 4);
      deliveredAt = now;
      runParts = runLength(RUN_NANOS / (partNanos + 1));
    }
  }

  private final AsyncReader reader;
  private final Clock clock;
  private final Network network;
  private final ReplicaSelector selector;

  // Guarded by this.
  private final SpreadPolicy policy = new SpreadPolicy();
  private final List<Part> waiting = new ArrayList<>();
  private final Map<Optional<ServerAddress>, Requests> servers = new LinkedHashMap<>();
  private long measuredAt;
  private long busySince;
  private boolean warm;
  private volatile boolean spreading;
  private volatile boolean mayWiden;

  PartScheduler(AsyncReader reader) {
    this.reader = reader;
    this.clock = reader.source().edges().clock();
    this.network = reader.source().edges().network();
    this.selector = reader.source().reads().selector();
  }

  boolean isSpreading() {
    return spreading;
  }

  void allowWidening(boolean allowed) {
    mayWiden = allowed;
  }

  /** Queues a part for {@link #dispatch}. */
  synchronized void add(Part part) {
    waiting.add(part);
  }

  /** Returns false if the part has been requested already. */
  synchronized boolean withdraw(Part part) {
    return waiting.remove(part);
  }

  synchronized void restart() {
    policy.restart();
    spreading = false;
    warm = false;
  }

  /** Records bytes that the reader has read by itself. */
  synchronized void readDirectly(long bytes, long startedAt) {
    busySince = startedAt;
    measure(bytes, clock.nanos());
  }

  /** Requests the parts for which a server is free. */
  void dispatch() {
    assign().forEach(Runnable::run);
  }

  private synchronized List<Runnable> assign() {
    List<Runnable> reads = new ArrayList<>();
    if (busyServers() == 0) {
      busySince = clock.nanos();
    }
    for (int i = 0; i < waiting.size(); ) {
      long from = waiting.get(i).from();
      ChunkLayout chunk = reader.knownSealedChunk(from);
      Requests free = freeServer(chunk);
      if (free == null) {
        long chunkEnd = chunk == null ? from : WritableChunks.end(chunk);
        do {
          i++;
        } while (i < waiting.size() && waiting.get(i).from() < chunkEnd);
        continue;
      }
      long end = from + 1;
      if (chunk != null) {
        end = Math.min(WritableChunks.end(chunk), from + (long) free.runParts * ReadWindow.PART);
      }
      while (from < end && i < waiting.size() && waiting.get(i).from() == from) {
        Part part = waiting.remove(i);
        free.parts++;
        free.requestedBytes += part.bytes();
        reads.add(() -> read(part, free));
        from = part.end();
      }
    }
    if (servers.size() > 2 * policy.maxServers()) {
      servers.values().removeIf(requests -> requests.parts == 0);
    }
    return reads;
  }

  private @Nullable Requests freeServer(@Nullable ChunkLayout chunk) {
    if (chunk == null) {
      Requests any = requests(null);
      return any.parts < SINGLE_SERVER_PARTS ? any : null;
    }
    boolean spreads = spreading && selector.canSpread(chunk);
    List<Location> sources = selector.sources(chunk, spreads && policy.scope() == Scope.ALL);
    if (!spreads) {
      Requests only =
          sources.stream()
              .map(replica -> requests(replica.address()))
              .max(Comparator.comparingInt(requests -> requests.parts))
              .orElseThrow();
      return only.parts <= only.runParts ? only : null;
    }
    for (Location replica : sources) {
      Requests requests = requests(replica.address());
      if (requests.parts == 0
          ? busyServers() < policy.maxServers()
          : requests.parts <= requests.runParts / 2) {
        return requests;
      }
    }
    return null;
  }

  private Requests requests(@Nullable ServerAddress server) {
    Requests requests =
        servers.computeIfAbsent(Optional.ofNullable(server), key -> new Requests(server));
    if (requests.parts == 0) {
      requests.deliveredAt = clock.nanos();
      requests.receivedMark = requests.received();
    }
    return requests;
  }

  private static int runLength(long parts) {
    return (int) Math.max(1, Math.min(MAX_RUN_PARTS, parts));
  }

  private long busyServers() {
    return servers.values().stream().filter(requests -> requests.parts > 0).count();
  }

  private void read(Part part, Requests requests) {
    // Nothing may be thrown: this may be a network thread, and the reader waits only for the part.
    Futures.onDone(
        Futures.start(() ->
            reader.readFrom(
                requests.server, part.from(), part.loan().buffer().limit(part.bytes()))),
        count -> {
          ended(part, requests);
          dispatch();
          part.filled().complete(count);
        },
        failure -> {
          ended(part, requests);
          part.filled().completeExceptionally(failure);
          dispatch();
        });
  }

  private synchronized void ended(Part part, Requests requests) {
    long now = clock.nanos();
    requests.delivered(part, now);
    measure(servers.values().stream().mapToLong(Requests::takeArrivedBytes).sum(), now);
  }

  /** Several readers of one client use several servers already, and with fewer seeks. */
  private boolean othersAreReading() {
    long ownParts = servers.values().stream().mapToLong(requests -> requests.parts).sum();
    return selector.totalLoad() / ReadWindow.PART - ownParts >= 2;
  }

  /** The first read includes connecting and seeking, so it is left out. */
  private void measure(long bytes, long now) {
    if (warm) {
      long waited = now - Math.max(measuredAt, busySince);
      policy.arrived(
          bytes,
          Math.min(now - measuredAt, waited + MAX_PAUSE_NANOS),
          waited,
          mayWiden
              && !othersAreReading()
              && policy.isSettled(network.directReads().roundTripNanos()));
      if (spreading && othersAreReading()) {
        policy.restart();
      }
      spreading = policy.scope() != Scope.ONE;
    }
    warm = true;
    measuredAt = now;
  }
}
