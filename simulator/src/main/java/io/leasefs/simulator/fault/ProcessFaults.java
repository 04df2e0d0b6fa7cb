package io.leasefs.simulator.fault;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.PausePoint;
import io.leasefs.simulator.runtime.PauseTarget;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Kills, powers off and pauses processes, and steps their wall clocks. */
final class ProcessFaults {
  private static final long MILLI = 1_000_000;
  private static final long DAY_MILLIS = 86_400_000;

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Swarm swarm;
  private final FaultSchedule schedule;
  private final FaultTargets targets;

  ProcessFaults(SimulatedWorld world, FaultSchedule schedule, FaultTargets targets) {
    this.loop = world.loop();
    this.world = world;
    this.swarm = world.swarm();
    this.schedule = schedule;
    this.targets = targets;
  }

  void kill(ChunkNode node) {
    world.kill(node.host());
    restartLater(node);
  }

  void stop(ChunkNode node) {
    world
        .chunkServers()
        .stop(
            node,
            () -> {
              if (schedule.isHealed()) {
                world.chunkServers().restart(node);
              } else {
                restartLater(node);
              }
            });
  }

  void rackOutage(String rack) {
    loop.note("OUTAGE of rack " + rack);
    long nanos = schedule.duration() + loop.random().nextInt(4) * swarm.ttlNanos();
    boolean frozen = loop.random().nextInt(3) == 0;
    for (ChunkNode node : world.chunkServers().onRack(rack)) {
      if (frozen) {
        node.host().freeze();
        schedule.undoAfter(nanos, node.host()::thaw);
      } else {
        world.kill(node.host());
        schedule.undoAfter(nanos, () -> world.chunkServers().restart(node));
      }
    }
  }

  void restartLater(ChunkNode node) {
    schedule.undo(() -> world.chunkServers().restart(node));
  }

  void killMaster() {
    Host host = world.masters().any();
    world.kill(host);
    schedule.undo(() -> {
      if (host.process() == null) {
        world.masters().start(host);
      }
    });
  }

  void stepDown() {
    world.masters().stepDown();
    schedule.undo(world.masters()::leadAgain);
  }

  void dieAtDisk(ChunkNode node) {
    world.disks().dieAtDisk(node, 60);
    restartLater(node);
  }

  /** Picks among the first servers by name, to limit how many can ever lose power. */
  void powerCut() {
    ChunkNode node = world.chunkServers().nodes().get(loop.random().nextInt(swarm.powerCuts()));
    cutPower(node);
    // Half of the time, cut a second server's power, usually before the first has recovered all
    // its replicas.
    if (swarm.cutsInTurn() && loop.random().nextBoolean()) {
      loop.post(schedule.duration(), "chaos", () -> cutAnotherServer(node));
    }
  }

  void powerOutage() {
    for (ChunkNode node : world.chunkServers().nodes()) {
      world.power().cut(node);
      restartLater(node);
    }
  }

  private void cutPower(ChunkNode node) {
    if (world.power().mayCut(node)) {
      world.power().cut(node);
      restartLater(node);
    }
  }

  private void cutAnotherServer(ChunkNode first) {
    List<ChunkNode> others = new ArrayList<>(world.chunkServers().nodes());
    others.remove(first);
    if (!schedule.isHealed()) {
      cutPower(others.get(loop.random().nextInt(others.size())));
    }
  }

  void freeze(Host host) {
    loop.note("FREEZE " + host);
    host.freeze();
    thawLater(host, "THAW ");
  }

  void suspend(Host host) {
    loop.note("SUSPEND " + host);
    host.suspend();
    thawLater(host, "RESUME ");
  }

  private void thawLater(Host host, String note) {
    schedule.undo(() -> {
      loop.note(note + host);
      host.thaw();
    });
  }

