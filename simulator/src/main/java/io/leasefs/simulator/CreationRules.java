package io.leasefs.simulator;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The rule of protocol section 8 for a member that a power cut has left without a chunk: born once
 * more it is uncertain, for it may have acknowledged what it has lost.
 */
final class CreationRules {
  private final EventLoop loop;

  /** The newest entry of the masters' log when each server last lost power. */
  private final Map<ServerId, Long> cutAt = new HashMap<>();

  /** Journals that a server has had since, with more than their header. */
  private final Map<ServerId, Set<String>> kept = new HashMap<>();

  CreationRules(EventLoop loop) {
    this.loop = loop;
  }

  /** A server whose files are not synced has lost power, and this is left on its disk. */
  void lostPower(ServerId server, long lastApplied, SimulatedDisk disk) {
    cutAt.put(server, lastApplied);
    Set<String> journals = new HashSet<>(disk.names());
    journals.removeIf(
        name -> !name.endsWith(SeenJournal.JOURNAL) || SeenJournal.read(disk, name).isEmpty());
    ReplicaProbe.inPacks(disk).forEach(chunk -> journals.add(SeenJournal.nameOf(chunk)));
    kept.put(server, journals);
  }

  /** The server's disk is another one, or an old image: what was left on it says nothing. */
  void lostDisk(ServerId server) {
    kept.remove(server);
  }

  /** A copy is seen at work for the first time. */
  void appears(ServerId server, ReplicaCore core) {
    ChunkHandle chunk = core.report().spec().handle();
    Set<String> journals = kept.get(server);
    if (journals != null
        && chunk.value() <= cutAt.getOrDefault(server, 0L)
        && core.self().replica().value() == chunk.value()
        && journals.add(SeenJournal.nameOf(chunk))
        && core.certainty() == Certainty.CERTAIN) {
      loop.violated("I6", server + " has lost chunk " + chunk + " in a power cut, and is certain");
    }
  }
}
