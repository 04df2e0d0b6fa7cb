package io.leasefs.simulator.world;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** Creates the machines of a world with their clock drift, and ends their processes. */
final class Machines {
  private static final long WILD_DRIFT_PPM = 300_000;

  final EventLoop loop;
  final Swarm swarm;
  final SimulatedNetwork network;
  private final String prefix;
  private final Set<Host> hosts = new HashSet<>();
  private final Map<String, Runnable> cleanups = new HashMap<>();

  Machines(EventLoop loop, Swarm swarm, SimulatedNetwork network, String prefix) {
    this.loop = loop;
    this.swarm = swarm;
    this.network = network;
    this.prefix = prefix;
    loop.onDeath(this::died);
  }

  /** Makes a name distinct from those of another world on the same event loop. */
  String qualify(String name) {
    return prefix + name;
  }

  Host add(String name, Host.Role role) {
    Random random = loop.random();
    long maxDrift = swarm.clocksInBound() ? swarm.terms().driftPpm() * 98 / 100 : WILD_DRIFT_PPM;
    long drift =
        switch (random.nextInt(4)) {
          case 0 -> maxDrift;
          case 1 -> -maxDrift;
          default -> random.nextLong(2 * maxDrift + 1) - maxDrift;
        };
    if (swarm.clocksOpposed()) {
      drift = role == Host.Role.MASTER ? maxDrift : -maxDrift;
    }
    Host host = new Host(name, role, loop, random.nextInt(1_000_000) * 1_000_000L, drift);
    network.add(host);
    hosts.add(host);
    return host;
  }

  /** Sets what runs whenever a process of this host ends. */
  void onEnd(Host host, Runnable cleanup) {
    cleanups.put(host.name(), cleanup);
  }

  private void died(Host host) {
    if (hosts.contains(host)) {
      loop.note("DIED " + host + " in the middle of a disk operation");
      kill(host);
    }
  }

  /** Kills the host's process. Its kernel resets the connections. */
  void kill(Host host) {
    end(host, true);
  }

  /** Ends the host's process without resetting its connections. */
  void powerOff(Host host) {
    end(host, false);
    host.setPowered(false);
  }

  private void end(Host host, boolean answered) {
    host.thaw();
    SimulatedProcess ended = host.end();
    if (ended == null) {
      return;
    }
    loop.note("END " + host + (answered ? "" : " by a power cut"));
    cleanups.getOrDefault(host.name(), () -> {}).run();
    network.gone(ended, answered);
    loop.abandon(host);
  }
}
