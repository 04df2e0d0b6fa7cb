package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Finds the followers that are behind the leader and neither apply entries nor receive a
 * checkpoint. Thread-safe.
 */
final class StuckFollowers {
  private final int limit;
  private final Map<ServerId, StallDetector> detectors = new HashMap<>();
  private volatile Set<ServerId> stuck = Set.of();

  /** A follower is stuck after {@code limit} samples without progress. */
  StuckFollowers(int limit) {
    this.limit = limit;
  }

  synchronized void sample(List<MasterStatus> masters, ToLongFunction<ServerId> receivedBytes) {
    long leaderIndex =
        masters.stream()
            .filter(master -> master.state() == MasterState.LEADER)
            .mapToLong(MasterStatus::appliedIndex)
            .max()
            .orElse(-1);
    Set<ServerId> found = new HashSet<>();
    for (MasterStatus master : masters) {
      if (master.state() != MasterState.FOLLOWER) {
        detectors.remove(master.id());
      } else if (detectors
          .computeIfAbsent(master.id(), _ -> new StallDetector(limit))
          .sample(
              master.appliedIndex() + receivedBytes.applyAsLong(master.id()),
              master.appliedIndex() < leaderIndex)) {
        found.add(master.id());
      }
    }
    stuck = found;
  }

  boolean contains(ServerId master) {
    return stuck.contains(master);
  }
}
