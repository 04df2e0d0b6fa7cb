package io.leasefs.simulator.rules;

import io.leasefs.common.model.ChunkHandle;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The renewals that have reached one server, and the leases that each may cover (E4). A server
 * applies them later than they arrive, so each is identified by the lease end it permits.
 */
final class Renewals {
  private final NavigableMap<Long, Optional<Set<ChunkHandle>>> byEnd = new TreeMap<>();

  /**
   * Records a renewal. Of several answers to one heartbeat, only the first extends the session.
   *
   * @param covered empty if the state of the log is unknown
   */
  void arrived(long endNanos, Optional<Set<ChunkHandle>> covered) {
    byEnd.putIfAbsent(endNanos, covered.map(HashSet::new));
  }

  /** Records a grant, which the server may apply in one step with earlier renewals. */
  void granted(ChunkHandle chunk) {
    byEnd.values().forEach(covered -> covered.ifPresent(chunks -> chunks.add(chunk)));
  }

  /** Returns the leases covered by the renewal that has extended the session to this time. */
  Optional<Set<ChunkHandle>> applied(long endNanos) {
    Map.Entry<Long, Optional<Set<ChunkHandle>>> renewal = byEnd.ceilingEntry(endNanos);
    if (renewal == null) {
      return Optional.empty();
    }
    byEnd.headMap(renewal.getKey(), true).clear();
    return renewal.getValue();
  }
}
