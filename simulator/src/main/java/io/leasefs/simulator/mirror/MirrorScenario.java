package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.mirror.MirrorPlan.SECOND;

import com.google.common.collect.Maps;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.fault.Chaos;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.SimulatedWorld;
import io.leasefs.simulator.world.Sites;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/** Adds a second cluster to a run, and a mirror with its writers, operator, faults and rules. */
public final class MirrorScenario {
  /** The rule that the mirror and its commands finish their work once the faults have ended. */
  public static final String PROGRESS = "MIRROR.progress";

  /** Allows for a client's timeout of 20 s, for a site lease, and for a few rounds. */
  private static final long STAGE_NANOS = 90 * SECOND;

  /** A protected standby keeps its role for long enough to receive some restores. */
  private static final long PROTECTED_NANOS = 6 * SECOND;

  /** Advances the run. */
  public interface Driver {
    /** Runs until the condition holds or the time has passed, and returns whether it holds. */
    boolean pass(long nanos, BooleanSupplier condition);
  }

  private final EventLoop loop;
  private final SimulatedWorld second;
  private final Sites sites;
  private final MirrorPlan plan;
  private final RoundRules rounds;
  private final WriteRules writes;
  private final Writers writers;
  private final MirrorOperator operator;
  private final MirrorFaults faults;
  private final Optional<Hazards> hazards;
  private final Losses losses;
  private final Administrators administrators;
  private final TrafficRules traffic;
  private final Host inspector;
  private Optional<Chaos> chaos = Optional.empty();
  private CompletableFuture<?> steps = new CompletableFuture<>();

  /**
   * @param first the run's own cluster, whose faults and checks remain the caller's
   * @param maxSteps the most switches, promotions and changes of the lease
   * @param hazards present in a run of only the mirror, in which nothing else destroys data
   */
  public MirrorScenario(
      SimulatedWorld first, Random random, int maxSteps, Optional<Hazards> hazards) {
    Swarm own = first.swarm();
    Swarm other =
        MirrorPlan.drawSite(
            random, own.ttlNanos(), own.driftPpm(), hazards.filter(Hazards::corrupts).isPresent());
    this.loop = first.loop();
    this.hazards = hazards;
    this.losses = new Losses(loop, random);
    this.second =
        new SimulatedWorld(loop, other, random.nextBoolean() ? 1 : 3, Sites.SECOND_PREFIX);
    this.sites = new Sites(first, second);
    this.plan =
        MirrorPlan.draw(
            random, own.ttlNanos(), maxSteps, hazards.filter(Hazards::wipes).isPresent());
    var here = new MirroredDirectory(first, new FilePath("/mirrored"));
    var there = new MirroredDirectory(second, new FilePath("/dr/data"));
    this.rounds =
        random.nextBoolean()
            ? new RoundRules(loop, losses, here, there)
            : new RoundRules(loop, losses, there, here);
    this.writes = new WriteRules(loop, rounds, own);
    this.writers = new Writers(loop, writes, random);
    this.operator = new MirrorOperator(loop, sites, plan, rounds, losses, random);
    this.administrators = new Administrators(loop, rounds, losses, operator, random);
    this.traffic = new TrafficRules(loop, rounds, losses);
    this.faults = new MirrorFaults(loop, sites, operator.processes(), writers, random);
    this.inspector = sites.addSharedHost("inspector");
    second.masters().letProposalsStray(random);
    second.startAll();
    loop.note(toString());
  }

  /** Pairs the directories and starts the writers. The first cluster must be running. */
  public void start(Driver driver) {
    Epoch first = rounds.epoch();
    boolean started =
        driver.pass(STAGE_NANOS, () -> second.liveServers() == second.swarm().chunkServers())
            && succeeds(driver, process -> prepare(first, process));
    if (started) {
      hazards.ifPresent(this::startHazards);
      writers.start(first.source);
      driver.pass(SECOND, () -> false);
      operator.startServices();
    }
    if (started && driver.pass(STAGE_NANOS, () -> !first.snapshots.isEmpty())) {
      writers.start(first.standby);
      boolean protects = hazards.filter(Hazards::protects).isPresent();
      steps = operator.takeSteps(loop.now() + (protects ? PROTECTED_NANOS : 0));
      Futures.onDone(steps, _ -> {}, failure -> loop.violated("BUG", "the operator: " + failure));
    } else if (!loop.isOver()) {
      loop.violated(PROGRESS, describe("the mirror does not start"));
    }
  }

  /** Injects at most this many faults into the second cluster, and as many into the mirror. */
  public void beginFaults(int maxFaults) {
    chaos = Optional.of(new Chaos(second, maxFaults, null, () -> {}));
    chaos.get().begin();
    faults.begin(maxFaults);
    if (hazards.filter(Hazards::corrupts).isPresent()) {
      faults.beginCorruption(losses, List.of(rounds.epoch().source, rounds.epoch().standby));
    }
  }

