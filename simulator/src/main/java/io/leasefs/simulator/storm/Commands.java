package io.leasefs.simulator.storm;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DiskChange;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.Driver;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;

/** What an operator does during a storm. Each command returns whether it was possible. */
final class Commands {
  private static final List<String> DISKS = List.of(ChunkNode.FIRST_DISK, SecondDisk.PATH);

  private final Driver driver;
  private final SimulatedWorld world;
  private final StormPlan plan;
  private final Timers timers;
  private final ClientStack operator;
  private boolean coding = true;

  Commands(Driver driver, StormPlan plan, Timers timers) {
    this.driver = driver;
    this.world = driver.world;
    this.plan = plan;
    this.timers = timers;
    this.operator = driver.newClient(Driver.User.OPERATOR);
  }

  boolean drain(ChunkNode node) {
    world.masters().drain(node, /* undo= */ false);
    timers.undoLater(() -> world.masters().drain(node, /* undo= */ true));
    return true;
  }

  boolean drainDisk(ChunkNode node) {
    String path = driver.pick(DISKS);
    Futures.ignore(world.disks().change(node, DiskChange.DRAIN, path));
    timers.undoLater(() -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
    return true;
  }

  void undrainDisks(ChunkNode node) {
    DISKS.forEach(path -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
  }

  boolean togglePolicy() {
    if (plan.scheme().isEmpty()) {
      return false;
    }
    coding = !coding;
    Futures.ignore(StormFiles.setPolicy(operator, plan.scheme().filter(_ -> coding)));
    return true;
  }
}
