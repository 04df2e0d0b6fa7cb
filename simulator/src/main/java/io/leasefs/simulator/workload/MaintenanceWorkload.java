package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.function.BooleanSupplier;

/** An operator who starts, changes and ends the maintenance of random chunkservers. */
public final class MaintenanceWorkload {
  private static final long PAUSE_NANOS = 700_000_000;
  private static final int MAX_TTLS = 6;

  private final SimulatedWorld world;
  private final SimulatedProcess operator;
  private final BooleanSupplier over;

  /** Once {@code over} holds, all maintenance is ended. */
  public MaintenanceWorkload(
      SimulatedWorld world, SimulatedProcess operator, BooleanSupplier over) {
    this.world = world;
    this.operator = operator;
    this.over = over;
  }

  public void start() {
    var _ = operator.after(PAUSE_NANOS, this::step);
  }

  private void step() {
    List<ServerId> logged = List.copyOf(world.read(StateView::maintenance).keySet());
    if (!over.getAsBoolean() && draw(3) > 0) {
      List<ChunkNode> nodes = List.copyOf(world.chunkServers().nodes());
      send(
          List.of(nodes.get(draw(nodes.size())).id()),
          (1 + draw(MAX_TTLS)) * world.terms().ttlNanos() / 1_000_000);
    } else if (!logged.isEmpty()) {
      send(logged, 0);
    }
    start();
  }

  private void send(List<ServerId> servers, long millis) {
    for (ServerAddress master : world.masters().addresses()) {
      Futures.ignore(
          world
              .clientNetwork(operator)
              .admin(master)
              .setMaintenance(servers, millis)
              .thenRun(() ->
                  operator.host().loop().note("MAINTENANCE " + servers + " " + millis + " ms")));
    }
  }

  private int draw(int bound) {
    return Math.floorMod(operator.nextLong(), bound);
  }
}
