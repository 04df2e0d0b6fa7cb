package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;

/** Separates a chunkserver from a part of the cluster for a while. */
final class Partitions {
  /** Long enough for the probes of its peers to fail several times. */
  private static final long MAX_UNREACHABLE_NANOS = 20 * SECOND;

  private final Driver driver;
  private final SimulatedNetwork network;
  private final Timers timers;

  Partitions(Driver driver, Timers timers) {
    this.driver = driver;
    this.network = driver.world.network();
    this.timers = timers;
  }

  /** Connections are refused, as at an outdated address, or dropped, as by a firewall. */
  boolean makeUnreachable(ChunkNode node) {
    boolean refused = driver.random.nextBoolean();
    long nanos = driver.random.nextLong(MAX_UNREACHABLE_NANOS);
    for (Host other : driver.world.hosts()) {
      if (other.role() == Host.Role.MASTER || other == node.host()) {
        continue;
      }
      if (refused) {
        network.refuse(other, node.host());
      } else {
        network.cut(other, node.host());
      }
      timers.after(nanos, () -> network.heal(other, node.host()));
    }
    return true;
  }

  boolean cutOffFromMasters(ChunkNode node) {
    List<Host> masters = driver.world.masters().hosts();
    masters.forEach(master -> network.cut(node.host(), master));
    timers.undoLater(() -> masters.forEach(master -> network.heal(node.host(), master)));
    return true;
  }
}
