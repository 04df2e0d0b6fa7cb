package io.leasefs.simulator.fault;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.runtime.Swarm.Fault;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Injects faults at the moment of a grant, a proposal or an overwrite. */
final class TimedFaults {
  private static final long MILLI = 1_000_000;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final FaultSchedule schedule;
  private final ProcessFaults processes;
  private final NetworkFaults links;

  /** How many upcoming lease grants to delay. */
  private int grantsToHold;

  /** How many disks to fill at the moment their server is granted a lease. */
  private int disksToFill;

  /** How many upcoming master proposals trigger a fault. */
  private int proposalFaults;

  /** How many primaries to kill during an overwrite, in runs where writers seal early. */
  private int overwriteFaults = 2;

  TimedFaults(
      SimulatedWorld world, FaultSchedule schedule, ProcessFaults processes, NetworkFaults links) {
    this.loop = world.loop();
    this.world = world;
    this.swarm = world.swarm();
    this.schedule = schedule;
    this.processes = processes;
    this.links = links;
  }

  /** Starts watching the cluster. */
  void begin() {
    world
        .checks()
        .leases
        .onGrant((leader, to, termNanos) -> {
          holdGrant(leader, to, termNanos);
          fillUnderGrant(leader, to);
        });
    world.checks().seals.onOverwrite(this::overwrites);
    world.masters().onStray(this::strayed);
    world.masters().onProposal(this::proposed);
  }

  void holdUpcomingGrant() {
    grantsToHold++;
  }

  void fillAtNextGrant() {
    disksToFill++;
  }

  void disturbUpcomingProposal() {
    proposalFaults++;
  }

  /**
   * Delays a grant, usually early in a term. A new leader has yet to learn which leases each server
   * holds, and a server's report may have been sent before the grant arrived.
   */
  private void holdGrant(ServerId leader, ServerId to, long termNanos) {
    boolean early = termNanos < swarm.ttlNanos() / 5;
    if (schedule.isHealed() || grantsToHold == 0 || (!early && loop.random().nextInt(8) > 0)) {
      return;
    }
    grantsToHold--;
    Host from = world.masters().host(leader);
    Host server = world.chunkServers().node(to).host();
    loop.note("GRANT HELD from " + from + " to " + server);
    world.network().clog(from, server);
    schedule.undo(() -> {
      loop.note("GRANT LET GO from " + from + " to " + server);
      world.network().unclog(from, server, false);
    });
  }

  /**
   * Kills the primary after its secondary has received an overwrite but before the commit. Called
   * in a task of the primary.
   */
  private void overwrites(ServerId primary) {
    if (schedule.isHealed()
        || !swarm.writesOn()
        || overwriteFaults == 0
        || loop.random().nextInt(8) > 0) {
      return;
    }
    overwriteFaults--;
    loop.post(
        swarm.wireNanos(),
        "chaos",
        () -> {
          if (schedule.allowsMore()) {
            schedule.count(Fault.KILL_CHUNKSERVER);
            processes.kill(world.chunkServers().node(primary));
          }
        });
  }

  /**
   * Fills the disk, so the server releases its new lease at once. The release is delayed, so the
   * master repeats its grant.
   */
  private void fillUnderGrant(ServerId leader, ServerId to) {
    if (schedule.isHealed() || disksToFill == 0) {
      return;
    }
    disksToFill--;
    ChunkNode node = world.chunkServers().node(to);
    Host master = world.masters().host(leader);
    fill(node);
    loop.note("CLOG " + node.host() + " to " + master);
    world.network().clog(node.host(), master);
    schedule.undo(() -> world.network().unclog(node.host(), master, false));
  }

  void fill(ChunkNode node) {
    world.disks().fill(node);
    schedule.undo(() -> world.disks().restoreCapacity(node));
  }

