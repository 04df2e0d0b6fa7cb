package io.leasefs.simulator.world;

import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;

/**
 * Two clusters on one event loop, and the hosts that reach both. Each cluster has its own network,
 * masters, clocks and checks.
 */
public final class Sites {
  /** Begins the names in the second world. */
  public static final String SECOND_PREFIX = "dr-";

  private final SimulatedWorld first;
  private final SimulatedWorld second;
  private final List<Host> sharedHosts = new ArrayList<>();

  public Sites(SimulatedWorld first, SimulatedWorld second) {
    this.first = first;
    this.second = second;
  }

  public List<SimulatedWorld> both() {
    return List.of(first, second);
  }

  /** Adds a machine whose processes may be clients of both clusters. */
  public Host addSharedHost(String name) {
    sharedHosts.add(first.addClientHost(name));
    return sharedHosts.getLast();
  }

  /** Kills the process on a shared host, which resets its connections to both clusters. */
  public void kill(Host shared) {
    SimulatedProcess process = shared.process();
    first.kill(shared);
    if (process != null) {
      second.network().gone(process, /* answered= */ true);
    }
  }

  /** Drops all messages between a site and the shared hosts. Its own clients still reach it. */
  public void cutOff(SimulatedWorld site) {
    SimulatedNetwork.bothWays(sharedHosts, site.hosts(), site.network()::cut);
  }

  public void reconnect(SimulatedWorld site) {
    SimulatedNetwork.bothWays(sharedHosts, site.hosts(), site.network()::heal);
  }
}
