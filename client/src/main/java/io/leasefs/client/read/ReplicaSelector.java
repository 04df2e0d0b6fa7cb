package io.leasefs.client.read;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.HedgeBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Decides which replica a read tries first, and how long it waits for it. Thread-safe. */
final class ReplicaSelector {
  /** A server that failed or was slow is asked last for this long. */
  private static final long AVOID_NANOS = 10_000_000_000L;

  private static final long MIN_HEDGE_NANOS = 100_000_000L;
  private static final long MAX_HEDGE_NANOS = 1_000_000_000L;

  /** A reconstruction costs several reads, so it waits for a longer silence than a hedge. */
  static final long FALLBACK_NANOS = 2 * MAX_HEDGE_NANOS;

  final HedgeBudget hedges = new HedgeBudget();

  private final Clock clock;
  private final int salt;
  private final Map<ServerAddress, Long> avoidUntil = new ConcurrentHashMap<>();
  private final Map<ServerAddress, Long> bypassUntil = new ConcurrentHashMap<>();
  private final AtomicLong averageLatencyNanos = new AtomicLong();

  ReplicaSelector(ClientEdges edges) {
    this.clock = edges.clock();
    this.salt = edges.random().nextInt(1 << 16);
  }

  /** Whether every replica can answer without the primary. */
  static boolean anyReplicaServes(ChunkLayout chunk, ReadMode mode) {
    return chunk.seal().isPresent() || mode == ReadMode.STALE_OK;
  }

  /** Orders the replicas: the primary first if it is needed, else spread by chunk and client. */
  List<Location> candidates(ChunkLayout chunk, ReadMode mode) {
    List<Location> all = chunk.locations();
    List<Location> good = new ArrayList<>(all.size());
    List<Location> late = new ArrayList<>();
    int first = 0;
    boolean anywhere = anyReplicaServes(chunk, mode);
    if (anywhere && !all.isEmpty()) {
      first = (int) Math.floorMod(chunk.handle().value() + salt, (long) all.size());
    }
    long now = clock.nanos();
    for (int i = 0; i < all.size(); i++) {
      Location location = all.get((first + i) % all.size());
      Long until = avoidUntil.get(location.address());
      boolean avoided = until != null && now < until;
      (avoided ? late : good).add(location);
    }
    if (!anywhere) {
      chunk.primary().filter(good::remove).ifPresent(primary -> good.add(0, primary));
    }
    good.addAll(late);
    return good;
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
