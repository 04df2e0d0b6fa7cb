package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.HashMap;
import java.util.Map;

/** Stops processes and machines for a while. Each returns whether it was possible. */
final class Outages {
  private static final int MAX_DISK_OPERATIONS = 40;

  private final Driver driver;
  private final SimulatedWorld world;
  private final Timers timers;
  private final Map<ServerId, Long> downUntilNanos = new HashMap<>();

  Outages(Driver driver, Timers timers) {
    this.driver = driver;
    this.world = driver.world;
    this.timers = timers;
  }

  boolean kill(ChunkNode node) {
    if (!node.isRunning()) {
      return false;
    }
    world.kill(node.host());
    restartLater(node);
    return true;
  }

  boolean dieAtDisk(ChunkNode node) {
    if (!node.isRunning()) {
      return false;
    }
    world.disks().dieAtDisk(node, MAX_DISK_OPERATIONS);
    timers.after(SECOND, () -> restartLater(node));
    return true;
  }

  boolean cutPower(ChunkNode node) {
    world.power().cut(node);
    restartLater(node);
    return true;
  }

  boolean freeze(ChunkNode node) {
    if (!node.isRunning()) {
      return false;
    }
    node.host().freeze();
    timers.undoLater(node.host()::thaw);
    return true;
  }

  boolean killMaster() {
    Host host = world.masters().any();
    if (!world.masters().hosts().stream().allMatch(master -> master.process() != null)) {
      return false;
    }
    world.kill(host);
    timers.after(driver.random.nextLong(2 * SECOND), () -> world.masters().start(host));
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
      if (!node.isRunning()) {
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
    } else if (!node.canStart()) {
      restartLater(node);
    } else {
      world.chunkServers().restart(node);
    }
  }
}
