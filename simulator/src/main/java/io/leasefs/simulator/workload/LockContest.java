package io.leasefs.simulator.workload;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.model.ClientId;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.LinkedHashSet;
import java.util.Random;
import java.util.Set;

/** The first few clients that are alive compete for locks, until the run ends. */
public abstract class LockContest {
  static final long MILLI = 1_000_000;
  private static final int CONTENDERS = 3;

  final EventLoop loop;
  final boolean clocksInBound;
  final Random random;
  final Set<SimulatedProcess> active = new LinkedHashSet<>();
  boolean finishing;
  private final SimulatedWorld world;

  LockContest(SimulatedWorld world, Random random) {
    this.loop = world.loop();
    this.world = world;
    this.clocksInBound = world.swarm().clocksInBound();
    this.random = random;
  }

  abstract void compete(SimulatedProcess process);

  abstract long heldCount(StateView view);

  public void start(SimulatedProcess process) {
    active.removeIf(other -> !other.isAlive());
    if (active.size() < CONTENDERS) {
      active.add(process);
      compete(process);
    }
  }

  public void finish() {
    finishing = true;
  }

  /** Whether every contender has been served, and nothing is held. */
  public boolean isDone() {
    return active.stream().noneMatch(SimulatedProcess::isAlive) && world.read(this::heldCount) == 0;
  }

  final long upTo(int millis) {
    return random.nextInt(millis) * MILLI;
  }

  /** A client with a new id, which has only what locks need. */
  class LockingClient {
    final SimulatedProcess process;
    final HostClock clock;
    final MasterRouter router;
    final LockClient client;

    LockingClient(SimulatedProcess process) {
      this.process = process;
      clock = new HostClock(process);
      ClientEdges edges = new ClientEdges(clock, process, process, world.clientNetwork(process));
      router =
          new MasterRouter(
              world.masters().addresses(),
              new ClientId(random.nextLong(), random.nextLong()),
              edges,
              RetryPolicy.DEFAULT,
              ClientStack.TIMEOUT_NANOS);
      client = new LockClient(edges, router);
    }
  }
}