  /** Called in a task of the master, so faults are scheduled for just after that task. */
  private void proposed(Host master, Operation operation) {
    Random random = loop.random();
    boolean ends = operation instanceof Operation.EndSessions;
    boolean mayStray = ends && world.masters().proposalsStray();
    if (schedule.isHealed() || (proposalFaults == 0 && !mayStray)) {
      return;
    }
    List<ChunkNode> nodes = new ArrayList<>();
    affectedServers(operation).forEach(server -> nodes.add(world.chunkServers().node(server)));
    if (nodes.isEmpty() || (!ends && random.nextInt(4) > 0)) {
      return;
    }
    proposalFaults = Math.max(0, proposalFaults - 1);
    ChunkNode node = nodes.get(random.nextInt(nodes.size()));
    int way = random.nextInt(4);
    loop.post(
        random.nextInt(3) * MILLI / 2,
        "chaos",
        () -> {
          if (!schedule.isHealed()) {
            loop.note("AT " + operation + ": " + way + " to " + node.host());
            if (ends) {
              reconnect(node.host());
              if (mayStray && loop.random().nextBoolean()) {
                world.masters().stepDown();
              }
            } else {
              injectAt(node, master, way);
            }
          }
        });
  }

  /**
   * Cuts the affected servers off from the masters just before a proposal from an earlier term is
   * applied, so that they do not learn of it. Called in a task of the master.
   */
  private void strayed(Operation operation) {
    if (schedule.isHealed() || !(operation instanceof Operation.EndSessions)) {
      return;
    }
    for (ServerId server : affectedServers(operation)) {
      Host host = world.chunkServers().node(server).host();
      world.masters().hosts().forEach(master -> links.cut(master, host, false));
    }
  }

  /** Reconnects a server to the masters while they are ending its session. */
  private void reconnect(Host host) {
    host.thaw();
    SimulatedNetwork.bothWays(List.of(host), world.masters().hosts(), world.network()::heal);
  }

  private void injectAt(ChunkNode node, Host master, int way) {
    switch (way) {
      case 0 -> {
        world.kill(node.host());
        // Restart immediately or after a delay.
        schedule.undoAfter(
            loop.random().nextBoolean() ? MILLI : schedule.duration(),
            () -> world.chunkServers().restart(node));
      }
      case 1 -> {
        node.host().freeze();
        schedule.undo(node.host()::thaw);
      }
      case 2 -> links.cut(master, node.host(), true);
      default -> processes.stepDown();
    }
  }

  /** Returns the chunkservers that an operation affects, which is none for client operations. */
  private Set<ServerId> affectedServers(Operation operation) {
    Set<ServerId> servers = new LinkedHashSet<>();
    switch (operation) {
      case Operation.EndSessions end -> {
        for (SessionId session : end.sessions()) {
          world
              .read(view -> view.session(session))
              .flatMap(SessionEntry::server)
              .ifPresent(servers::add);
        }
      }
      case Operation.BeginReconfiguration begin -> addMembers(begin.chunk(), servers);
      case Operation.ExpireRevocation expire -> addMembers(expire.lease().chunk(), servers);
      case Operation.RecoverReconfiguration recover -> {
        servers.add(recover.seed().server());
        recover.targets().forEach(target -> servers.add(target.member().server()));
      }
      case Operation.Activate activate ->
          activate.members().forEach(one -> servers.add(one.member().server()));
      case Operation.SealChunk seal -> addMembers(seal.chunk(), servers);
      case Operation.AddChunk add -> add.placements().forEach(place -> servers.add(place.server()));
      case Operation.AllocateSpare spare ->
          spare.placements().forEach(place -> servers.add(place.server()));
      case Operation.AttachSpare attach -> addMembers(attach.spare(), servers);
      case Operation.OrderReplica order -> servers.add(order.place().server());
      case Operation.JoinReplica join -> servers.add(join.server());
      case Operation.ReadmitReplica readmit -> servers.add(readmit.replica().member().server());
      case Operation.RemoveReplica remove -> servers.add(remove.server());
      default -> {}
    }
    return servers;
  }

  private void addMembers(ChunkHandle chunk, Set<ServerId> servers) {
    world
        .read(view -> view.chunk(chunk))
        .ifPresent(
            entry -> entry.active().members().forEach(member -> servers.add(member.server())));
  }
}
