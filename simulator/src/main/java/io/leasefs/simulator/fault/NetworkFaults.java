package io.leasefs.simulator.fault;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Cuts, slows and clogs the links between hosts. */
final class NetworkFaults {
  private static final long MILLI = 1_000_000;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final FaultSchedule schedule;
  private final FaultTargets targets;

  NetworkFaults(SimulatedWorld world, FaultSchedule schedule, FaultTargets targets) {
    this.loop = world.loop();
    this.world = world;
    this.swarm = world.swarm();
    this.schedule = schedule;
    this.targets = targets;
  }

  void cutAnyLink() {
    cut(targets.anyHost(), targets.anyHost(), loop.random().nextBoolean());
  }

  void isolate(Host host) {
    world.hosts().forEach(other -> cut(host, other, true));
  }

  void cut(Host one, Host other, boolean both) {
    if (one == other) {
      return;
    }
    loop.note("CUT " + one + (both ? " and " : " to ") + other);
    world.network().cut(one, other);
    if (both) {
      world.network().cut(other, one);
    }
    schedule.undo(() -> {
      loop.note("HEAL " + one + " " + other);
      world.network().heal(one, other);
      if (both) {
        world.network().heal(other, one);
      }
    });
  }

  void reset(Host one, Host other) {
    loop.note("RESET " + one + " " + other);
    world.network().reset(one, other);
  }

  void slow(Host from, Host to) {
    loop.note("SLOW " + from + " to " + to);
    world.network().slow(from, to, loop.random().nextInt(1_500) * MILLI);
    schedule.undo(() -> world.network().slow(from, to, 0));
  }

  void clog(Host from, Host to) {
    boolean shuffled = loop.random().nextBoolean();
    loop.note("CLOG " + from + " to " + to);
    world.network().clog(from, to);
    schedule.undo(() -> {
      loop.note("UNCLOG " + from + " to " + to + (shuffled ? " in any order" : ""));
      world.network().unclog(from, to, shuffled);
    });
  }

  /**
   * Partitions one chunkserver, often a primary, and a random set of other servers from the rest.
   */
  void split() {
    Set<Host> here = new LinkedHashSet<>(List.of(targets.anyChunkNode().host()));
    Set<Host> there = new LinkedHashSet<>();
    for (Host host : world.hosts()) {
      if (host.role() != Host.Role.CLIENT && !here.contains(host)) {
        (loop.random().nextInt(4) == 0 ? here : there).add(host);
      }
    }
    loop.note("SPLIT " + here + " from " + there);
    SimulatedNetwork.bothWays(here, there, world.network()::cut);
    // Longer than a lease, so that another server is granted it.
    schedule.undoAfter(
        swarm.ttlNanos() + schedule.duration(),
        () -> {
          loop.note("HEAL " + here + " and " + there);
          SimulatedNetwork.bothWays(here, there, world.network()::heal);
        });
  }

  /**
   * Drops what the chunkservers send to one client. Half of the time, that client also cannot reach
   * the masters until its session has expired. It reaches them again before the chunkservers.
   */
  void loseAnswers() {
    List<Host> clients = withRole(Host.Role.CLIENT);
    List<Host> client = List.of(clients.get(loop.random().nextInt(clients.size())));
    long nanos = 0;
    if (loop.random().nextBoolean()) {
      nanos = swarm.clientTtlNanos() + schedule.duration();
      cutFor(nanos, client, withRole(Host.Role.MASTER));
    }
    nanos += swarm.ttlNanos() + schedule.duration();
    cutFor(nanos, withRole(Host.Role.CHUNKSERVER), client);
  }

  private List<Host> withRole(Host.Role role) {
    return world.hosts().stream().filter(host -> host.role() == role).toList();
  }

  private void cutFor(long nanos, List<Host> senders, List<Host> receivers) {
    loop.note("CUT " + senders + " to " + receivers);
    senders.forEach(from -> receivers.forEach(to -> world.network().cut(from, to)));
    schedule.undoAfter(
        nanos,
        () -> {
          loop.note("HEAL " + senders + " " + receivers);
          senders.forEach(from -> receivers.forEach(to -> world.network().heal(from, to)));
        });
  }
}
