package io.leasefs.simulator.storm;

import static io.leasefs.simulator.world.Driver.MILLI;

import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.Driver;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Faults that end after a while and destroy no data. Each returns whether it was possible. */
final class Outages {
  private final Driver driver;
  private final SimulatedWorld world;
  private final Timers timers;
  private final Map<ServerId, Long> downUntilNanos = new HashMap<>();

  Outages(Driver driver, Timers timers) {
    this.driver = driver;
    this.world = driver.world;
    this.timers = timers;
  }

  static boolean runs(ChunkNode node) {
    return node.host().process() != null;
  }

  boolean kill(ChunkNode node) {
    if (!runs(node)) {
      return false;
    }
    world.kill(node.host());
    restartLater(node);
    return true;
  }

  boolean cutPower(ChunkNode node) {
    world.power().cut(node);
    restartLater(node);
    return true;
  }

  boolean freeze(ChunkNode node) {
    if (!runs(node)) {
      return false;
    }
    node.host().freeze();
    timers.undoLater(node.host()::thaw);
    return true;
  }

  boolean takeDiskOut(ChunkNode node) {
    if (!runs(node)) {
      return false;
    }
    world.disks().timeOut(node, List.of(driver.pick(node.stores())));
    return true;
  }

  boolean fillDisk(ChunkNode node) {
    world.disks().fill(node);
    timers.undoLater(() -> world.disks().restoreCapacity(node));
    return true;
  }

  boolean deposeLeader() {
    world.masters().stepDown();
    timers.after(driver.random.nextLong(300 * MILLI), world.masters()::leadAgain);
    return true;
  }

  /** Keeps the servers that are down from starting for this long. */
  void prolong(long nanos) {
    for (ChunkNode node : world.chunkServers().nodes()) {
      if (!runs(node)) {
        downUntilNanos.put(node.id(), driver.loop.now() + nanos);
      }
    }
  }

  void restartLater(ChunkNode node) {
    timers.undoLater(() -> restart(node));
  }

  private void restart(ChunkNode node) {
    long left = downUntilNanos.getOrDefault(node.id(), 0L) - driver.loop.now();
    if (left > 0) {
      timers.after(left, () -> restart(node));
    } else {
      world.chunkServers().restart(node);
    }
  }
}
