package io.leasefs.simulator;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What protocol sections 4 and 6 want fsynced first, asked of the disk at the moment when a server
 * counts on it. A power cut would have to strike within milliseconds to show the same.
 */
final class ForceRules {
  private record Start(ServerId server, ChunkHandle chunk, long version) {}

  private final EventLoop loop;
  private final Map<ServerId, SimulatedDisk> disks = new HashMap<>();
  private final Set<Start> told = new HashSet<>();

  /** Journals of chunks that have had a WRITE or TRUNCATE: no others need be read for those. */
  private final Set<String> overwritten = new HashSet<>();

  ForceRules(EventLoop loop) {
    this.loop = loop;
  }

  /** This server is judged: its disk holds what it is given. */
  void watch(ServerId server, SimulatedDisk disk) {
    disks.put(server, disk);
  }

  /** This server's disk may lose or spoil what it is given: it is judged no more. */
  void excuse(ServerId server) {
    disks.remove(server);
  }

  /** A copy sends something to a peer. */
  void sends(PeerMessage message) {
    if (SealRules.isOverwrite(message)) {
      overwritten.add(SeenJournal.nameOf(message.chunk()));
    }
  }

  /** A version start is told to the master: its record is forced. */
  void tells(ServerId server, Heartbeat.VersionStarted start, @Nullable ReplicaCore core) {
    SimulatedDisk disk = disks.get(server);
    // Who has promised more since may have cut that record, and been given it again.
    if (disk == null
        || core == null
        || core.report().promised() != start.version()
        || !told.add(new Start(server, start.chunk(), start.version()))) {
      return;
    }
    String journal = SeenJournal.nameOf(start.chunk());
    long forced = disk.forcedLength(journal);
    if (forced >= disk.length(journal)) {
      return;
    }
    for (SeenJournal.Entry entry : SeenJournal.read(disk, journal)) {
      if (entry.end() > forced
          && entry.isMutation()
          && entry.version() == start.version()
          && entry.serial() == start.firstSerial()) {
        loop.violated("I6", server + " tells " + start + ", and has not forced its record");
      }
    }
  }

  /**
   * A file is about to be forced. What a journal names as applied is never cut, so all payload
   * below it that lies in the data file alone has been forced before.
   */
  void forces(ServerId server, String name) {
    SimulatedDisk disk = overwritten.contains(name) ? disks.get(server) : null;
    if (disk == null) {
      return;
    }
    String content = name.replace(SeenJournal.JOURNAL, SeenJournal.CONTENT);
    long forced = disk.forcedLength(content);
    if (forced >= disk.length(content)) {
      return;
    }
    long needed = appliedInPlace(SeenJournal.read(disk, name));
    if (forced < needed) {
      loop.violated(
          "I6",
          name
              + " at "
              + server
              + " rests on "
              + needed
              + " bytes, of which "
              + forced
              + " are forced");
    }
  }

  /** How far such payload reaches, at least: what was cut or truncated since does not count. */
  private static long appliedInPlace(List<SeenJournal.Entry> entries) {
    long applied =
        entries.stream()
            .filter(SeenJournal.Entry::isApplied)
            .mapToLong(SeenJournal.Entry::serial)
            .max()
            .orElse(0);
    long reach = 0;
    for (SeenJournal.Entry entry : entries) {
      if (entry.isCut()) {
        reach = 0;
      } else if (entry.isMutation()) {
        boolean counts = entry.isInPlace() && entry.serial() <= applied;
        reach = counts ? entry.chunkLength() : Math.min(reach, entry.chunkLength());
      }
    }
    return reach;
  }
}
