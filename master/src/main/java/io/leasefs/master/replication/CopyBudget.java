package io.leasefs.master.replication;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Limits concurrent copies by size. A server receives 4 large chunks or 128 small ones at a time.
 * The cluster may use the budget of two thirds of its servers, but at least that of 64, so that
 * placement in a large cluster always has a choice. A server that is the only source of its chunks
 * sends as much as 64 servers can receive.
 *
 * <p>This limits the copies that the master assigns; a chunkserver runs only two large ones at
 * once. The scheduler keeps a second budget with the same limits that counts only urgent copies,
 * and decides by that one whether an urgent copy may start.
 */
final class CopyBudget {
  private static final int UNIT_BYTES = 32 << 10;
  private static final int LARGE_UNITS = 32;
  private static final int SERVER_UNITS = 4 * LARGE_UNITS;
  private static final int MIN_CLUSTER_UNITS = 64 * SERVER_UNITS;
  private static final int SOURCE_UNITS = 64 * SERVER_UNITS;

  private record Charge(List<ServerId> targets, Optional<ServerId> source, int units) {}

  private final Map<ChunkHandle, Charge> charges = new HashMap<>();
  private final Multiset<ServerId> receiving = HashMultiset.create();
  private final Multiset<ServerId> sending = HashMultiset.create();
  private final IntSupplier targetCount;
  private final Function<ChunkEntry, Optional<ServerId>> onlySource;

  /**
   * @param targetCount the number of servers that can take copies
   * @param onlySource the server from which a chunk has to be copied, if there is no choice
   */
  CopyBudget(IntSupplier targetCount, Function<ChunkEntry, Optional<ServerId>> onlySource) {
    this.targetCount = targetCount;
    this.onlySource = onlySource;
  }

  /** Charges for the chunk's learners, and for one that is about to be logged. */
  void charge(ChunkEntry entry, Optional<ServerId> additional) {
    release(entry.handle());
    List<ServerId> targets = new ArrayList<>();
    entry.learners().forEach(learner -> targets.add(learner.member().server()));
    additional.ifPresent(targets::add);
    if (!targets.isEmpty()) {
      long bytes = entry.seal().map(ChunkSeal::lengthBytes).orElse(entry.spec().capacityBytes());
      int units = (int) Math.min(LARGE_UNITS, 1 + bytes / UNIT_BYTES);
      Charge charge = new Charge(targets, onlySource.apply(entry), units);
      charges.put(entry.handle(), charge);
      for (ServerId target : targets) {
        receiving.add(target, units);
        charge.source().ifPresent(source -> sending.add(source, units));
      }
    }
  }

  void release(ChunkHandle chunk) {
    Charge charge = charges.remove(chunk);
    if (charge != null) {
      for (ServerId target : charge.targets()) {
        receiving.remove(target, charge.units());
        charge.source().ifPresent(source -> sending.remove(source, charge.units()));
      }
    }
  }

  boolean isCharged(ChunkHandle chunk) {
    return charges.containsKey(chunk);
  }

  /** Whether the cluster may start no further copy. */
  boolean isUsedUp() {
    return receiving.size() >= clusterUnits();
  }

  boolean mayReceive(ServerId server) {
    return !isUsedUp() && receiving.count(server) < SERVER_UNITS;
  }

  boolean maySend(ServerId server) {
    return !isUsedUp() && sending.count(server) < SOURCE_UNITS;
  }

  /** Whether a copy that is not a repair may start. The other half is kept for repairs. */
  boolean isHalfFree(ServerId source, ServerId target) {
    return receiving.size() < clusterUnits() / 2
        && receiving.count(target) < SERVER_UNITS / 2
        && sending.count(source) < SOURCE_UNITS / 2;
  }

  private int clusterUnits() {
    return Math.max(MIN_CLUSTER_UNITS, targetCount.getAsInt() * 2 / 3 * SERVER_UNITS);
  }
}
