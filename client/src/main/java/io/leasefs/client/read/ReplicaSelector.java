package io.leasefs.client.read;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Frame;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.HedgeBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Decides which replica a read tries first, and how long it waits for it. Thread-safe. */
final class ReplicaSelector {
  /** A server that failed or was slow is asked last for this long. */
  private static final long AVOID_NANOS = 10_000_000_000L;

  private static final long MIN_HEDGE_NANOS = 100_000_000L;
  private static final long MAX_HEDGE_NANOS = 1_000_000_000L;

  /** A reconstruction costs several reads, so it waits for a longer silence than a hedge. */
  static final long FALLBACK_NANOS = 2 * MAX_HEDGE_NANOS;

  /** The rate of an unfinished read is judged after this long. */
  static final long SAMPLE_NANOS = 150_000_000L;

  static final int LONG_READ_BYTES = 4 * Frame.PIECE;
  private static final int MAX_DIRECT_FAILURES = 256;

  private enum Standing {
    NEEDED,
    NORMAL,
    SLOW,
    AVOIDED
  }

  private record Rank(Location replica, Standing standing, int distance, long load) {}

  private static final Comparator<Rank> ORDER =
      Comparator.comparing(Rank::standing)
          .thenComparingInt(Rank::distance)
          .thenComparingLong(Rank::load);

  final HedgeBudget hedges = new HedgeBudget();

  private final Clock clock;
  private final MasterRouter router;
  private final Locality host;
  private final int salt;
  private final Map<ServerAddress, Long> avoidUntil = new ConcurrentHashMap<>();
  private final Map<ServerAddress, Long> bypassUntil = new ConcurrentHashMap<>();
  private final AtomicLong averageLatencyNanos = new AtomicLong();
  private final Map<ServerAddress, Long> loads = new ConcurrentHashMap<>();
  private final Map<ChunkHandle, ServerAddress> directFailures = new ConcurrentHashMap<>();

  // Guarded by this.
  private final ReadRates shortReads = new ReadRates(/* confirms= */ false);
  private final ReadRates longReads = new ReadRates(/* confirms= */ true);

  ReplicaSelector(ClientEdges edges, MasterRouter router) {
    this.router = router;
    this.host = edges.locality();
    this.clock = edges.clock();
    this.salt = edges.random().nextInt(1 << 16);
  }

  /** Whether every replica can answer without the primary. */
  static boolean anyReplicaServes(ChunkLayout chunk, ReadMode mode) {
    return chunk.seal().isPresent() || mode == ReadMode.STALE_OK;
  }

  /**
   * Orders the replicas for a read of this many bytes (protocol, section 7). Equal ones are spread
   * by chunk and client.
   *
   * <p>Servers that are avoided or slow come last. Among the others, a replica on this host comes
   * first, then one in this rack, and then the server from which this client awaits the fewest
   * bytes. If the read needs the primary, that comes before them all, unless it is avoided.
   */
  List<Location> candidates(ChunkLayout chunk, ReadMode mode, long bytes) {
    List<Location> ordered = new ArrayList<>();
    rank(chunk, mode, bytes).forEach(rank -> ordered.add(rank.replica()));
    return ordered;
  }

  /** Returns the replicas of a sealed chunk that one reader may use at once, best first. */
  List<Location> sources(ChunkLayout chunk, boolean anyDistance) {
    List<Rank> ranks = rank(chunk, ReadMode.DEFAULT, LONG_READ_BYTES);
    Rank best = ranks.get(0);
    return ranks.stream()
        .filter(rank -> rank.standing() == best.standing())
        .filter(rank -> anyDistance || rank.distance() == best.distance())
        .map(Rank::replica)
        .toList();
  }

  /** False if the best replica of a sealed chunk is on this host, or has to reconstruct it. */
  boolean canSpread(ChunkLayout chunk) {
    Rank best = rank(chunk, ReadMode.DEFAULT, LONG_READ_BYTES).get(0);
    return best.distance() != Locality.SAME_HOST
        && chunk.configuration().members().contains(best.replica().member());
  }

