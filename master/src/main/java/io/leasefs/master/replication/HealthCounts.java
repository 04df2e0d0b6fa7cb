package io.leasefs.master.replication;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.state.chunk.Stripe;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Cluster-wide totals, updated whenever a chunk is checked. Healthy chunks take no memory. */
public final class HealthCounts {
  /** A sum of small numbers, one per chunk: level n holds the chunks whose number exceeds n. */
  private static final class Sum {
    private final List<ChunkSet> levels = new ArrayList<>();

    void set(ChunkHandle chunk, int value) {
      while (levels.size() < value) {
        levels.add(new ChunkSet());
      }
      for (int level = 0; level < levels.size(); level++) {
        levels.get(level).set(chunk, value > level);
      }
    }

    long total() {
      return levels.stream().mapToLong(ChunkSet::size).sum();
    }
  }

  private final ChunkSet underReplicated = new ChunkSet();
  private final ChunkSet unavailable = new ChunkSet();
  private final ChunkSet limitedByServers = new ChunkSet();
  private final ChunkSet degradedStripes = new ChunkSet();
  private final ChunkSet misplacedChunks = new ChunkSet();
  private final ChunkSet misplacedMembers = new ChunkSet();
  private final ChunkSet misplacedStripes = new ChunkSet();
  private final Sum damaged = new Sum();
  private final Sum stale = new Sum();

  void set(ChunkHandle chunk, ReplicaCount count) {
    underReplicated.set(chunk, count.good() < count.goal());
    unavailable.set(chunk, !count.readable());
    limitedByServers.set(chunk, count.limitedByServers());
    damaged.set(chunk, count.damaged());
    stale.set(chunk, count.stale());
  }

  void remove(ChunkHandle chunk) {
    underReplicated.remove(chunk);
    unavailable.remove(chunk);
    limitedByServers.remove(chunk);
    damaged.set(chunk, 0);
    stale.set(chunk, 0);
  }

  /** Call it after a chunk's count has changed. A stripe is named by a chunk, and ends with it. */
  void updateStripe(ChunkHandle chunk, Optional<Stripe> stripe) {
    degradedStripes.set(
        stripe.map(Stripe::id).orElse(chunk),
        stripe.isPresent() && stripe.get().members().stream().anyMatch(underReplicated::contains));
  }

  void setMisplaced(ChunkHandle chunk, Optional<Stripe> stripe, boolean misplaced) {
    misplacedChunks.set(chunk, misplaced && stripe.isEmpty());
    misplacedMembers.set(chunk, misplaced && stripe.isPresent());
    misplacedStripes.set(
        stripe.map(Stripe::id).orElse(chunk),
        stripe.isPresent() && stripe.get().members().stream().anyMatch(misplacedMembers::contains));
  }

  public AdminApi.Misplaced misplaced() {
    return new AdminApi.Misplaced(misplacedChunks.size(), misplacedStripes.size());
  }

  public long degradedStripes() {
    return degradedStripes.size();
  }

  public long underReplicatedChunks() {
    return underReplicated.size();
  }

  public long unavailableChunks() {
    return unavailable.size();
  }

  public long chunksLimitedByServers() {
    return limitedByServers.size();
  }

  public long damagedReplicas() {
    return damaged.total();
  }

  public long staleReplicas() {
    return stale.total();
  }
}
