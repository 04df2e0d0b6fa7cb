package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.DiskFaults;
import java.util.EnumSet;
import java.util.List;

/** Makes disks unusable for a while. Each fault returns whether it was possible. */
final class DiskOutages {
  private final Driver driver;
  private final DiskFaults disks;
  private final Timers timers;

  DiskOutages(Driver driver, Timers timers) {
    this.driver = driver;
    this.disks = driver.world.disks();
    this.timers = timers;
  }

  boolean takeOut(ChunkNode node) {
    if (!node.isRunning()) {
      return false;
    }
    disks.timeOut(node, List.of(driver.pick(node.stores())));
    return true;
  }

  /** The server must be running. */
  boolean failOperations(ChunkNode node) {
    disks.breakDisk(
        node, driver.pick(node.stores()).diskId(), EnumSet.allOf(SimulatedDisk.Operation.class));
    timers.undoLater(() -> disks.repair(node));
    return true;
  }

  boolean stall(ChunkNode node) {
    SimulatedProcess process = node.host().process();
    if (process == null) {
      return false;
    }
    process.stallDisk(driver.random.nextLong(3 * SECOND));
    return true;
  }

  boolean fill(ChunkNode node) {
    disks.fill(node);
    timers.undoLater(() -> disks.restoreCapacity(node));
    return true;
  }
}
