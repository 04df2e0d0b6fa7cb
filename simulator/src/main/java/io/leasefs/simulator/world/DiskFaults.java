package io.leasefs.simulator.world;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.DiskSnapshot;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Makes the disks of chunkservers fail, fill up, lose data or return to an earlier state. */
public final class DiskFaults {
  private static final String JOURNAL = ".journal";

  /** Bytes of a journal before its records: the header and two watermarks. */
  private static final int JOURNAL_HEAD_BYTES = 3 * 512;

  private final EventLoop loop;
  private final Swarm swarm;
  private final Checks checks;
  private final Machines machines;
  private final SimulatedMasters masters;
  private final PowerFailures power;

  /** Files with a flipped bit, and the server that holds each. */
  private final Map<String, ChunkNode> corruptedFiles = new TreeMap<>();

  DiskFaults(
      EventLoop loop,
      Swarm swarm,
      Checks checks,
      Machines machines,
      SimulatedMasters masters,
      PowerFailures power) {
    this.loop = loop;
    this.swarm = swarm;
    this.checks = checks;
    this.machines = machines;
    this.masters = masters;
    this.power = power;
  }

  /** Kills the process at one of its next disk operations. */
  public void dieAtDisk(ChunkNode node, int within) {
    node.dieIn = loop.random().nextInt(within);
  }

  /** Fails the next few fsyncs, either of all files or only of chunk files. */
  public void failForces(ChunkNode node) {
    boolean all = loop.random().nextInt(3) == 0;
    int count = 1 + loop.random().nextInt(3);
    loop.note("FORCES FAIL at " + node.host + (all ? ", " : ", of chunks, ") + count);
    node.hasDiskFaults = true;
    node.disk.failForces(all ? ChunkNode.ALL_FILES : ChunkNode.CHUNKS, count);
  }

  /** Makes these operations fail on one data directory, unless it is broken already. */
  public void breakDisk(ChunkNode node, DiskId disk, Set<SimulatedDisk.Operation> failing) {
    String path = requireNonNull(node.volumes).known().pathOf(disk);
    loop.note("BROKEN " + path + " of " + node.host + " for " + failing);
    checks.damaged(node.id, SimulatedDisk.Damage.WHOLE_DISK, "");
    node.broken.putIfAbsent(path, new BrokenDisk(disk, failing, loop::now));
  }

  /** Makes the server's broken data directories work again. */
  public void repair(ChunkNode node) {
    if (!node.broken.isEmpty()) {
      loop.note("DISKS REPAIRED at " + node.host);
      node.broken.clear();
    }
  }

  /** Leaves little or no free space on the disk. */
  public void fill(ChunkNode node) {
    long used = node.disk.totalBytes() - node.disk.freeBytes();
    long room = loop.random().nextBoolean() ? loop.random().nextInt(1 << 18) : 0;
    loop.note("FULL is the disk of " + node.host + " but for " + room);
    node.hasDiskFaults = true;
    node.disk.setTotalBytes(used + room);
  }

  /** Restores the disk's full capacity. */
  public void restoreCapacity(ChunkNode node) {
    loop.note("ROOM on the disk of " + node.host);
    node.disk.setTotalBytes(ChunkNode.DISK_BYTES);
  }

  /** Sends an operator's request. It stays unanswered if the server is down or dies. */
  public CompletableFuture<Void> change(ChunkNode node, DiskChange change, String path) {
    ChunkServer server = node.server().orElse(null);
    return server == null
        ? new CompletableFuture<>()
        : server
            .changeDisk(change, path)
            .thenRun(() -> loop.note("DISK " + change + " " + path + " at " + node.host));
  }

  /** Takes a hanging disk out of service, as a timeout that is longer than any run would. */
  public void timeOut(ChunkNode node) {
    timeOut(node, node.stores());
  }

  /** The same for some of the server's data directories. */
  public void timeOut(ChunkNode node, List<ChunkStore> volumes) {
    loop.note("TIMEOUT of the disk of " + node.host);
    volumes.forEach(volume -> volume.health().fail("it does not respond"));
    checks.forces.timedOut(node.id);
    checks.acknowledgements.forgets(node.id);
  }

  /**
   * A data directory that has failed or hangs returns only when the operator restarts its server.
   */
  public void stopIfFailed(ChunkNode node) {
    SimulatedProcess process = node.host.process();
    if ((process != null && process.diskHangs())
        || (node.volumes != null && !node.volumes.working().equals(node.volumes.all()))) {
      machines.kill(node.host);
    }
  }

