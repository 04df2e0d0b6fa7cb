package io.leasefs.simulator;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.simulator.fault.Chaos;
import io.leasefs.simulator.mirror.Hazards;
import io.leasefs.simulator.mirror.MirrorScenario;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A run of two small clusters with only a mirror, whose faults last through all its steps. */
public final class MirrorRun {
  private static final long SECOND = 1_000_000_000L;
  private static final long PLAN = 0x74776f7369746573L;
  private static final int MAX_STEPS = 3;
  private static final int CHECK_EVERY = 4_000;
  private static final long MAX_FAULT_NANOS = 40 * SECOND;

  private final long seed;
  private final EventLoop loop;
  private final SimulatedWorld world;
  private final MirrorScenario mirror;
  private long nextCheck = CHECK_EVERY;

  private MirrorRun(long seed, EventLoop loop) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    long driftPpm = random.nextBoolean() ? LeaseTerms.ofTtl(SECOND).driftPpm() : 80_000;
    Hazards hazards = Hazards.draw(random);
    Swarm swarm = MirrorScenario.drawSite(random, SECOND, driftPpm, hazards);
    this.seed = seed;
    this.loop = loop;
    this.world = new SimulatedWorld(loop, swarm, random.nextBoolean() ? 1 : 3);
    this.mirror = new MirrorScenario(world, random, MAX_STEPS, Optional.of(hazards));
    world.masters().letProposalsStray(random);
    world.masters().setCopySlice(random.nextBoolean() ? 0 : random.nextInt(4, 30));
    loop.note(swarm.toString());
  }

  /** Runs one seed. */
  public static Outcome run(long seed) {
    return run(seed, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Runs a prefix of one seed.
   *
   * @param trace receives one line per event
   * @param maxFaults the limit for each cluster, and for the mirror
   */
  public static Outcome run(
      long seed, @Nullable Consumer<String> trace, int maxFaults, long maxEvents) {
    EventLoop loop = new EventLoop(seed, trace);
    loop.cutAfter(maxEvents);
    try {
      return new MirrorRun(seed, loop).runWithFaults(maxFaults);
    } finally {
      loop.close();
    }
  }

  private Outcome runWithFaults(int maxFaults) {
    Chaos chaos = new Chaos(world, maxFaults, null, () -> {});
    world.startAll();
    mirror.start(this::pass);
    chaos.begin();
    mirror.beginFaults(maxFaults);
    pass(MAX_FAULT_NANOS, mirror::hasTakenAllSteps);
    chaos.heal();
    mirror.heal();
    mirror.finish(this::pass).ifPresent(problem -> loop.violated(MirrorScenario.PROGRESS, problem));
    world.masters().catchUp();
    check();
    return outcome(chaos);
  }

  private boolean pass(long nanos, BooleanSupplier condition) {
    long limit = loop.now() + nanos;
    while (!loop.isOver() && !condition.getAsBoolean() && loop.step(limit)) {
      if (loop.steps() >= nextCheck) {
        check();
      }
    }
    return !loop.isOver() && condition.getAsBoolean();
  }

  private void check() {
    nextCheck = loop.steps() + CHECK_EVERY;
    world.check();
    mirror.check();
  }

  private Outcome outcome(Chaos chaos) {
    Map<String, Integer> faults = mirror.counts();
    chaos.counts().forEach((kind, count) -> faults.merge(kind.name(), count, Integer::sum));
    return Outcome.of(
        seed,
        world,
        List.of(Workload.MIRROR.name()),
        mirror.acknowledged(),
        faults,
        chaos.injected(),
        Outcome.Ending.UNMEASURED,
        world.swarm() + ", " + mirror);
  }
}
