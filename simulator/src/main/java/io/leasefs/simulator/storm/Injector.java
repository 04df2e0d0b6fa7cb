package io.leasefs.simulator.storm;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;

/** Carries out each kind of {@link Fault}. */
final class Injector {
  private final StormPlan plan;
  private final Outages outages;
  private final DiskOutages disks;
  private final Partitions partitions;
  private final Damage damage;
  private final Commands commands;
  private final Writers writers;
  private final StormFiles files;

  Injector(
      StormPlan plan,
      Outages outages,
      DiskOutages disks,
      Partitions partitions,
      Damage damage,
      Commands commands,
      Writers writers,
      StormFiles files) {
    this.plan = plan;
    this.outages = outages;
    this.disks = disks;
    this.partitions = partitions;
    this.damage = damage;
    this.commands = commands;
    this.writers = writers;
    this.files = files;
  }

  /** Returns false if the fault is not possible now. Some kinds concern no chunkserver. */
  boolean inject(Fault fault, ChunkNode node) {
    return switch (fault) {
      case KILL -> outages.kill(node);
      case DIE_AT_DISK -> outages.dieAtDisk(node);
      case POWER_CUT -> mayCutPower(node) && outages.cutPower(node);
      case FREEZE -> outages.freeze(node);
      case KILL_MASTER -> outages.killMaster();
      case STEP_DOWN -> outages.deposeLeader();
      case UNREACHABLE -> partitions.makeUnreachable(node);
      case CUT_OFF -> partitions.cutOffFromMasters(node);
      case SLOW_PEERS -> partitions.slowPeers(node);
      case WRONG_BYTES -> partitions.garble(node);
      case DISK_OUT -> disks.takeOut(node);
      case DISK_ERRORS -> node.isRunning() && damage.risk(node) && disks.failOperations(node);
      case DISK_STALL -> disks.stall(node);
      case DISK_FULL -> disks.fill(node);
      case BIT_FLIP -> damage.flipBit(node, List.of(".data", ".pack"));
      case JOURNAL_ROT -> damage.flipBit(node, List.of(".journal"));
      case WIPE -> damage.wipe(node);
      case DRAIN -> commands.drain(node);
      case DISK_DRAIN -> commands.drainDisk(node);
      case REBALANCE -> commands.rebalance();
      case MAINTENANCE -> commands.beginMaintenance(node);
      case COPY_RATE -> commands.limitCopyRate();
      case POLICY -> commands.togglePolicy();
      case REPLICATION -> commands.changeReplication();
      case CREATE -> writers.createInBackground();
      case WRITE -> writers.write();
      // Nothing verifies the bytes that a server computes from its peers' for a client.
      case READ -> !plan.faults().contains(Fault.WRONG_BYTES) && files.readInBackground();
      case CLONE -> commands.cloneFile(writers::write);
      case KILL_CLIENT -> writers.restart();
      case SNAPSHOT -> commands.toggleSnapshot();
      case DELETE -> commands.deleteFile();
      case CLEAR_QUARANTINE -> commands.clearQuarantine();
    };
  }

  /** Changes or deletes a file while its chunk is being copied. Returns the fault, if it struck. */
  Optional<Fault> disturb(ChunkHandle chunk, boolean deletes) {
    return files.having(chunk).stream()
        .findFirst()
        .filter(file -> deletes ? commands.deleteFile(file) : writers.write(file))
        .map(_ -> deletes ? Fault.DELETE : Fault.WRITE);
  }

  /** A power cut destroys data only if files are not synced. */
  private boolean mayCutPower(ChunkNode node) {
    return plan.durability() == Durability.SYNCED || damage.risk(node);
  }
}
