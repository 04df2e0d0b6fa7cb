package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SecondDisk;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a replica that is recreated after being lost in a power failure is uncertain, because
 * it may have acknowledged the lost data (protocol section 8).
 */
public final class CreationRules {
  private final EventLoop loop;

  /** The newest log ordinal at the time each server last lost power. */
  private final Map<ServerId, Long> cutAt = new HashMap<>();

  /** The journals with at least one record that each server has had since then. */
  private final Map<ServerId, Set<String>> kept = new HashMap<>();

  /** The handles that were reserved for a copy on write, and in no file yet, at that time. */
  private final Map<ServerId, Set<ChunkHandle>> reserved = new HashMap<>();

  CreationRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Records what remains on a server's disk after a power failure without fsync. */
  public void lostPower(
      ServerId server, long lastApplied, List<ChunkHandle> reservedCopies, SimulatedDisk disk) {
    cutAt.put(server, lastApplied);
    reserved.put(server, Set.copyOf(reservedCopies));
    Set<String> journals = new HashSet<>(disk.names());
    journals.removeIf(
        name -> !name.endsWith(JournalParser.JOURNAL) || JournalParser.read(disk, name).isEmpty());
    journals.addAll(journals.stream().map(SecondDisk::relative).toList());
    ReplicaProbe.inPacks(disk).forEach(chunk -> journals.add(JournalParser.nameOf(chunk)));
    kept.put(server, journals);
  }

  /** Discards the record of a disk that was wiped or rolled back. */
  void lostDisk(ServerId server) {
    kept.remove(server);
  }

  /** Checks a replica when it is first seen running. */
  void appears(ServerId server, ReplicaCore core) {
    ChunkHandle chunk = core.report().spec().handle();
    Set<String> journals = kept.get(server);
    if (journals != null
        && chunk.value() <= cutAt.getOrDefault(server, 0L)
        && core.self().replica().value() == chunk.value()
        && journals.add(JournalParser.nameOf(chunk))
        && core.certainty() == Certainty.CERTAIN
        && !isCopyOnWrite(server, core)) {
      loop.violated("I6", server + " has lost chunk " + chunk + " in a power cut, and is certain");
    }
  }

  /**
   * Whether the replica is a complete copy whose handle was only reserved when the power failed.
   * Such a chunk had no lease, so the server cannot have acknowledged any mutation of it.
   */
  private boolean isCopyOnWrite(ServerId server, ReplicaCore core) {
    return reserved.getOrDefault(server, Set.of()).contains(core.report().spec().handle())
        && core.report().seal().isPresent();
  }
}
