package io.leasefs.simulator.world;

import io.leasefs.client.edge.MonitoredNetwork;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ClusterView;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of simulated machines that run the production classes: masters, chunkservers with their
 * disks, and client hosts.
 */
public final class SimulatedWorld {
  private final EventLoop loop;
  private final Swarm swarm;
  private final SimulatedNetwork network;
  private final Checks checks;
  private final LeaseTerms terms;
  private final Machines machines;
  private final SimulatedMasters masters;
  private final SimulatedChunkServers chunkServers;
  private final PowerFailures power;
  private final DiskFaults disks;
  private final Map<String, Host> clientHosts = new TreeMap<>();
  private int refusesReadOneIn;

  /** Replays reads after a delay; null if disabled. */
  private @Nullable LateReads lateReads;

  private boolean injectingFaults;

  public SimulatedWorld(EventLoop loop, Swarm swarm, int masterCount) {
    this(loop, swarm, masterCount, "");
  }

  /**
   * Machines draw their clocks as they are added, so their order is part of what a seed means.
   *
   * @param prefix begins the cluster id and each host name, and must differ between the worlds of
   *     one event loop
   */
  public SimulatedWorld(EventLoop loop, Swarm swarm, int masterCount, String prefix) {
    this.loop = loop;
    this.swarm = swarm;
    this.network = new SimulatedNetwork(loop, swarm.wireNanos());
    this.terms = swarm.terms();
    this.checks = new Checks(loop, terms, Math.min(2, swarm.replication()), swarm.clocksInBound());
    this.machines = new Machines(loop, swarm, network, prefix);
    EventRecorder events = new EventRecorder(loop, checks);
    this.masters = new SimulatedMasters(checks, machines, events);
    checks.cluster.newestLogIs(masters::state);
    masters.add();
    this.chunkServers = new SimulatedChunkServers(checks, machines, events, masters);
    for (int i = 1; i <= swarm.clients(); i++) {
      Host host = addClientHost("c" + i);
      clientHosts.put(host.name(), host);
    }
    for (int i = 2; i <= masterCount; i++) {
      masters.add();
    }
    masters.formGroup();
    this.power = new PowerFailures(swarm, checks, machines, masters, chunkServers);
    this.disks = new DiskFaults(loop, swarm, checks, machines, masters, power);
    loop.onStep(this::stepped);
  }

  /** Checks whatever the task that has just run may have changed. */
  private void stepped(Host host, String what) {
    checks.leases.leasesMayHaveEnded();
    chunkServers.stepped(host, what);
  }

  /** Checks the invariants that must always hold. */
  public void check() {
    checks.all();
    try {
      String difference = masters.difference();
      if (difference != null) {
        loop.violated("STATE", difference);
      }
    } catch (IllegalStateException e) {
      loop.violated("STATE", String.valueOf(e.getMessage()));
    }
  }

  public EventLoop loop() {
    return loop;
  }

  public SimulatedMasters masters() {
    return masters;
  }

  public SimulatedChunkServers chunkServers() {
    return chunkServers;
  }

  public DiskFaults disks() {
    return disks;
  }

  public PowerFailures power() {
    return power;
  }

  public SimulatedNetwork network() {
    return network;
  }

  public Checks checks() {
    return checks;
  }

  public LeaseTerms terms() {
    return terms;
  }

  public Swarm swarm() {
    return swarm;
  }

  /** Adds a machine that is not among {@link #hosts}, so that the usual faults spare it. */
  public Host addClientHost(String name) {
    return machines.add(machines.qualify(name), Host.Role.CLIENT);
  }

  public List<Host> clientHosts() {
    return List.copyOf(clientHosts.values());
  }

  /** Clients claim, in turn, no place, a chunkserver's host, and a chunkserver's rack. */
  public Locality locality(Host client) {
    int position = Math.max(0, clientHosts().indexOf(client));
    List<ChunkNode> nodes = chunkServers().nodes();
    ChunkNode near = nodes.get(position % nodes.size());
    return switch (position % 3) {
      case 1 -> new Locality(List.of(near.host.name()), "");
      case 2 -> new Locality(List.of(client.name()), near.rack);
      default -> Locality.UNKNOWN;
    };
  }

  public List<Host> hosts() {
    List<Host> all = new ArrayList<>(masters.hosts());
    chunkServers.nodes().forEach(node -> all.add(node.host));
    all.addAll(clientHosts.values());
    return all;
  }

  /** Returns the most advanced replicated state of any master. */
  public ReplicatedState state() {
    return masters.state();
  }

  /** Reads that state. */
  public <R> R read(Function<? super StateView, ? extends R> reader) {
    return state().read(reader);
  }

  /** All chunks in the log. */
  public List<ChunkEntry> chunks() {
    return read(ClusterView::chunksIn);
  }

  public Optional<Stripe> stripeOf(ChunkEntry chunk) {
    return read(view -> view.stripes().of(chunk.handle()));
  }

  /** Returns the number of chunkservers with a session. */
  public int liveServers() {
    return (int)
        read(StateView::servers).stream().filter(server -> server.session().isPresent()).count();
  }

  /** Starts every master and chunkserver that is not running. */
  public void startAll() {
    masters.startAll();
    chunkServers.nodes().forEach(chunkServers::restart);
  }

  /** Kills the host's process. Its kernel resets the connections. */
  public void kill(Host host) {
    machines.kill(host);
  }

  /** Marks the period of faults, during which even healthy leaders are replaced at random. */
  public void setInjectingFaults(boolean on) {
    injectingFaults = on;
    masters.setRestless(on);
  }

  public boolean isInjectingFaults() {
    return injectingFaults;
  }

  /** Fails one in this many client reads, so that the next replica is tried; 0 for none. */
  public void setRefusesReads(int oneIn) {
    refusesReadOneIn = oneIn;
  }

  /** Replays some client reads after a delay. */
  public void repeatReads(Random random) {
    lateReads = new LateReads(loop, this, random, swarm.ttlNanos());
  }

  /** The network as a client's process sees it. */
  public Network clientNetwork(SimulatedProcess client) {
    Map<ServerAddress, MasterStub> far =
        new TreeMap<>(java.util.Comparator.comparing(a -> a.host()));
    Network direct =
        new Network() {
          private MasterStub reach(ServerAddress address) {
            return far.computeIfAbsent(address, a -> new MasterStub(network, client, a, checks));
          }

          @Override
          public MasterApi master(ServerAddress address) {
            return reach(address).clients();
          }

          @Override
          public AdminApi admin(ServerAddress address) {
            return reach(address).operators();
          }

          @Override
          public ChunkApi chunkServer(ServerAddress address) {
            return new ChunkServerStub(
                network,
                client,
                address,
                checks,
                () -> refusesReadOneIn > 0 && loop.random().nextInt(refusesReadOneIn) == 0,
                request -> {
                  if (lateReads != null) {
                    lateReads.sent(request);
                  }
                });
          }

          @Override
          public void close() {}
        };
    return new MonitoredNetwork(direct, client);
  }
}