  public void heal() {
    chaos.ifPresent(Chaos::heal);
    faults.heal();
  }

  /** Checks the second cluster's own invariants. */
  public void check() {
    second.check();
  }

  /** Lets the mirror catch up, stops it and reads the standby. Describes what did not finish. */
  public Optional<String> finish(Driver driver) {
    Optional<String> unfinished = catchUp(driver);
    stop();
    if (unfinished.isEmpty() && !succeeds(driver, this::audit)) {
      unfinished = Optional.of("the standby cannot be read");
    }
    loop.evaluated(PROGRESS);
    if (unfinished.isEmpty()) {
      traffic.check();
    }
    second.masters().catchUp();
    return unfinished.filter(_ -> !loop.isOver()).map(this::describe);
  }

  /** Kills the mirror and its writers. */
  public void stop() {
    writers.stop();
    administrators.stop();
    operator.stop();
    rounds.stop();
  }

  /** The operator's steps, and the faults of the mirror and the second cluster. */
  public Map<String, Integer> counts() {
    Map<String, Integer> counts = new TreeMap<>();
    chaos.ifPresent(one -> one.counts().forEach((kind, count) -> counts.put(kind.name(), count)));
    Stream.concat(operator.taken().stream(), faults.injected().stream())
        .forEach(name -> counts.merge(name, 1, Integer::sum));
    return counts;
  }

  public boolean hasTakenAllSteps() {
    return steps.isDone() && rounds.epoch().rounds > 0;
  }

  public int acknowledged() {
    return writes.writes().size();
  }

  /** Draws the settings of a small cluster. */
  public static Swarm drawSite(Random random, long ttlNanos, long driftPpm, Hazards hazards) {
    return MirrorPlan.drawSite(random, ttlNanos, driftPpm, hazards.corrupts());
  }

  @Override
  public String toString() {
    return plan + hazards.map(drawn -> ", " + drawn).orElse("") + ", second site " + second.swarm();
  }

  private void startHazards(Hazards drawn) {
    Epoch first = rounds.epoch();
    rounds.observe(new OpennessRules(loop));
    rounds.observe(traffic);
    traffic.watch(first.source, operator.processes());
    traffic.watch(first.standby, operator.processes());
    writers.enableRestores();
    administrators.start(drawn, sites);
  }

  private CompletableFuture<?> prepare(Epoch first, SimulatedProcess process) {
    return new PlainClient(sites.both().getFirst(), process)
        .router
        .askAdmin("finalize", 0, AdminApi::finalizeUpgrade)
        .thenCompose(
            _ -> new PlainClient(first.source.world(), process).mkdirs(first.source.path()));
  }

  private Optional<String> catchUp(Driver driver) {
    if (!driver.pass(plan.steps().size() * STAGE_NANOS, steps::isDone)) {
      return Optional.of("the operator does not get beyond " + operator.taken());
    }
    writers.stop();
    long stopped = loop.now();
    Epoch last = rounds.epoch();
    if (!driver.pass(STAGE_NANOS, () -> last.mirroredUntilNanos > stopped)) {
      return Optional.of("the mirror does not catch up");
    }
    CompletableFuture<?> repaired = operator.awaitRepair();
    if (!driver.pass(STAGE_NANOS, repaired::isDone)) {
      return Optional.of("the standby's lost files do not come back");
    }
    FilePath probe = last.source.path().child("probe");
    return succeeds(driver, process -> new PlainClient(last.source.world(), process).mkdirs(probe))
        ? Optional.empty()
        : Optional.of("the source does not become writable");
  }

  private CompletableFuture<?> audit(SimulatedProcess process) {
    Epoch last = rounds.epoch();
    Map<MirroredDirectory, PlainClient> clients =
        Maps.toMap(
            List.of(last.source, last.standby), side -> new PlainClient(side.world(), process));
    return new MirrorAudit(loop, writes, losses, clients).run(last.standby);
  }

  /** Repeats a task in a new process until it succeeds, or the time for a stage has passed. */
  private boolean succeeds(Driver driver, Function<SimulatedProcess, CompletableFuture<?>> task) {
    long end = loop.now() + STAGE_NANOS;
    while (!loop.isOver() && loop.now() < end) {
      CompletableFuture<?> attempt = task.apply(inspector.begin());
      driver.pass(end - loop.now(), attempt::isDone);
      sites.kill(inspector);
      if (attempt.state() == Future.State.SUCCESS) {
        return true;
      }
      Futures.onDone(attempt, _ -> {}, failure -> loop.note("MIRROR inspector: " + failure));
      driver.pass(SECOND / 2, () -> false);
    }
    return false;
  }

  private String describe(String problem) {
    return "%s: %s, %s; the standby has lost %s"
        .formatted(problem, operator.processes(), rounds, operator.lostAtStandby());
  }
}
