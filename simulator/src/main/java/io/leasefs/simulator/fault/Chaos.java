package io.leasefs.simulator.fault;

import io.leasefs.common.api.DiskChange;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.runtime.Swarm.Fault;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.DiskFaults;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Injects random faults until {@link #heal} is called, and reverts each after a random delay. */
public final class Chaos {
  private static final long MILLI = 1_000_000;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final @Nullable Random pauseRandom;
  private final Runnable killClient;
  private final List<Fault> kinds;
  private final FaultSchedule schedule;
  private final FaultTargets targets;
  private final ProcessFaults processes;
  private final NetworkFaults links;
  private final TimedFaults timed;

  /**
   * @param maxFaults the maximum number of faults
   * @param pauseRandom a separate random source for pausing masters between two reads of their
   *     state, or null to disable those pauses
   * @param killClient kills a client and starts a replacement later
   */
  public Chaos(
      SimulatedWorld world, int maxFaults, @Nullable Random pauseRandom, Runnable killClient) {
    this.pauseRandom = pauseRandom;
    this.loop = world.loop();
    this.world = world;
    this.swarm = world.swarm();
    this.killClient = killClient;
    this.kinds = new ArrayList<>(swarm.faults());
    this.schedule = new FaultSchedule(loop, swarm, maxFaults);
    this.targets = new FaultTargets(loop, world);
    this.processes = new ProcessFaults(world, schedule, targets);
    this.links = new NetworkFaults(world, schedule, targets);
    this.timed = new TimedFaults(world, schedule, processes, links);
  }

  /** Returns the number of injected faults by kind. */
  public Map<Fault, Integer> counts() {
    return schedule.counts();
  }

  /** Returns all injected faults, in order. */
  public List<String> injected() {
    return schedule.injected();
  }

  /** Adds a kind of fault to those that the seed has drawn. */
  public void enable(Fault kind) {
    kinds.add(kind);
  }

  public void begin() {
    world.network().setRates(swarm.loss(), swarm.doubling());
    world.network().setLingers(swarm.lingers());
    world.setInjectingFaults(true);
    timed.begin();
    scheduleNext();
  }

  /** Reverts all faults and stops injecting new ones. */
  public void heal() {
    schedule.heal();
    loop.note("HEAL");
    world.setInjectingFaults(false);
    world.network().setRates(0, 0);
    world.network().setLingers(false);
    world.network().healAll();
    world.hosts().forEach(Host::thaw);
    world.hosts().forEach(host -> host.setAim(null));
    loop.goOn();
    world.chunkServers().nodes().forEach(ChunkNode::spare);
    world.chunkServers().nodes().forEach(ChunkNode::acceptOldImage);
    world.chunkServers().nodes().forEach(world.disks()::stopIfFailed);
    world.startAll();
    // Undrain twice, because a drain request may still be in flight.
    world.chunkServers().nodes().forEach(this::undrain);
    loop.post(1_000 * MILLI, "undrain", () -> world.chunkServers().nodes().forEach(this::undrain));
  }

  private void scheduleNext() {
    loop.post(
        (long) (loop.random().nextDouble() * 2 * swarm.everyNanos()), "chaos", this::injectAny);
  }

  private void injectAny() {
    if (schedule.allowsMore()) {
      Fault kind = kinds.get(loop.random().nextInt(kinds.size()));
      schedule.count(kind);
      inject(kind);
      scheduleNext();
    }
  }

  private void inject(Fault kind) {
    DiskFaults disks = world.disks();
    ChunkNode unlucky = world.chunkServers().unlucky();
    switch (kind) {
      case KILL_CHUNKSERVER -> processes.kill(targets.anyChunkNode());
      case CLEAN_STOP -> processes.stop(targets.anyChunkNode());
      case RACK_OUTAGE -> processes.rackOutage(targets.anyChunkNode().rack());
      case KILL_MASTER -> processes.killMaster();
      case KILL_CLIENT -> killClient.run();
      case POWER_CUT -> processes.powerCut();
      case POWER_OUT -> processes.powerOutage();
      case DIE_AT_DISK -> processes.dieAtDisk(targets.anyChunkNode());
      case STEP_DOWN -> processes.stepDown();
      case FREEZE -> processes.freeze(targets.anyHostToFreeze());
      case SUSPEND -> processes.suspend(targets.anyHostToFreeze());
      case GC_PAUSE -> processes.gcPauses(targets.anyHost());
      case PAUSE_INSIDE -> processes.pauseInsideTasks(pauseRandom);
      case WALL_STEP -> processes.stepWallClock(targets.anyHost());
      case CUT -> links.cutAnyLink();
      case ISOLATE -> links.isolate(targets.anyHost());
      case SPLIT -> links.split();
      case RESET -> links.reset(targets.anyHost(), targets.anyHost());
      case SLOW -> links.slow(targets.anyHost(), targets.anyHost());
      case CLOG -> links.clog(targets.anyHost(), targets.anyHost());
      case ANSWERS_LOST -> links.loseAnswers();
      case FRAME_LATE -> world.network().breakBehindFrame();
      case GRANT_HELD -> timed.holdUpcomingGrant();
      case AT_DECISION -> timed.disturbUpcomingProposal();
      case DRAIN -> drain(targets.anyChunkNode());
      case DISK_STALL -> stallDisk(targets.anyChunkNode());
      case DISK_FULL -> fillAnyDisk();
      case FSYNC_ERROR -> disks.failForces(unlucky);
      case BIT_FLIP -> disks.flipBit(swarm.losesAcknowledged() ? unlucky : targets.anyChunkNode());
      case LOST_WRITE -> disks.loseWrites(unlucky);
      case JOURNAL_ROT -> disks.corruptJournal(unlucky);
      case WIPE -> replaceDisk(unlucky, disks::wipe);
      case ROLL_BACK -> replaceDisk(unlucky, disks::rollBack);
    }
  }

  private void stallDisk(ChunkNode node) {
    SimulatedProcess process = node.host().process();
    if (process != null && node == world.chunkServers().unlucky() && loop.random().nextBoolean()) {
      hangDisk(node, process);
    } else if (process != null) {
      loop.note("STALL of the disk of " + node.host());
      process.stallDisk(loop.random().nextInt(2_500) * MILLI);
    }
  }

  /** The disk does nothing more until the operator restarts its server. */
  private void hangDisk(ChunkNode node, SimulatedProcess process) {
    loop.note("HANG of the disk of " + node.host());
    process.hangDisk();
    schedule.undo(() -> {
      if (process.isAlive() && swarm.losesAcknowledged()) {
        world.disks().timeOut(node);
      }
      schedule.undo(() -> {
        if (process.isAlive()) {
          processes.kill(node);
        }
      });
    });
  }

  private void fillAnyDisk() {
    if (loop.random().nextBoolean()) {
      timed.fillAtNextGrant();
    } else {
      timed.fill(targets.anyChunkNode());
    }
  }

  private void replaceDisk(ChunkNode node, Consumer<ChunkNode> replacement) {
    replacement.accept(node);
    processes.restartLater(node);
  }

  private void drain(ChunkNode node) {
    // Draining a dead server gives up the writes that only it has. Liveness runs cover that.
    if (world.swarm().losesAcknowledged() && !node.isRunning()) {
      return;
    }
    loop.note("DRAIN " + node.host());
    world.masters().drain(node, false);
    schedule.undo(() -> undrain(node));
    // Both directories of the unlucky server would lose writes in a flush that fails for one.
    ChunkNode other = targets.anyChunkNode();
    if (other != world.chunkServers().unlucky()) {
      replaceDirectory(other);
    }
  }

  /** Adds a second directory and drains the first. Later, drains the second and removes it. */
  private void replaceDirectory(ChunkNode node) {
    DiskFaults disks = world.disks();
    var _ =
        disks
            .change(node, DiskChange.ADD, SecondDisk.PATH)
            .thenCompose(_ -> drainDirectory(node, ChunkNode.FIRST_DISK, SecondDisk.PATH));
    schedule.undo(() ->
        schedule.undo(() -> {
          var _ = drainDirectory(node, SecondDisk.PATH, ChunkNode.FIRST_DISK);
          schedule.undo(() -> {
            var _ = disks.change(node, DiskChange.REMOVE, SecondDisk.PATH);
          });
        }));
  }

  private CompletableFuture<Void> drainDirectory(ChunkNode node, String from, String to) {
    DiskFaults disks = world.disks();
    return disks
        .change(node, DiskChange.UNDRAIN, to)
        .thenCompose(_ -> disks.change(node, DiskChange.DRAIN, from));
  }

  /** Retries until the server is no longer draining, because the master may fail meanwhile. */
  private void undrain(ChunkNode node) {
    if (world.masters().isDraining(node)) {
      world.masters().drain(node, true);
      loop.post(200 * MILLI, "undrain", () -> undrain(node));
    }
  }
}