  /** Silently drops the next few writes to data files. */
  public void loseWrites(ChunkNode node) {
    int count = 1 + loop.random().nextInt(3);
    loop.note("LOST WRITES at " + node.host + ", " + count);
    node.disk.loseWrites(ChunkNode.CONTENT, count);
  }

  /**
   * Flips one bit in a data file, and half of the time makes its sector unreadable. No chunk is
   * corrupted on more than one server.
   */
  public void flipBit(ChunkNode node) {
    List<String> names = new ArrayList<>();
    for (String name : node.disk.names()) {
      if (name.endsWith(ChunkNode.CONTENT)
          && corruptedFiles.getOrDefault(SecondDisk.relative(name), node) == node) {
        names.add(name);
      }
    }
    if (names.isEmpty()) {
      return;
    }
    String name = names.get(loop.random().nextInt(names.size()));
    int length = (int) node.disk.length(name);
    if (length > 0) {
      int position = loop.random().nextInt(length);
      List<String> sharers = node.disk.sharers(name, position);
      if (!names.containsAll(sharers)) {
        return;
      }
      loop.note("FLIP at " + node.host + " in " + String.join(", ", sharers) + " at " + position);
      sharers.forEach(sharer -> corruptedFiles.put(SecondDisk.relative(sharer), node));
      node.disk.flipBit(name, position, loop.random().nextInt(8));
      if (position % 2 == 0) {
        loop.note("BAD SECTOR there");
        node.disk.breakSector(name, position);
      }
    }
  }

  /** Corrupts the first byte of a running server's replica, if it has one that is intact. */
  public void corrupt(ChunkNode node, ChunkHandle chunk, boolean badSector) {

    ReplicaProbe.Position first =
        ReplicaProbe.firstByte(node.server().orElseThrow(), node.disk, chunk).orElse(null);
    if (first == null) {
      return;
    }
    loop.note("FLIP at " + node.host + " in " + first.file() + " at " + first.offset());
    node.disk.unshare(first.file(), first.offset());
    node.disk.flipBit(first.file(), first.offset(), 0);
    // In a pack, the sector also holds other chunks.
    if (badSector && first.file().endsWith(ChunkNode.CONTENT)) {
      node.disk.breakSector(first.file(), first.offset());
    }
  }

  /**
   * Flips one bit in a journal's header or records. No journal is corrupted twice: a flip in the
   * newest watermark and another in a record above the older one are a double fault that looks like
   * the end of the journal.
   */
  public void corruptJournal(ChunkNode node) {
    List<String> names =
        node.disk.names().stream()
            // Only the scrubber is sure to find a corrupt pack.
            .filter(name -> name.endsWith(JOURNAL) || (swarm.scrubs() && name.startsWith("packs/")))
            .filter(name -> !corruptedFiles.containsKey(name))
            .toList();
    if (names.isEmpty()) {
      return;
    }
    Random random = loop.random();
    String name = names.get(random.nextInt(names.size()));
    int length = (int) node.disk.length(name);
    if (length > 0) {
      boolean head = length <= JOURNAL_HEAD_BYTES || random.nextInt(4) == 0;
      int position =
          head
              ? random.nextInt(Math.min(length, JOURNAL_HEAD_BYTES))
              : JOURNAL_HEAD_BYTES + random.nextInt(length - JOURNAL_HEAD_BYTES);
      loop.note("ROT at " + node.host + " in " + name + " at " + position + " of " + length);
      corruptedFiles.put(name, node);
      node.disk.flipBit(name, position, random.nextInt(8));
      checks.replicas.forgetsPromises(node.id);
    }
  }

  /** Powers the machine off and wipes its disk. */
  public void wipe(ChunkNode node) {
    node.boot++;
    machines.powerOff(node.host);
    loop.note("EMPTY DISK in " + node.host);
    node.disk.wipe();
    node.snapshot = null;
    checks.sessions.diskWiped(node.id);
    checks.lostDisk(node.id);
  }

  /**
   * Powers the machine off and restores a disk image that predates its registration. If there is no
   * such image yet, only cuts the power.
   */
  public void rollBack(ChunkNode node) {
    DiskSnapshot snapshot = node.snapshot;
    if (snapshot == null || !masters.state().read(snapshot::isOldIn)) {
      power.cut(node);
      return;
    }
    putBack(node, snapshot.image());
    node.acceptsOldImage = loop.random().nextBoolean();
  }

  /** Powers the machine off and restores the disk image. */
  public void putBack(ChunkNode node, SimulatedDisk.Image image) {
    node.boot++;
    machines.powerOff(node.host);
    loop.note("ROLL BACK of " + node.host);
    node.disk.restore(image);
    node.putBack = true;
    checks.sessions.diskRolledBack(node.describe(image));
    checks.lostDisk(node.id);
  }
}
