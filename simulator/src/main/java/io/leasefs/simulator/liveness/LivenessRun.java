package io.leasefs.simulator.liveness;

import io.leasefs.common.api.DiskChange;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.StoredFiles;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A run that stores some files, takes a few {@link Step}s, and heals nothing. */
public final class LivenessRun {
  private static final String RACKS = "RACKS";
  private static final long PLAN = 0x6c6976656e657373L;
  private static final long SETUP_NANOS = 60 * Driver.SECOND;

  /** With an even share, one of five servers gets all of these once in a million runs. */
  private static final int MAX_CHUNKS_IN_A_ROW = 28;

  private final long seed;
  private final EventLoop loop;
  private final LivenessPlan plan;
  private final Driver driver;
  private final SimulatedWorld world;
  private final ClientStack owner;
  private final StoredFiles files;
  private final Survivors survivors;
  private final PermanentFaults faults;
  private final TruthRules truth;
  private final ExpiryRules expiry;
  private final RecoveryRules recovery;
  private final Procedures procedures;
  private final SituationRecorder situations;
  private final List<String> taken = new ArrayList<>();

  private LivenessRun(long seed, EventLoop loop) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    this.seed = seed;
    this.loop = loop;
    this.plan = LivenessPlan.draw(random);
    this.driver = new Driver(loop, plan.swarm(), plan.masters(), random);
    this.world = driver.world;
    this.owner = driver.newClient(Driver.User.OWNER);
    this.files = new StoredFiles(world, owner);
    this.survivors = new Survivors(driver, files);
    this.faults = new PermanentFaults(driver, survivors);
    Operator operator = new Operator(driver);
    this.truth = new TruthRules(driver, operator, files, survivors);
    this.recovery =
        new RecoveryRules(
            driver, new Remedies(driver, operator, survivors, faults), files, survivors, truth);
    this.procedures = new Procedures(driver, operator, survivors, truth, recovery);
    this.expiry = new ExpiryRules(loop, plan.schedule());
    world.checks().observe(expiry);
    this.situations = new SituationRecorder(driver, survivors);
    world.checks().observe(situations);
    loop.note(plan.toString());
  }

  /** Runs one seed. */
  public static Outcome run(long seed) {
    return run(seed, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Runs a prefix of one seed, with at most the given numbers of steps and events.
   *
   * @param trace receives one line per event
   */
  public static Outcome run(
      long seed, @Nullable Consumer<String> trace, int maxSteps, long maxEvents) {
    EventLoop loop = new EventLoop(seed, trace);
    loop.cutAfter(maxEvents);
    LivenessRun run = new LivenessRun(seed, loop);
    try {
      run.startCluster();
      run.storeFiles();
      run.takeSteps(maxSteps);
    } catch (Driver.RunEnded _) {
      loop.note("ENDED EARLY");
    }
    run.driver.checkSafety();
    return run.outcome();
  }

  private void startCluster() {
    List<ChunkNode> nodes = world.chunkServers().nodes();
    for (int i = 0; i < nodes.size(); i++) {
      nodes.get(i).setRack(plan.racks().substring(i, i + 1));
    }
    world.chunkServers().enableObservations();
    world.masters().enableClockComparison();
    world.startAll();
    driver.require(
        RecoveryRules.NAME,
        driver.poll(SETUP_NANOS, () -> world.liveServers() == nodes.size()),
        "the cluster does not start");
    for (ChunkNode node : nodes.subList(0, plan.secondDisks())) {
      driver.awaitOnceStarted(
          "adding a disk", () -> world.disks().change(node, DiskChange.ADD, SecondDisk.PATH));
    }
    driver.pass(2 * Driver.SECOND);
  }

  private void storeFiles() {
    if (plan.hasSmallRack()) {
      checkSmallRack();
    }
    driver.await("writing", files.addClosedFiles());
    driver.await("scheduling snapshots", files.scheduleSnapshots(plan.schedule()));
    driver.await(
        "deleting", files.writeNewFile(owner).thenCompose(file -> files.moveToTrash(owner, file)));
    if (plan.scheme().isPresent()) {
      driver.await("setting a policy", files.addCodedFiles(plan.scheme().get()));
      StoredFiles.Entry coded = files.entries().getLast();
      driver.require(
          RecoveryRules.NAME,
          driver.poll(SETUP_NANOS, () -> survivors.chunkOf(coded).active().members().size() == 1),
          "no stripe is formed");
    }
    driver.await("opening", files.addOpenFiles());
    driver.pass(driver.random.nextLong(5 * Driver.SECOND));
  }

  private void checkSmallRack() {
    loop.evaluated(RACKS);
    ServerId alone = world.chunkServers().nodes().getLast().id();
    for (int i = 0; i < MAX_CHUNKS_IN_A_ROW; i++) {
      StoredFiles.Entry file = driver.await("writing", files.writeNewFile(owner));
      if (survivors.chunkOf(file).active().memberAt(alone).isEmpty()) {
        return;
      }
    }
    driver.fail(RACKS, alone + " is alone on its rack, and gets a replica of every new chunk");
  }

  /** A fault may strike during the recovery from the last. An operator waits for that recovery. */
  private void takeSteps(int maxSteps) {
    for (Step step : plan.steps()) {
      if (taken.size() == maxSteps || survivors.running().isEmpty()) {
        break;
      }
      if (!taken.isEmpty() && (step.isCommand() || driver.random.nextInt(3) > 0)) {
        recovery.awaitRecovery();
      }
      files.keepWriting();
      driver.pass(
          driver.random.nextLong(
              driver.random.nextBoolean() ? 5 * Driver.MILLI : 3 * Driver.SECOND));
      loop.note("STEP " + step);
      taken.add(step.name());
      situations.taking(step);
      take(step);
      driver.pass(
          SETUP_NANOS, () -> !world.masters().areSeveral() || world.masters().group().isApplied());
      if (!step.isCommand()) {
        survivors.recordLosses();
        truth.faultOccurred();
      }
    }
    recovery.awaitRecovery();
    driver.pass(2 * Driver.SECOND); // for the leader's periodic work
    recovery.finish();
  }

  private void take(Step step) {
    switch (step) {
      case LOST_SERVER -> faults.loseServer();
      case LOST_MASTER -> faults.loseMaster();
      case LOST_DISK -> faults.breakDisk(EnumSet.allOf(SimulatedDisk.Operation.class));
      case UNREADABLE_DISK -> faults.breakDisk(EnumSet.of(SimulatedDisk.Operation.READ));
      case POWER_CUT -> faults.cutPower(expiry::wasOff);
      case STORAGE_PAUSE -> faults.pauseStorage();
      case UNREACHABLE_SERVER -> faults.makeUnreachable();
      case WRONG_CLOCK -> faults.setWrongClock();
      case FREQUENT_ELECTIONS -> faults.keepChangingLeaders();
      case STOP -> procedures.stop();
      case MAINTENANCE -> procedures.maintain();
      case DRAIN ->
          procedures.drain(
              plan.scheme().map(ErasureScheme::width).orElse(LivenessPlan.REPLICATION));
      case REMOVE -> procedures.remove();
    }
  }

  private Outcome outcome() {
    return Outcome.of(
        seed, world, List.of("LIVENESS"), files.entries().size(), taken, plan.toString());
  }
}