  void stepWallClock(Host host) {
    long millis = loop.random().nextLong(2 * DAY_MILLIS + 1) - DAY_MILLIS;
    loop.note("WALL STEP of " + host + " by " + millis + " ms");
    host.setWallStep(millis);
    loop.evaluated("I20"); // by all other checks from here on
  }

  /** Simulates repeated short garbage collection pauses. */
  void gcPauses(Host host) {
    gcPauses(host, 3 + loop.random().nextInt(8));
  }

  private void gcPauses(Host host, int times) {
    if (schedule.isHealed() || times == 0) {
      return;
    }
    if (!host.isFrozen()) {
      loop.note("GC PAUSE of " + host);
      host.freeze();
      schedule.undoAfter((50 + loop.random().nextInt(750)) * MILLI, host::thaw);
    }
    loop.post(
        (100 + loop.random().nextInt(1_500)) * MILLI, "chaos", () -> gcPauses(host, times - 1));
  }

  /**
   * Sets pause points in the tasks of several hosts.
   *
   * @param pauseRandom as for {@link Chaos}
   */
  void pauseInsideTasks(@Nullable Random pauseRandom) {
    List<String> aims = new ArrayList<>();
    for (int i = loop.random().nextInt(6); i >= 0; i--) {
      Host host = targets.anyHost();
      aims.add(aim(host, anyAim(host)));
    }
    if (pauseRandom != null && pauseRandom.nextBoolean()) {
      aims.add(aimAtState(pauseRandom));
    }
    schedule.describeNewest(String.join(" ", aims));
  }

  /** The target stays set until it triggers, is replaced, or the faults end. */
  private String aim(Host host, PauseTarget aim) {
    loop.note("AIM at " + host + ", " + aim);
    host.setAim(aim);
    return host + " at " + aim;
  }

  /** Draws a random pause point for one of the host's next tasks. */
  private PauseTarget anyAim(Host host) {
    Random random = loop.random();
    List<String> tasks =
        switch (host.role()) {
          case MASTER -> List.of(SimulatedProcess.CONTROL);
          // Session tasks are rare but critical, so they get twice the weight.
          case CHUNKSERVER ->
              List.of(
                  SimulatedProcess.SESSION,
                  SimulatedProcess.SESSION,
                  SimulatedProcess.CORE,
                  SimulatedProcess.DISK);
          case CLIENT -> List.of(SimulatedProcess.TIMER);
        };
    String task = random.nextInt(3) == 0 ? null : tasks.get(random.nextInt(tasks.size()));
    List<PausePoint> points =
        new ArrayList<>(List.of(PausePoint.CLOCK_READ, PausePoint.BEFORE_HAND_ON));
    if (SimulatedProcess.DISK.equals(task)
        || (task == null && host.role() == Host.Role.CHUNKSERVER)) {
      points.addAll(List.of(PausePoint.BEFORE_DISK, PausePoint.AFTER_DISK));
    }
    if (!SimulatedProcess.DISK.equals(task)) {
      points.addAll(List.of(PausePoint.BEFORE_SEND, PausePoint.AFTER_SEND));
    }
    PausePoint point = points.get(random.nextInt(points.size()));
    return new PauseTarget(point, task, random.nextInt(6), schedule.duration());
  }

  /** Pauses a master between two reads of its replicated state. */
  private String aimAtState(Random pauseRandom) {
    List<Host> masters = world.masters().hosts();
    Host leader = world.masters().leader();
    Host host =
        pauseRandom.nextBoolean() ? leader : masters.get(pauseRandom.nextInt(masters.size()));
    // A task that scans all chunks reads the state many times.
    int skipped = pauseRandom.nextInt(pauseRandom.nextBoolean() ? 4 : 60);
    long pause = MILLI + (long) (pauseRandom.nextDouble() * 0.3 * swarm.ttlNanos());
    return aim(
        host, new PauseTarget(PausePoint.BEFORE_STATE, SimulatedProcess.CONTROL, skipped, pause));
  }
}
