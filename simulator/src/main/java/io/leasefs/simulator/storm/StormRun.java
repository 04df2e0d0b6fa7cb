package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;

import io.leasefs.common.api.DiskChange;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A run that stores a few files, lets a {@link Storm} pass, and demands a full recovery. */
public final class StormRun {
  private static final long PLAN = 0x73746f726dL;
  private static final long START_NANOS = 700 * MILLI;

  /** Enough to reach the master's limits on concurrent work, and to exhaust one that leaks. */
  private static final int MANY_FILES = 24;

  private final long seed;
  private final StormPlan plan;
  private final Driver driver;
  private final SimulatedWorld world;
  private final StormFiles files;
  private final Writers writers;
  private final Commands commands;
  private final Situations situations;
  private final Storm storm;
  private final Aftermath aftermath;

  private StormRun(long seed, EventLoop loop, int maxFaults) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    this.seed = seed;
    this.plan = StormPlan.draw(random);
    this.driver = new Driver(loop, plan.swarm(), plan.masters(), random);
    this.world = driver.world;
    this.files = new StormFiles(driver);
    Timers timers = new Timers(driver);
    Outages outages = new Outages(driver, timers);
    Damage damage = new Damage(driver, outages);
    this.writers = new Writers(driver, files);
    this.commands = new Commands(driver, plan, timers, files);
    Injector injector =
        new Injector(
            plan,
            outages,
            new DiskOutages(driver, timers),
            new Partitions(driver, timers),
            damage,
            commands,
            writers,
            files);
    this.situations = new Situations(driver, outages, damage, commands, writers);
    this.storm = new Storm(driver, plan, timers, injector, maxFaults);
    this.aftermath = new Aftermath(driver, plan, damage, commands, files);
    world.checks().removals.addStormRules();
    world.checks().observe(new DurabilityRules(driver));
    loop.note(plan.toString());
  }

  /** Runs one seed. */
  public static Outcome run(long seed) {
    return run(seed, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Runs a prefix of one seed, with at most the given numbers of faults and events.
   *
   * @param trace receives one line per event
   */
  public static Outcome run(
      long seed, @Nullable Consumer<String> trace, int maxFaults, long maxEvents) {
    EventLoop loop = new EventLoop(seed, trace);
    loop.cutAfter(maxEvents);
    StormRun run = new StormRun(seed, loop, maxFaults);
    try {
      run.startCluster();
      run.storeFiles();
      run.plan.situation().filter(_ -> maxFaults > 0).ifPresent(run.situations::produce);
      run.storm.run();
      run.aftermath.run();
    } catch (Driver.RunEnded _) {
      loop.note("ENDED EARLY");
    }
    run.driver.checkSafety();
    return run.outcome();
  }

  private void startCluster() {
    Random random = driver.random;
    List<ChunkNode> nodes = world.chunkServers().nodes();
    if (random.nextInt(3) == 0) {
      world.chunkServers().drawRacks(random);
    }
    if (random.nextBoolean()) {
      world.hosts().forEach(host -> host.setRates(Rates.drawModerate(random)));
    }
    if (plan.faults().contains(Fault.UNREACHABLE)) {
      world.chunkServers().enableObservations();
    }
    world.masters().setRepairDelays(plan.repairDelays());
    world.startAll();
    driver.pass(START_NANOS);
    driver.require(
        Aftermath.NAME, world.liveServers() == nodes.size(), "the cluster does not start");
    for (ChunkNode node : nodes.subList(0, plan.secondDisks())) {
      driver.awaitOnceStarted(
          "adding a disk", () -> world.disks().change(node, DiskChange.ADD, SecondDisk.PATH));
    }
    driver.pass(400 * MILLI);
  }

  /** The stripes may still be forming when the storm begins. */
  private void storeFiles() {
    Random random = driver.random;
    int coded = plan.scheme().map(scheme -> scheme.data() * random.nextInt(1, 3)).orElse(0);
    for (int i = 0; i < coded; i++) {
      driver.await("writing", writers.create(StormFiles.CODED, /* staysOpen= */ false));
    }
    if (coded > 0 && random.nextInt(50) == 0) {
      for (int i = 0; i < MANY_FILES; i++) {
        driver.await(
            "writing",
            writers.create(StormFiles.CODED, Writers.PACKED_BYTES, /* staysOpen= */ false));
      }
    }
    for (int i = random.nextInt(2, 5); i > 0; i--) {
      boolean staysOpen = random.nextInt(6) == 0;
      driver.await("writing", writers.create(StormFiles.PLAIN, staysOpen));
    }
    if (random.nextInt(4) == 0) {
      driver.await("a clone", commands.cloneOf(driver.pick(files.live())));
    }
    if (random.nextInt(3) == 0) {
      driver.await("a snapshot", commands.takeSnapshot());
    }
    if (coded > 0) {
      driver.await("setting a policy", commands.setCoding(true));
      if (!plan.situation().equals(Optional.of(Situation.EARLY_LOSS))) {
        driver.pass(random.nextLong(1_500 * MILLI));
      }
    }
  }

  private Outcome outcome() {
    List<String> names =
        Stream.concat(Stream.of("STORM"), plan.situation().stream().map(Situation::name)).toList();
    return Outcome.of(seed, world, names, writers.acknowledged(), storm.struck(), plan.toString());
  }
}
