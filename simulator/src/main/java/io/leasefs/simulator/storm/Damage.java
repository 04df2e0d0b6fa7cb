package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.storm.Inventory.Sources;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;

/**
 * Faults that destroy data. Each strikes only if the disks still hold every block afterwards, and
 * returns whether it did.
 *
 * <p>The master must also have a fair chance. It has had time to learn of the last damage, and no
 * replica is corrupt unnoticed, because no design can choose well among several such replicas.
 */
final class Damage {
  /** A server's session ends within this time, and its scrubber completes a round. */
  private static final long NOTICE_NANOS = 1_500 * MILLI;

  private final Driver driver;
  private final SimulatedWorld world;
  private final Outages outages;

  /** Files with a flipped bit that no scan finds, such as one in a write that is not committed. */
  private final List<String> hiddenFlips = new ArrayList<>();

  private long noticedNanos;

  Damage(Driver driver, Outages outages) {
    this.driver = driver;
    this.world = driver.world;
    this.outages = outages;
  }

  boolean flipBit(ChunkNode node, List<String> suffixes) {
    List<String> names =
        node.disk().names().stream()
            .filter(name -> suffixes.stream().anyMatch(name::endsWith))
            .filter(name -> node.disk().length(name) > 0)
            .toList();
    if (names.isEmpty() || !isAllowed()) {
      return false;
    }
    Inventory others = Inventory.without(node, world);
    if (others.with(node).hasUnknownDamage() || !others.holdsOpenChunksOf(node)) {
      return false;
    }
    String name = driver.pick(names);
    long position = driver.random.nextLong(node.disk().length(name));
    node.disk().flipBit(name, position, 0);
    Inventory after = others.with(node);
    if (after.lostBlock(Sources.MEMBERS).isPresent()) {
      node.disk().flipBit(name, position, 0);
      return false;
    }
    if (!after.hasUnknownDamage()) {
      hiddenFlips.add(name);
    }
    done("FLIP at " + node.id() + " in " + name + " at " + position);
    world.checks().replicas.forgetsPromises(node.id());
    return true;
  }

  /**
   * The last copy of a block may be a former replica on a server that is down. That server stays
   * down until the master knows of the loss, which would otherwise delete the replica.
   */
  boolean wipe(ChunkNode node) {
    if (!isDispensable(node, Sources.MEMBERS_AND_ABSENT)) {
      return false;
    }
    outages.prolong(NOTICE_NANOS + 500 * MILLI);
    done("WIPE of " + node.id());
    world.disks().wipe(node);
    outages.restartLater(node);
    return true;
  }

  /** Cuts the power of a machine whose disk has ignored fsyncs since the image was taken. */
  void loseWritesSince(ChunkNode node, SimulatedDisk.Image image) {
    if (risk(node)) {
      world.power().cut(node);
      node.disk().restore(image);
      world.checks().lostDisk(node.id());
    }
  }

  /** Returns whether a fault may now destroy any of this machine's data, and expects it to. */
  boolean risk(ChunkNode node) {
    if (!isDispensable(node, Sources.MEMBERS)) {
      return false;
    }
    done("RISK for " + node.id());
    world.checks().replicas.forgetsPromises(node.id());
    return true;
  }

  /** Kills a server that will never start again. */
  boolean loseForGood(ChunkNode node) {
    if (!isDispensable(node, Sources.MEMBERS)) {
      return false;
    }
    done("LOSS of " + node.id());
    world.kill(node.host());
    return true;
  }

  /** Waits until the master has had time to learn of the last damage. */
  void awaitNotice() {
    driver.pass(Math.max(0, noticedNanos + 500 * MILLI - driver.loop.now()));
  }

  private boolean isDispensable(ChunkNode node, Sources sources) {
    if (!isAllowed()) {
      return false;
    }
    Inventory others = Inventory.without(node, world);
    return !others.hasUnknownDamage()
        && others.holdsOpenChunksOf(node)
        && others.lostBlock(sources).isEmpty();
  }

  private boolean isAllowed() {
    return driver.loop.now() > noticedNanos
        && (!world.masters().areSeveral() || world.masters().group().isApplied())
        && world.checks().cluster.isNewest()
        && world.read(StateView::reservedCopies).isEmpty()
        && hiddenFlips.stream().noneMatch(this::isDataOfAnOpenChunk);
  }

  private boolean isDataOfAnOpenChunk(String name) {
    return world.chunks().stream()
        .anyMatch(
            chunk -> !chunk.isSealed() && name.endsWith(new ChunkNames(chunk.handle()).data()));
  }

  private void done(String what) {
    driver.loop.note(what);
    noticedNanos = driver.loop.now() + NOTICE_NANOS;
  }
}
