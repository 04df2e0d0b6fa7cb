package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Limits concurrent copies by size: a server receives 4 large chunks or 128 small ones at a time,
 * and the cluster 64 times as many.
 */
final class CopyBudget {
  private static final int UNIT_BYTES = 32 << 10;
  private static final int LARGE_UNITS = 32;
  private static final int SERVER_UNITS = 4 * LARGE_UNITS;
  private static final int CLUSTER_UNITS = 64 * SERVER_UNITS;

  private record Charge(List<ServerId> targets, int units) {}

  private final Map<ChunkHandle, Charge> charges = new HashMap<>();
  private final Map<ServerId, Integer> byServer = new HashMap<>();
  private int total;

  /** Charges for the chunk's learners, and for one that is about to be logged. */
  void charge(ChunkEntry entry, Optional<ServerId> additional) {
    release(entry.handle());
    List<ServerId> targets = new ArrayList<>();
    entry.learners().forEach(learner -> targets.add(learner.member().server()));
    additional.ifPresent(targets::add);
    if (!targets.isEmpty()) {
      long bytes = entry.seal().map(ChunkSeal::lengthBytes).orElse(entry.spec().capacityBytes());
      int units = (int) Math.min(LARGE_UNITS, 1 + bytes / UNIT_BYTES);
      charges.put(entry.handle(), new Charge(targets, units));
      add(targets, units);
    }
  }

  void release(ChunkHandle chunk) {
    Charge charge = charges.remove(chunk);
    if (charge != null) {
      add(charge.targets(), -charge.units());
    }
  }

  /** How many more small copies the server may receive. */
  int room(ServerId server) {
    return Math.max(
        0, Math.min(CLUSTER_UNITS - total, SERVER_UNITS - byServer.getOrDefault(server, 0)));
  }

  /** Whether a copy that is not a repair may start. The other half is kept for repairs. */
  boolean isHalfFree(ServerId server) {
    return total < CLUSTER_UNITS / 2 && room(server) > SERVER_UNITS / 2;
  }

  private void add(List<ServerId> targets, int units) {
    targets.forEach(server -> byServer.merge(server, units, Integer::sum));
    total += units * targets.size();
  }
}
