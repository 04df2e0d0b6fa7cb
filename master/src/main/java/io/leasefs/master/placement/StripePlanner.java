package io.leasefs.master.placement;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Chooses the data chunks of a stripe, and for each a replica to keep on a server of its own. Pure.
 */
public final class StripePlanner {
  /**
   * A replicated chunk.
   *
   * @param servers those with a replica, best to keep first
   */
  public record Chunk(ChunkHandle handle, long lengthBytes, List<ServerId> servers) {}

  private StripePlanner() {}

  /**
   * Builds a stripe around the first chunk. Parity is as long as that chunk, so the stripe must be
   * at least half full. If possible, no rack gets more chunks than the stripe may lose.
   *
   * @return the chunks by the server that keeps them; empty if there is no such stripe
   */
  public static SortedMap<ServerId, Chunk> plan(
      ErasureScheme scheme, List<Chunk> longestFirst, Function<ServerId, String> racks) {
    for (int perRack = scheme.parity(); ; perRack++) {
      SortedMap<ServerId, Chunk> kept = plan(scheme, longestFirst, racks, perRack);
      if (!kept.isEmpty() || perRack >= scheme.data()) {
        return kept;
      }
    }
  }

  private static SortedMap<ServerId, Chunk> plan(
      ErasureScheme scheme,
      List<Chunk> longestFirst,
      Function<ServerId, String> racks,
      int perRack) {
    SortedMap<ServerId, Chunk> kept = new TreeMap<>();
    Predicate<ServerId> isFree =
        server ->
            !kept.containsKey(server)
                && kept.keySet().stream().map(racks).filter(racks.apply(server)::equals).count()
                    < perRack;
    long bytes = 0;
    for (Chunk chunk : longestFirst) {
      if (kept.size() < scheme.data() && assign(chunk, kept, isFree, new HashSet<>())) {
        bytes += chunk.lengthBytes();
      }
    }
    if (kept.size() < scheme.data()
        || 2 * bytes < scheme.data() * longestFirst.getFirst().lengthBytes()) {
      kept.clear();
    }
    return kept;
  }

  /** Takes a free server, or else one whose chunk can move to another of its replicas. */
  private static boolean assign(
      Chunk chunk, Map<ServerId, Chunk> kept, Predicate<ServerId> isFree, Set<ServerId> tried) {
    for (ServerId server : chunk.servers()) {
      if (isFree.test(server)) {
        kept.put(server, chunk);
        return true;
      }
    }
    for (ServerId server : chunk.servers()) {
      Chunk other = kept.get(server);
      if (other != null && tried.add(server) && assign(other, kept, isFree, tried)) {
        kept.put(server, chunk);
        return true;
      }
    }
    return false;
  }
}
