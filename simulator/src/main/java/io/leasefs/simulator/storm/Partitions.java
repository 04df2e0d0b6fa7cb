package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;

/** Disturbs the connections of a chunkserver for a while. */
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

  boolean slowPeers(ChunkNode node) {
    setDelay(node, driver.random.nextLong(1, 400 * MILLI));
    timers.undoLater(() -> setDelay(node, 0));
    return true;
  }

  private void setDelay(ChunkNode node, long nanos) {
    network.setRates(/* newLoss= */ 0, /* newDoubling= */ nanos > 0 ? 0.2 : 0);
    for (ChunkNode peer : driver.world.chunkServers().nodes()) {
      network.slow(peer.host(), node.host(), nanos);
    }
  }

  boolean garble(ChunkNode node) {
    network.setGarbling(node.host(), true);
    timers.undoLater(() -> network.setGarbling(node.host(), false));
    return true;
  }

  boolean cutOffFromMasters(ChunkNode node) {
    List<Host> masters = driver.world.masters().hosts();
    masters.forEach(master -> network.cut(node.host(), master));
    timers.undoLater(() -> masters.forEach(master -> network.heal(node.host(), master)));
    return true;
  }
}
