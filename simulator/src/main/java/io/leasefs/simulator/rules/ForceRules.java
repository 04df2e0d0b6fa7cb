package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the data which protocol sections 4 and 6 require to be fsynced is durable when a
 * server relies on it. A power failure would expose such a bug only within a few milliseconds.
 */
public final class ForceRules {
  private record Start(ServerId server, ChunkHandle chunk, long version) {}

  private final EventLoop loop;
  private final Map<ServerId, SimulatedDisk> disks;
  private final DiskDamage damage;
  private final Set<ServerId> timedOut = new HashSet<>();
  private final Set<Start> reported = new HashSet<>();

  /** Journals of chunks with a WRITE or TRUNCATE, the only ones that {@link #forces} must read. */
  private final Set<String> overwritten = new HashSet<>();

  ForceRules(EventLoop loop, ClusterView cluster, DiskDamage damage) {
    this.loop = loop;
    this.disks = cluster.disks;
    this.damage = damage;
  }

  /** Exempts a server whose disk has timed out, until that server starts again. */
  public void timedOut(ServerId server) {
    timedOut.add(server);
  }

  void started(ServerId server) {
    timedOut.remove(server);
  }

  private boolean isExempt(ServerId server, ChunkHandle chunk) {
    return loop.exempts(Exemption.I6_TIMED_OUT_DISK, timedOut.contains(server))
        || loop.exempts(Exemption.I6_FAULTY_DISK, damage.isFaulty(server, chunk));
  }

  /** Called when a replica sends a message to a peer. */
  void sends(PeerMessage message) {
    if (SealRules.isOverwrite(message)) {
      overwritten.add(JournalParser.nameOf(message.chunk()));
    }
  }

  /**
   * Checks that a version start's journal record is fsynced before it is reported to the master.
   */
  void tells(ServerId server, Heartbeat.VersionStarted start, @Nullable ReplicaCore core) {
    SimulatedDisk disk = disks.get(server);
    // A replica that has since promised a later version may have truncated the record and received
    // it again.
    if (disk == null
        || core == null
        || core.report().promised() != start.version()
        || !reported.add(new Start(server, start.chunk(), start.version()))) {
      return;
    }
    String journal = JournalParser.nameOf(start.chunk());
    long forced = disk.forcedLength(journal);
    if (forced >= disk.length(journal)) {
      return;
    }
    for (JournalParser.Entry entry : JournalParser.read(disk, journal)) {
      if (entry.end() > forced
          && entry.isMutation()
          && entry.version() == start.version()
          && entry.serial() == start.firstSerial()
          && !isExempt(server, start.chunk())) {
        loop.violated("I6", server + " tells " + start + ", and has not forced its record");
      }
    }
  }

  /**
   * Called before a file is fsynced. Mutations that a journal marks as applied are never rolled
   * back, so any of their payload that is only in the data file must already be fsynced.
   */
  public void forces(ServerId server, String name) {
    SimulatedDisk disk = overwritten.contains(name) ? disks.get(server) : null;
    if (disk == null) {
      return;
    }
    String content = name.replace(JournalParser.JOURNAL, JournalParser.CONTENT);
    long forced = disk.forcedLength(content);
    if (forced >= disk.length(content)) {
      return;
    }
    long needed = appliedInPlace(JournalParser.read(disk, name));
    if (forced < needed && !isExempt(server, DiskDamage.chunkOf(name).orElseThrow())) {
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

  /** Returns a lower bound on the end of that payload, excluding data rolled back or truncated. */
  private static long appliedInPlace(List<JournalParser.Entry> entries) {
    long applied =
        entries.stream()
            .filter(JournalParser.Entry::isApplied)
            .mapToLong(JournalParser.Entry::serial)
            .max()
            .orElse(0);
    long reach = 0;
    for (JournalParser.Entry entry : entries) {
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
