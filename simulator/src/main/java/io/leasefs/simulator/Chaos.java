package io.leasefs.simulator;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.simulator.SimulatedWorld.ChunkNode;
import io.leasefs.simulator.Swarm.Fault;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Injects random faults until {@link #heal} is called, and reverts each after a random delay. */
final class Chaos {
  private static final long MILLI = 1_000_000;
  private static final long DAY_MILLIS = 86_400_000;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final @Nullable Random pauseRandom;
  private final Runnable killClient;
  private final List<Fault> kinds;
  private final Map<Fault, Integer> done = new TreeMap<>();
  private final List<String> struck = new ArrayList<>();
  private final int maxFaults;

  /** How many upcoming lease grants to delay. */
  private int grantsToHold;

  /** How many disks to fill at the moment their server is granted a lease. */
  private int disksToFill;

  /** How many upcoming master proposals trigger a fault. */
  private int proposalFaults;

  /** How many primaries to kill during an overwrite, in runs where writers seal early. */
  private int overwriteFaults = 2;

  private boolean healed;

  /**
   * @param maxFaults the maximum number of faults
   * @param pauseRandom a separate random source for pausing masters between two reads of their
   *     state, or null to disable those pauses
   * @param killClient kills a client and starts a replacement later
   */
  Chaos(
      EventLoop loop,
      SimulatedWorld world,
      Swarm swarm,
      int maxFaults,
      @Nullable Random pauseRandom,
      Runnable killClient) {
    this.maxFaults = maxFaults;
    this.pauseRandom = pauseRandom;
    this.loop = loop;
    this.world = world;
    this.swarm = swarm;
    this.killClient = killClient;
    this.kinds = List.copyOf(swarm.faults());
  }

  /** Returns the number of injected faults by kind. */
  Map<Fault, Integer> done() {
    return done;
  }

  /** Returns all injected faults, in order. */
  List<String> struck() {
    return struck;
  }

  void begin() {
    world.wires().setRates(swarm.loss(), swarm.doubling());
    world.wires().setLingers(swarm.lingers());
    world.setRestless(true);
    world
        .checks()
        .leases
        .onGrant(
            (leader, to, termNanos) -> {
              holdGrant(leader, to, termNanos);
              fillUnderGrant(leader, to);
            });
    world.checks().seals.onOverwrite(this::overwrites);
    world.onStray(this::strayed);
    world.onProposal(this::proposed);
    later(this::inject, swarm.everyNanos());
  }

  /** Reverts all faults and stops injecting new ones. */
  void heal() {
    healed = true;
    loop.note("HEAL");
    world.setRestless(false);
    world.wires().setRates(0, 0);
    world.wires().setLingers(false);
    world.wires().mendAll();
    world.hosts().forEach(Host::thaw);
    world.hosts().forEach(host -> host.setAim(null));
    loop.goOn();
    world.chunkNodes().forEach(ChunkNode::spare);
    world.chunkNodes().forEach(ChunkNode::acceptOldImage);
    world.chunkNodes().forEach(world::stopIfDiskFailed);
    world.startAll();
    // Undrain twice, because a drain request may still be in flight.
    world.chunkNodes().forEach(this::undrain);
    loop.post(1_000 * MILLI, "undrain", () -> world.chunkNodes().forEach(this::undrain));
  }

  private void later(Runnable task, long meanNanos) {
    loop.post((long) (loop.random().nextDouble() * 2 * meanNanos), "chaos", task);
  }

  /**
   * Draws a fault's duration: often less than one lease, sometimes more than two. One in six is
   * within about a heartbeat of the time after which the master expires a session.
   */
  private long faultDuration() {
    Random random = loop.random();
    if (random.nextInt(6) == 0) {
      long about = 2 * world.terms().heartbeatNanos() + 60 * MILLI;
      return world.terms().grantorValidityNanos() + (long) ((random.nextDouble() - 0.6) * about);
    }
    double share = random.nextBoolean() ? 2.5 : 0.7;
    return 20 * MILLI + (long) (random.nextDouble() * share * swarm.ttlNanos());
  }

  private void undo(Runnable task) {
    loop.post(
        faultDuration(),
        "undo",
        () -> {
          if (!healed) {
            task.run();
          }
        });
  }

  private void inject() {
    if (healed || struck.size() >= maxFaults) {
      return;
    }
    Fault kind = kinds.get(loop.random().nextInt(kinds.size()));
    done.merge(kind, 1, Integer::sum);
    struck.add(kind.name());
    inject(kind);
    later(this::inject, swarm.everyNanos());
  }

  /**
   * Picks a primary at least half of the time, because other servers' failures have less effect.
   */
  private ChunkNode anyChunkNode() {
    List<ServerId> primaries = world.checks().leases.primaries();
    if (!primaries.isEmpty() && loop.random().nextBoolean()) {
      return world.chunkNode(primaries.get(loop.random().nextInt(primaries.size())));
    }
    List<ChunkNode> nodes = world.chunkNodes();
    return nodes.get(loop.random().nextInt(nodes.size()));
  }

  private Host anyHost() {
    if (loop.random().nextBoolean()) {
      return anyChunkNode().host();
    }
    List<Host> hosts = new ArrayList<>(world.hosts());
    return hosts.get(loop.random().nextInt(hosts.size()));
  }

  private Host anyHostToFreeze() {
    return loop.random().nextInt(4) == 0 ? anyHost() : anyChunkNode().host();
  }

  /** Picks a master one time in three if there are several, and otherwise the given host. */
  private Host orMaster(Supplier<Host> other) {
    return world.hasSeveralMasters() && loop.random().nextInt(3) == 0
        ? world.anyMaster()
        : other.get();
  }

  private void inject(Fault kind) {
    switch (kind) {
      case KILL_CHUNKSERVER -> {
        ChunkNode node = anyChunkNode();
        world.kill(node.host());
        undo(() -> world.restart(node));
      }
      case POWER_CUT -> {
        // Only the first servers by name, to limit how many can ever lose power.
        ChunkNode node = world.chunkNodes().get(loop.random().nextInt(swarm.powerCuts()));
        cutPower(node);
        // Half of the time, cut a second server's power, usually before the first has recovered all
        // its replicas.
        if (swarm.cutsInTurn() && loop.random().nextBoolean()) {
          loop.post(faultDuration(), "chaos", () -> cutAnotherServer(node));
        }
      }
      case POWER_OUT ->
          world
              .chunkNodes()
              .forEach(
                  node -> {
                    world.cutPower(node);
                    undo(() -> world.restart(node));
                  });
      case DIE_AT_DISK -> {
        ChunkNode node = anyChunkNode();
        world.dieAtDisk(node, 60);
        undo(() -> world.restart(node));
      }
      case KILL_MASTER -> {
        Host host = world.anyMaster();
        world.kill(host);
        undo(
            () -> {
              if (host.life() == null) {
                world.startMaster(host);
              }
            });
      }
      case KILL_CLIENT -> killClient.run();
      case FREEZE -> {
        Host host = orMaster(this::anyHostToFreeze);
        loop.note("FREEZE " + host);
        host.freeze();
        undo(
            () -> {
              loop.note("THAW " + host);
              host.thaw();
            });
      }
      case CUT ->
          cut(orMaster(this::anyHost), orMaster(this::anyHost), loop.random().nextBoolean());
      case ISOLATE -> {
        Host host = orMaster(this::anyHost);
        world.hosts().forEach(other -> cut(host, other, true));
      }
      case RESET -> {
        Host one = orMaster(this::anyHost);
        Host other = orMaster(this::anyHost);
        loop.note("RESET " + one + " " + other);
        world.wires().reset(one, other);
      }
      case SLOW -> {
        Host from = orMaster(this::anyHost);
        Host to = orMaster(this::anyHost);
        loop.note("SLOW " + from + " to " + to);
        world.wires().slow(from, to, loop.random().nextInt(1_500) * MILLI);
        undo(() -> world.wires().slow(from, to, 0));
      }
      case STEP_DOWN -> {
        world.stepDown();
        undo(world::leadAgain);
      }
      case DISK_STALL -> {
        ChunkNode node = anyChunkNode();
        Life life = node.host().life();
        if (life != null) {
          loop.note("STALL of the disk of " + node.host());
          life.stallDisk(loop.random().nextInt(2_500) * MILLI);
        }
      }
      case DRAIN -> {
        ChunkNode node = anyChunkNode();
        loop.note("DRAIN " + node.host());
        world.drain(node, false);
        undo(() -> undrain(node));
      }
      case FSYNC_ERROR -> world.failForces(world.unlucky());
      case DISK_FULL -> {
        if (loop.random().nextBoolean()) {
          disksToFill++;
        } else {
          fill(anyChunkNode());
        }
      }
      case BIT_FLIP -> world.flipBit(swarm.losesAcknowledged() ? world.unlucky() : anyChunkNode());
      case LOST_WRITE -> world.loseWrites(world.unlucky());
      case JOURNAL_ROT -> world.rotJournal(world.unlucky());
      case SPLIT -> split();
      case GRANT_HELD -> grantsToHold++;
      case FRAME_LATE -> world.wires().breakBehindFrame();
      case AT_DECISION -> proposalFaults++;
      case WALL_STEP -> {
        Host host = orMaster(this::anyHost);
        long millis = loop.random().nextLong(2 * DAY_MILLIS + 1) - DAY_MILLIS;
        loop.note("WALL STEP of " + host + " by " + millis + " ms");
        host.setWallStep(millis);
      }
      case SUSPEND -> {
        Host host = orMaster(this::anyHostToFreeze);
        loop.note("SUSPEND " + host);
        host.suspend();
        undo(
            () -> {
              loop.note("RESUME " + host);
              host.thaw();
            });
      }
      case GC_PAUSE -> gcPauses(orMaster(this::anyHost), 3 + loop.random().nextInt(8));
      case PAUSE_INSIDE -> {
        StringBuilder aims = new StringBuilder();
        for (int i = loop.random().nextInt(6); i >= 0; i--) {
          Host host = orMaster(this::anyHost);
          PauseTarget aim = anyAim(host);
          loop.note("AIM at " + host + ", " + aim);
          aims.append(' ').append(host).append(" at ").append(aim);
          // It stays set until it triggers, is replaced, or the faults end.
          host.setAim(aim);
        }
        if (pauseRandom != null && pauseRandom.nextBoolean()) {
          aims.append(' ').append(aimAtState(pauseRandom));
        }
        struck.set(struck.size() - 1, kind + "[" + aims.substring(1) + "]");
      }
      case CLOG -> {
        Host from = orMaster(this::anyHost);
        Host to = orMaster(this::anyHost);
        boolean shuffled = loop.random().nextBoolean();
        loop.note("CLOG " + from + " to " + to);
        world.wires().clog(from, to);
        undo(
            () -> {
              loop.note("UNCLOG " + from + " to " + to + (shuffled ? " in any order" : ""));
              world.wires().unclog(from, to, shuffled);
            });
      }
      case WIPE -> {
        world.wipe(world.unlucky());
        undo(() -> world.restart(world.unlucky()));
      }
      case ROLL_BACK -> {
        world.rollBack(world.unlucky());
        undo(() -> world.restart(world.unlucky()));
      }
    }
  }

  /**
   * Delays a grant, usually early in a term. A new leader has yet to learn which leases each server
   * holds, and a server's report may have been sent before the grant arrived.
   */
  private void holdGrant(ServerId leader, ServerId to, long termNanos) {
    boolean early = termNanos < swarm.ttlNanos() / 5;
    if (healed || grantsToHold == 0 || (!early && loop.random().nextInt(8) > 0)) {
      return;
    }
    grantsToHold--;
    Host from = world.masterHost(leader);
    Host server = world.chunkNode(to).host();
    loop.note("GRANT HELD from " + from + " to " + server);
    world.wires().clog(from, server);
    undo(
        () -> {
          loop.note("GRANT LET GO from " + from + " to " + server);
          world.wires().unclog(from, server, false);
        });
  }

  /**
   * Kills the primary after its secondary has received an overwrite but before the commit. Called
   * in a task of the primary.
   */
  private void overwrites(ServerId primary) {
    if (healed || !swarm.writesOn() || overwriteFaults == 0 || loop.random().nextInt(8) > 0) {
      return;
    }
    overwriteFaults--;
    loop.post(
        swarm.wireNanos(),
        "chaos",
        () -> {
          if (!healed && struck.size() < maxFaults) {
            done.merge(Fault.KILL_CHUNKSERVER, 1, Integer::sum);
            struck.add(Fault.KILL_CHUNKSERVER.name());
            ChunkNode node = world.chunkNode(primary);
            world.kill(node.host());
            undo(() -> world.restart(node));
          }
        });
  }

  /**
   * Fills the disk, so the server releases its new lease at once. The release is delayed, so the
   * master repeats its grant.
   */
  private void fillUnderGrant(ServerId leader, ServerId to) {
    if (healed || disksToFill == 0) {
      return;
    }
    disksToFill--;
    ChunkNode node = world.chunkNode(to);
    Host master = world.masterHost(leader);
    fill(node);
    loop.note("CLOG " + node.host() + " to " + master);
    world.wires().clog(node.host(), master);
    undo(() -> world.wires().unclog(node.host(), master, false));
  }

  private void fill(ChunkNode node) {
    world.fillDisk(node);
    undo(() -> world.emptyDisk(node));
  }

  /** Called in a task of the master, so faults are scheduled for just after that task. */
  private void proposed(Host master, Operation operation) {
    Random random = loop.random();
    boolean ends = operation instanceof Operation.EndSessions;
    boolean mayStray = ends && world.proposalsStray();
    if (healed || (proposalFaults == 0 && !mayStray)) {
      return;
    }
    List<ChunkNode> nodes = new ArrayList<>();
    affectedServers(operation).forEach(server -> nodes.add(world.chunkNode(server)));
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
          if (!healed) {
            loop.note("AT " + operation + ": " + way + " to " + node.host());
            if (ends) {
              reconnect(node.host());
              if (mayStray && loop.random().nextBoolean()) {
                world.stepDown();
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
    if (healed || !(operation instanceof Operation.EndSessions)) {
      return;
    }
    for (ServerId server : affectedServers(operation)) {
      Host host = world.chunkNode(server).host();
      world.masterHosts().forEach(master -> cut(master, host, false));
    }
  }

  /** Reconnects a server to the masters while they are ending its session. */
  private void reconnect(Host host) {
    host.thaw();
    for (Host master : world.masterHosts()) {
      world.wires().mend(host, master);
      world.wires().mend(master, host);
    }
  }

  private void injectAt(ChunkNode node, Host master, int way) {
    switch (way) {
      case 0 -> {
        world.kill(node.host());
        // Restart immediately or after a delay.
        loop.post(
            loop.random().nextBoolean() ? MILLI : faultDuration(),
            "undo",
            () -> {
              if (!healed) {
                world.restart(node);
              }
            });
      }
      case 1 -> {
        node.host().freeze();
        undo(node.host()::thaw);
      }
      case 2 -> cut(master, node.host(), true);
      default -> {
        world.stepDown();
        undo(world::leadAgain);
      }
    }
  }

  /** Returns the chunkservers that an operation affects, which is none for client operations. */
  private Set<ServerId> affectedServers(Operation operation) {
    Set<ServerId> servers = new LinkedHashSet<>();
    switch (operation) {
      case Operation.EndSessions end -> {
        for (SessionId session : end.sessions()) {
          world
              .state()
              .read(view -> view.session(session))
              .flatMap(SessionEntry::server)
              .ifPresent(servers::add);
        }
      }
      case Operation.BeginChange begin -> addMembers(begin.chunk(), servers);
      case Operation.ExpireRevocation expire -> addMembers(expire.lease().chunk(), servers);
      case Operation.RecoverChange recover -> {
        servers.add(recover.seed().server());
        recover.targets().forEach(target -> servers.add(target.member().server()));
      }
      case Operation.Activate activate ->
          activate.members().forEach(one -> servers.add(one.member().server()));
      case Operation.SealChunk seal -> addMembers(seal.chunk(), servers);
      case Operation.AddChunk add -> add.placements().forEach(place -> servers.add(place.server()));
      case Operation.OrderReplica order -> servers.add(order.place().server());
      case Operation.JoinReplica join -> servers.add(join.server());
      case Operation.RemoveReplica remove -> servers.add(remove.server());
      default -> {}
    }
    return servers;
  }

  private void addMembers(ChunkHandle chunk, Set<ServerId> servers) {
    world
        .state()
        .read(view -> view.chunk(chunk))
        .ifPresent(
            entry -> entry.active().members().forEach(member -> servers.add(member.server())));
  }

  private void cutPower(ChunkNode node) {
    if (world.mayLosePower(node)) {
      world.cutPower(node);
      undo(() -> world.restart(node));
    }
  }

  private void cutAnotherServer(ChunkNode first) {
    List<ChunkNode> others = new ArrayList<>(world.chunkNodes());
    others.remove(first);
    if (!healed) {
      cutPower(others.get(loop.random().nextInt(others.size())));
    }
  }

  /**
   * Partitions one chunkserver, often a primary, and a random set of other servers from the rest.
   */
  private void split() {
    Set<Host> here = new LinkedHashSet<>(List.of(anyChunkNode().host()));
    Set<Host> there = new LinkedHashSet<>();
    for (Host host : world.hosts()) {
      if (host.role() != Host.Role.CLIENT && !here.contains(host)) {
        (loop.random().nextInt(4) == 0 ? here : there).add(host);
      }
    }
    loop.note("SPLIT " + here + " from " + there);
    both(here, there, world.wires()::cut);
    loop.post(
        // Longer than a lease, so that another server is granted it.
        swarm.ttlNanos() + faultDuration(),
        "undo",
        () -> {
          if (!healed) {
            loop.note("MEND " + here + " and " + there);
            both(here, there, world.wires()::mend);
          }
        });
  }

  private static void both(Set<Host> here, Set<Host> there, BiConsumer<Host, Host> way) {
    for (Host one : here) {
      for (Host other : there) {
        way.accept(one, other);
        way.accept(other, one);
      }
    }
  }

  /** Simulates repeated short garbage collection pauses. */
  private void gcPauses(Host host, int times) {
    if (healed || times == 0) {
      return;
    }
    if (!host.isFrozen()) {
      loop.note("GC PAUSE of " + host);
      host.freeze();
      loop.post(
          (50 + loop.random().nextInt(750)) * MILLI,
          "undo",
          () -> {
            if (!healed) {
              host.thaw();
            }
          });
    }
    loop.post(
        (100 + loop.random().nextInt(1_500)) * MILLI, "chaos", () -> gcPauses(host, times - 1));
  }

  /** Draws a random pause point for one of the host's next tasks. */
  private PauseTarget anyAim(Host host) {
    Random random = loop.random();
    List<String> tasks =
        switch (host.role()) {
          case MASTER -> List.of(SimulatedWorld.CONTROL);
          // Session tasks are rare but critical, so they get twice the weight.
          case CHUNKSERVER ->
              List.of(
                  SimulatedWorld.SESSION, SimulatedWorld.SESSION, SimulatedWorld.CORE, Life.DISK);
          case CLIENT -> List.of(Life.TIMER);
        };
    String task = random.nextInt(3) == 0 ? null : tasks.get(random.nextInt(tasks.size()));
    List<PausePoint> points =
        new ArrayList<>(List.of(PausePoint.CLOCK_READ, PausePoint.BEFORE_HAND_ON));
    if (Life.DISK.equals(task) || (task == null && host.role() == Host.Role.CHUNKSERVER)) {
      points.addAll(List.of(PausePoint.BEFORE_DISK, PausePoint.AFTER_DISK));
    }
    if (!Life.DISK.equals(task)) {
      points.addAll(List.of(PausePoint.BEFORE_SEND, PausePoint.AFTER_SEND));
    }
    PausePoint point = points.get(random.nextInt(points.size()));
    return new PauseTarget(point, task, random.nextInt(6), faultDuration());
  }

  /** Pauses a master between two reads of its replicated state. */
  private String aimAtState(Random pauseRandom) {
    List<Host> masters = world.masterHosts();
    Host leader = world.leaderHost();
    Host host =
        pauseRandom.nextBoolean() ? leader : masters.get(pauseRandom.nextInt(masters.size()));
    // A task that scans all chunks reads the state many times.
    int skipped = pauseRandom.nextInt(pauseRandom.nextBoolean() ? 4 : 60);
    long pause = MILLI + (long) (pauseRandom.nextDouble() * 0.3 * swarm.ttlNanos());
    PauseTarget aim =
        new PauseTarget(PausePoint.BEFORE_STATE, SimulatedWorld.CONTROL, skipped, pause);
    loop.note("AIM at " + host + ", " + aim);
    host.setAim(aim);
    return host + " at " + aim;
  }

  /** Retries until the server is no longer draining, because the master may fail meanwhile. */
  private void undrain(ChunkNode node) {
    if (world.isDraining(node)) {
      world.drain(node, true);
      loop.post(200 * MILLI, "undrain", () -> undrain(node));
    }
  }

  private void cut(Host one, Host other, boolean both) {
    if (one == other) {
      return;
    }
    loop.note("CUT " + one + (both ? " and " : " to ") + other);
    world.wires().cut(one, other);
    if (both) {
      world.wires().cut(other, one);
    }
    undo(
        () -> {
          loop.note("MEND " + one + " " + other);
          world.wires().mend(one, other);
          if (both) {
            world.wires().mend(other, one);
          }
        });
  }
}
