package io.leasefs.simulator.fault;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Random;

/**
 * Delays some full lease lists, and changes the leader's term while they are in flight. A single
 * master steps down and leads again.
 */
public final class LateLeaseLists {
  private static final long MILLI = 1_000_000;

  /** Limited because each delayed list causes a change of term. */
  private static final int MAX_LISTS_HELD = 8;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Random random;
  private int listsToHold = MAX_LISTS_HELD;

  public LateLeaseLists(EventLoop loop, SimulatedWorld world, Random random) {
    this.loop = loop;
    this.world = world;
    this.random = random;
  }

  /** Called before a list is sent on this stream. */
  public void sending(SimulatedNetwork.Line line) {
    if (!world.isInjectingFaults() || listsToHold == 0 || random.nextInt(3) > 0) {
      return;
    }
    listsToHold--;
    long nanos = (20 + random.nextInt(300)) * MILLI;
    loop.note("LIST HELD to " + line.far() + " for " + nanos / MILLI + " ms");
    line.holdDown(nanos);
    long first = (long) (random.nextDouble() * nanos);
    loop.post(first, "list held", world.masters()::stepDown);
    loop.post(first + (1 + random.nextInt(20)) * MILLI, "list held", world.masters()::leadAgain);
  }
}
