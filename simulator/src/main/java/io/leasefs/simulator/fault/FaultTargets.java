package io.leasefs.simulator.fault;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;

import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.function.Supplier;

/** Picks the machines that faults affect. */
final class FaultTargets {

  private final EventLoop loop;
  private final SimulatedWorld world;

  FaultTargets(EventLoop loop, SimulatedWorld world) {
    this.loop = loop;
    this.world = world;
  }

  /**
   * Picks a primary at least half of the time, because other servers' failures have less effect.
   */
  ChunkNode anyChunkNode() {
    List<ServerId> primaries = world.checks().leases.primaries();
    if (!primaries.isEmpty() && loop.random().nextBoolean()) {
      return world.chunkServers().node(pick(loop.random(), primaries));
    }
    return pick(loop.random(), world.chunkServers().nodes());
  }

  Host anyHost() {
    return orMaster(this::anyOfAll);
  }

  /** Mostly picks a chunkserver. */
  Host anyHostToFreeze() {
    return orMaster(() -> loop.random().nextInt(4) == 0 ? anyOfAll() : anyChunkNode().host());
  }

  private Host anyOfAll() {
    if (loop.random().nextBoolean()) {
      return anyChunkNode().host();
    }
    return pick(loop.random(), world.hosts());
  }

  /** Picks a master one time in three if there are several, and otherwise the given host. */
  private Host orMaster(Supplier<Host> other) {
    return world.masters().areSeveral() && loop.random().nextInt(3) == 0
        ? world.masters().any()
        : other.get();
  }
}