  private List<Rank> rank(ChunkLayout chunk, ReadMode mode, long bytes) {
    List<Location> all = chunk.locations();
    boolean anywhere = anyReplicaServes(chunk, mode);
    long first = anywhere ? chunk.handle().value() + salt : 0;
    Location primary = anywhere ? null : chunk.primary().orElse(null);
    Locality locality = router.locality(all);
    List<Rank> ranks = new ArrayList<>(all.size());
    long now = clock.nanos();
    for (int i = 0; i < all.size(); i++) {
      Location replica = all.get(Math.floorMod(first + i, all.size()));
      Standing standing;
      if (now < avoidUntil.getOrDefault(replica.address(), Long.MIN_VALUE)) {
        standing = Standing.AVOIDED;
      } else if (replica.equals(primary)) {
        standing = Standing.NEEDED;
      } else {
        standing =
            replica.slow() || isSlow(replica, chunk, bytes) ? Standing.SLOW : Standing.NORMAL;
      }
      // Short reads stay with the replica that has the chunk in its page cache.
      ranks.add(
          new Rank(
              replica,
              standing,
              locality.distance(replica),
              load(replica.address()) / LONG_READ_BYTES));
    }
    ranks.sort(ORDER);
    return ranks;
  }

  synchronized boolean isSlow(Location replica, ChunkLayout chunk, long readBytes) {
    return rates(readBytes).isSlow(replica.address(), chunk.locations(), clock.nanos());
  }

  /** Records what a server has sent to this client during a read of {@code readBytes}. */
  synchronized void recordRate(
      Location replica, long readBytes, long bytes, long nanos, int busyBefore) {
    rates(readBytes)
        .record(
            replica.address(),
            host.isHostOf(replica.address()),
            Math.max(Frame.PIECE, bytes),
            nanos,
            Math.max(busyBefore, busyServers()),
            clock.nanos());
  }

  /** Latency dominates short reads, so they are not compared with long ones. */
  private ReadRates rates(long readBytes) {
    return readBytes < LONG_READ_BYTES ? shortReads : longReads;
  }

  /** Adds to the bytes that this client awaits from a server. */
  void addLoad(ServerAddress server, long bytes) {
    if (bytes != 0) {
      loads.merge(server, bytes, (before, added) -> before + added == 0 ? null : before + added);
    }
  }

  long totalLoad() {
    return loads.values().stream().mapToLong(bytes -> bytes).sum();
  }

  int busyServers() {
    return loads.size();
  }

  long load(ServerAddress server) {
    return loads.getOrDefault(server, 0L);
  }

  /** Makes the next read of the chunk ask the same server, which then reports any corruption. */
  void directReadFailed(ChunkHandle chunk, ServerAddress server) {
    if (directFailures.size() >= MAX_DIRECT_FAILURES) {
      directFailures.clear();
    }
    directFailures.put(chunk, server);
  }

  @Nullable ServerAddress takeDirectFailure(ChunkHandle chunk) {
    return directFailures.remove(chunk);
  }

  /** Records that a fallback has served what the chunk's own server did not. */
  void bypass(ChunkLayout chunk) {
    bypassUntil.put(chunk.locations().get(0).address(), clock.nanos() + AVOID_NANOS);
  }

  /** Whether a read of this coded chunk should begin at a fallback. */
  boolean isBypassed(ChunkLayout chunk) {
    return !chunk.fallbacks().isEmpty()
        && clock.nanos()
            < bypassUntil.getOrDefault(chunk.locations().get(0).address(), Long.MIN_VALUE);
  }

  void avoid(ServerAddress server) {
    avoidUntil.put(server, clock.nanos() + AVOID_NANOS);
  }

  /** Records how long a replica took to send its first bytes. */
  void recordLatency(long nanos) {
    averageLatencyNanos.updateAndGet(average -> average + (nanos - average) / 8);
  }

  /**
   * Records the duration of a direct read. Most find their bytes in the socket, so a long one
   * counts for more.
   */
  void recordDirectWait(long nanos) {
    averageLatencyNanos.updateAndGet(
        average -> average + (nanos - average) / (nanos > average ? 2 : 16));
  }

  /** Grows with the usual latency, so that an overloaded cluster does not get every read twice. */
  long hedgeNanos() {
    return Math.min(MAX_HEDGE_NANOS, Math.max(MIN_HEDGE_NANOS, 4 * averageLatencyNanos.get()));
  }

  /**
   * How long a direct read waits for a silent server. Giving it up is a hedge, because the
   * requested bytes may still be sent.
   */
  long directSilenceNanos() {
    return hedges.isAvailable() ? hedgeNanos() : MAX_HEDGE_NANOS;
  }

  /** Records that a direct read was given up with about this many bytes requested. */
  void abandoned(ServerAddress server, long bytes) {
    var unused = hedges.trySpend(bytes);
    avoid(server);
  }
}
