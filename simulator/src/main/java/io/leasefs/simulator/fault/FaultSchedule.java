package io.leasefs.simulator.fault;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.runtime.Swarm.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Counts the injected faults, and reverts each after a random time unless all are healed first. */
final class FaultSchedule {
  private static final long MILLI = 1_000_000;

  private final EventLoop loop;
  private final Swarm swarm;
  private final int maxFaults;
  private final Map<Fault, Integer> counts = new TreeMap<>();
  private final List<String> injected = new ArrayList<>();
  private boolean healed;

  FaultSchedule(EventLoop loop, Swarm swarm, int maxFaults) {
    this.loop = loop;
    this.swarm = swarm;
    this.maxFaults = maxFaults;
  }

  /** Whether another fault may be injected. */
  boolean allowsMore() {
    return !healed && injected.size() < maxFaults;
  }

  void count(Fault kind) {
    counts.merge(kind, 1, Integer::sum);
    injected.add(kind.name());
  }

  /** Adds details to the name of the newest fault. */
  void describeNewest(String details) {
    injected.add(injected.removeLast() + "[" + details + "]");
  }

  /** Returns the number of injected faults by kind. */
  Map<Fault, Integer> counts() {
    return counts;
  }

  /** Returns all injected faults, in order. */
  List<String> injected() {
    return injected;
  }

  void heal() {
    healed = true;
  }

  boolean isHealed() {
    return healed;
  }

  /**
   * Draws a fault's duration: often less than one lease, sometimes more than two. One in six is
   * within about a heartbeat of the time after which the master expires a session.
   */
  long duration() {
    Random random = loop.random();
    if (random.nextInt(6) == 0) {
      long about = 2 * swarm.terms().heartbeatNanos() + 60 * MILLI;
      return swarm.terms().grantorValidityNanos() + (long) ((random.nextDouble() - 0.6) * about);
    }
    double share = random.nextBoolean() ? 2.5 : 0.7;
    return 20 * MILLI + (long) (random.nextDouble() * share * swarm.ttlNanos());
  }

  /** Reverts a fault after a random duration. */
  void undo(Runnable task) {
    undoAfter(duration(), task);
  }

  void undoAfter(long nanos, Runnable task) {
    loop.post(
        nanos,
        "undo",
        () -> {
          if (!healed) {
            task.run();
          }
        });
  }
}
