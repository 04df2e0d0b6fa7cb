package io.leasefs.simulator.storm;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.world.ChunkNode;
import java.util.BitSet;
import java.util.Optional;

/**
 * A replica as a restart of its server would find it.
 *
 * @param intact the blocks that match their checksums
 * @param whole whether all blocks do
 */
record StoredReplica(ChunkNode node, ReplicaReport report, BitSet intact, boolean whole) {
  ChunkHandle chunk() {
    return report.spec().handle();
  }

  /** Whether it is corrupt, and its server is down or has not noticed. */
  boolean hasUnknownDamage() {
    return !whole
        && inMemory().filter(core -> core.report().state() == ReplicaState.DAMAGED).isEmpty();
  }

  /**
   * Whether it and its journal are intact on a disk in service, and its server knows that it has
   * lost no write.
   */
  boolean isCertain() {
    return whole
        && report.state() != ReplicaState.DAMAGED
        && node.stores().stream()
            .anyMatch(
                disk -> disk.diskId().equals(report.disk()) && disk.health().failure().isEmpty())
        && inMemory().filter(core -> core.certainty() == Heartbeat.Certainty.CERTAIN).isPresent();
  }

  private Optional<ReplicaCore> inMemory() {
    return node.copyOf(chunk())
        .map(ChunkServer.Copy::core)
        .filter(core -> core.self().replica().equals(report.replica()));
  }
}
