package io.leasefs.simulator.storm;

import io.leasefs.common.model.Durability;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;

/** Carries out each kind of {@link Fault}. */
final class Injector {
  private final StormPlan plan;
  private final Outages outages;
  private final DiskOutages disks;
  private final Partitions partitions;
  private final Damage damage;
  private final Commands commands;
  private final Writers writers;

  Injector(
      StormPlan plan,
      Outages outages,
      DiskOutages disks,
      Partitions partitions,
      Damage damage,
      Commands commands,
      Writers writers) {
    this.plan = plan;
    this.outages = outages;
    this.disks = disks;
    this.partitions = partitions;
    this.damage = damage;
    this.commands = commands;
    this.writers = writers;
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
      case DISK_OUT -> disks.takeOut(node);
      case DISK_ERRORS -> Outages.runs(node) && damage.risk(node) && disks.failOperations(node);
      case DISK_STALL -> disks.stall(node);
      case DISK_FULL -> disks.fill(node);
      case BIT_FLIP -> damage.flipBit(node, List.of(".data", ".pack"));
      case JOURNAL_ROT -> damage.flipBit(node, List.of(".journal"));
      case WIPE -> damage.wipe(node);
      case DRAIN -> commands.drain(node);
      case DISK_DRAIN -> commands.drainDisk(node);
      case REBALANCE -> commands.rebalance();
      case POLICY -> commands.togglePolicy();
      case REPLICATION -> commands.changeReplication();
      case CREATE -> writers.createInBackground();
      case WRITE -> writers.write();
      case KILL_CLIENT -> writers.restart();
      case SNAPSHOT -> commands.toggleSnapshot();
      case DELETE -> commands.deleteFile();
      case CLEAR_QUARANTINE -> commands.clearQuarantine();
    };
  }

  /** A power cut destroys data only if files are not synced. */
  private boolean mayCutPower(ChunkNode node) {
    return plan.durability() == Durability.SYNCED || damage.risk(node);
  }
}
