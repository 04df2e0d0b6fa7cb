package io.leasefs.simulator;

import io.leasefs.simulator.fault.Chaos;
import io.leasefs.simulator.mirror.MirrorScenario;
import io.leasefs.simulator.rules.FollowerRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.EvictionWorkload;
import io.leasefs.simulator.workload.FollowerWorkload;
import io.leasefs.simulator.workload.RestoreWorkload;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One simulation run. A cluster starts and clients write under faults. After the faults are
 * reverted, the cluster must converge in bounded time, with every acknowledged record at its
 * reported offset and all replicas of each chunk equal.
 *
 * <p>Each task runs as one atomic event in which no time passes, unless a fault pauses it at a
 * {@code PausePoint} (see {@code TaskThread}). Tasks that share its thread in production wait for a
 * paused task, and all others continue.
 */
public final class Simulation {
  private static final long SECOND = 1_000_000_000;

  private final Scenario scenario;
  private final EventLoop loop;
  private final SimulatedWorld world;
  private final CheckedLoop checked;
  private final Recovery recovery;
  private final @Nullable RestoreWorkload restore;

  private Simulation(Scenario scenario) {
    this.scenario = scenario;
    this.loop = scenario.loop;
    this.world = scenario.world;
    this.checked = new CheckedLoop(scenario);
    this.recovery = new Recovery(scenario, checked);
    this.restore =
        scenario.runs(Workload.RESTORE)
            ? new RestoreWorkload(
                world,
                scenario.records,
                scenario.ledgers.values(),
                scenario.snapshots,
                scenario.streamOf(Scenario.RESTORE),
                recovery)
            : null;
    loop.note(scenario.swarm + " " + scenario.workloads);
  }

  /** Runs one seed, and passes one line per event to the trace. */
  public static Outcome run(long seed, Consumer<String> trace) {
    return run(seed, trace, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Runs one seed. */
  public static Outcome run(long seed) {
    return run(seed, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Runs a prefix of one seed, with at most the given numbers of faults and events. At the event
   * limit, checks the invariants that must always hold.
   *
   * @param trace receives one line per event
   */
  public static Outcome run(
      long seed, @Nullable Consumer<String> trace, int maxFaults, long maxEvents) {
    return runWith(seed, Workload.draw(seed), trace, maxFaults, maxEvents);
  }

  /**
   * Runs one seed without some of the workloads that it draws. That is the run which the seed had
   * before those workloads existed.
   *
   * @param omitted names of {@link Workload}s
   */
  public static Outcome runWithout(long seed, Set<String> omitted) {
    Set<Workload> workloads = Workload.draw(seed);
    omitted.forEach(name -> workloads.remove(Workload.valueOf(name)));
    return runWith(seed, workloads, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  private static Outcome runWith(
      long seed,
      Set<Workload> workloads,
      @Nullable Consumer<String> trace,
      int maxFaults,
      long maxEvents) {
    if (workloads.contains(Workload.OVERLOAD)) {
      return new OverloadRun(seed, trace, maxEvents).run();
    }
    if (workloads.contains(Workload.BLACKOUT)) {
      return new BlackoutRun(seed, trace, maxEvents).run();
    }
    if (workloads.contains(Workload.SHORTAGE)) {
      return new ShortageRun(seed, trace, maxEvents).run();
    }
    EventLoop loop = new EventLoop(seed, trace);
    loop.cutAfter(maxEvents);
    try {
      return new Simulation(new Scenario(seed, loop, workloads)).run(maxFaults);
    } finally {
      loop.close();
    }
  }

  private Outcome run(int maxFaults) {
    Chaos chaos =
        new Chaos(
            world,
            maxFaults,
            scenario.spares == null ? null : scenario.deleting,
            scenario::killClient);
    if (scenario.runs(Workload.RACKS)) {
      chaos.enable(Swarm.Fault.RACK_OUTAGE);
      chaos.enable(Swarm.Fault.CLEAN_STOP);
    }
    if (scenario.runs(Workload.LOST_ANSWERS)) {
      chaos.enable(Swarm.Fault.ANSWERS_LOST);
    }
    world.startAll();
    boolean ready =
        checked.pass(10 * SECOND, () -> world.liveServers() == scenario.swarm.chunkServers());
    if (!ready && !loop.isOver()) {
      loop.violated("I19", "the cluster has not started within 10 s: " + world.liveServers());
    }
    scenario.mirror.ifPresent(mirror -> mirror.start(checked::pass));
    scenario.follower.ifPresent(FollowerWorkload::start);
    for (Host host : world.clientHosts()) {
      scenario.startClient(host);
    }
    checked.pass(SECOND, () -> false);
    chaos.begin();
    scenario.eviction.ifPresent(EvictionWorkload::start);
    scenario.mirror.ifPresent(mirror -> mirror.beginFaults(maxFaults));
    if (restore != null) {
      restore.scheduleBackup();
    }
    world.setRefusesReads(scenario.fencing.nextInt(3) == 0 ? 2 : 0);
    if (scenario.runs(Workload.FENCING)) {
      scenario.takeOver();
    }
    checked.pass(scenario.swarm.loadNanos(), () -> false);
    chaos.heal();
    scenario.mirror.ifPresent(MirrorScenario::heal);
    world.setRefusesReads(0);
    if (restore == null || !restore.interruptsLoad()) {
      recovery.recover();
    } else if (!loop.isOver()) {
      loop.exempted(Exemption.I19_RESTORED_UNDER_LOAD);
      scenario.finishing = true;
      world.masters().catchUp();
      checked.check();
      checked.linearizable();
    }
    if (restore != null && !recovery.unrecoverable && !loop.isOver()) {
      scenario.mirror.ifPresent(MirrorScenario::stop);
      scenario.eviction.ifPresent(EvictionWorkload::stop);
      restore.restore();
      checked.check();
    }
    scenario.follower.ifPresent(this::awaitComparison);
    return outcome(chaos);
  }

  private void awaitComparison(FollowerWorkload follower) {
    if (!follower.awaitComparison(checked::pass) && !loop.isOver()) {
      loop.violated(FollowerRules.NAME, "the follower does not catch up");
    }
  }

  private Outcome outcome(Chaos chaos) {
    loop.note(
        "END acknowledged="
            + scenario.records.acknowledged()
            + " unknown="
            + scenario.records.unknown()
            + " refused="
            + scenario.records.refused()
            + " messages="
            + world.network().messages()
            + " faults="
            + chaos.counts());
    Map<String, Integer> faults =
        scenario.mirror.map(MirrorScenario::counts).orElseGet(TreeMap::new);
    chaos.counts().forEach((kind, count) -> faults.merge(kind.name(), count, Integer::sum));
    var ending =
        new Outcome.Ending(
            scenario.records.unknown(),
            checked.histories,
            checked.undecided,
            recovery.unrecoverable);
    return Outcome.of(
        scenario.seed,
        world,
        scenario.workloads.stream().map(Workload::name).toList(),
        scenario.records.acknowledged(),
        faults,
        chaos.injected(),
        ending,
        scenario.swarm
            + ", "
            + scenario.workloads
            + (scenario.masters == 1 ? "" : ", " + scenario.masters + " masters"));
  }
}
