package io.leasefs.simulator;

import static io.leasefs.simulator.runtime.Swarm.Fault.BIT_FLIP;
import static io.leasefs.simulator.runtime.Swarm.Fault.CLOG;
import static io.leasefs.simulator.runtime.Swarm.Fault.DISK_FULL;
import static io.leasefs.simulator.runtime.Swarm.Fault.FSYNC_ERROR;
import static io.leasefs.simulator.runtime.Swarm.Fault.GC_PAUSE;
import static io.leasefs.simulator.runtime.Swarm.Fault.JOURNAL_ROT;
import static io.leasefs.simulator.runtime.Swarm.Fault.PAUSE_INSIDE;
import static io.leasefs.simulator.runtime.Swarm.Fault.ROLL_BACK;
import static io.leasefs.simulator.runtime.Swarm.Fault.SUSPEND;
import static io.leasefs.simulator.runtime.Swarm.Fault.WALL_STEP;
import static io.leasefs.simulator.runtime.Swarm.Fault.WIPE;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.collect.Streams;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.runtime.ExemptionTally;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Whole clusters under faults: a few seeds at each build. */
class SimulationTest {
  private static final long MAX_SEED = 5_000;
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");

  /** The runs that several tests judge. */
  private static final Map<Long, Outcome> OUTCOMES = new HashMap<>();

  /** Servers that are killed and cut off have a lot to say. */
  @BeforeAll
  static void beQuiet() {
    LOGGER.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOGGER.setLevel(null);
  }

  @Test
  void sameSeedIsTheSameRunEventForEvent() {
    List<String> first = new ArrayList<>();
    List<String> second = new ArrayList<>();
    Outcome one = Simulation.run(3, first::add);
    Outcome other = Simulation.run(3, second::add);
    assertThat(second).isEqualTo(first);
    assertThat(other.digest()).isEqualTo(one.digest());
    assertThat(outcomeOf(7).digest()).isNotEqualTo(one.digest());
  }

  @Test
  @Tag("slow")
  void traceEndsAtTheTimeThatTheOutcomeTells() {
    List<String> trace = new ArrayList<>();
    Outcome outcome = Simulation.run(3, trace::add, 0, 500);
    assertThat(trace.getLast())
        .startsWith(String.format(Locale.ROOT, "%11.6f", outcome.simulatedNanos() / 1e9));
  }

  static LongStream seeds() {
    return LongStream.of(1, 4, 6, 7, 8, 9, 10, 11, 12, 15, 16, 19, 21, 23, 25, 27, 29, 31, 32);
  }

  static LongStream overloadSeeds() {
    return LongStream.iterate(1, seed -> seed + 1).filter(SimulationTest::isOverload).limit(12);
  }

  private static boolean isOverload(long seed) {
    return Workload.draw(seed).contains(Workload.OVERLOAD);
  }

  @ParameterizedTest
  @MethodSource("overloadSeeds")
  void overloadedClusterSlowsDownWithoutFailing(long seed) {
    Outcome outcome = outcomeOf(seed);

    assertPassed(outcome);
    assertThat(outcome.workloads()).containsExactly("OVERLOAD");
    assertThat(outcome.acknowledged()).isPositive();
  }

  static LongStream blackoutSeeds() {
    return LongStream.iterate(1, seed -> seed + 1).filter(SimulationTest::isBlackout).limit(12);
  }

  private static boolean isBlackout(long seed) {
    return Workload.draw(seed).contains(Workload.BLACKOUT) && !isOverload(seed);
  }

  @ParameterizedTest
  @MethodSource("blackoutSeeds")
  @Tag("slow")
  void whatIsFinishedWithDefaultSettingsSurvivesAPowerCutOfAllMachines(long seed) {
    Outcome outcome = outcomeOf(seed);

    assertPassed(outcome);
    assertThat(outcome.workloads()).containsExactly("BLACKOUT");
    assertThat(outcome.acknowledged()).isPositive();
  }

  static LongStream shortageSeeds() {
    return LongStream.iterate(1, seed -> seed + 1).filter(SimulationTest::isShortage).limit(6);
  }

  private static boolean isShortage(long seed) {
    return Workload.draw(seed).contains(Workload.SHORTAGE)
        && !isOverload(seed)
        && !isBlackout(seed);
  }

  @ParameterizedTest
  @MethodSource("shortageSeeds")
  @Tag("slow")
  void trashGivesWayToWritesAndOnlyAsFarAsNeeded(long seed) {
    Outcome outcome = outcomeOf(seed);

    assertPassed(outcome);
    assertThat(outcome.workloads()).containsExactly("SHORTAGE");
  }

  /** A drain leaves three servers for three replicas, and one of them is slow. */
  @Test
  @Tag("slow")
  void writersDoNotRepeatDataToLeaveASlowServerThatEveryChunkNeeds() {
    overloadedClusterSlowsDownWithoutFailing(3_433);
    assertReached(3_433, "EVERY_CHUNK_NEEDS_THE_SLOW_SERVER");
  }

  @Test
  @Tag("slow")
  void smallFilesWaitForASlowServerInTheirChain() {
    overloadedClusterSlowsDownWithoutFailing(72_303_268);
    assertReached(72_303_268, "SLOW_CALL storeChunks");
  }

  /** The restored log lists a learner that the lost part of the log had made a member. */
  @Test
  @Tag("slow")
  void learnerThatIsDroppedAfterARestoreIsNotTakenForAMember() {
    assertPassed(Simulation.runWithout(2_003_000_496, Set.of("FOLLOWERS")));
  }

  /** A power cut undoes the deletion of the pack record that a move left on the first disk. */
  @Test
  @Tag("slow")
  void deletedReplicaMayReturnWithAnOlderPromise() {
    assertPassed(outcomeOf(2_701_100_085L));
    assertReached(2_701_100_085L, "DELETED_REPLICA_RETURNS_WITH_OLDER_PROMISE");
  }

  private static void assertReached(long seed, String situation) {
    assertThat(outcomeOf(seed).coverage().reached())
        .as("seed %d has changed its meaning: find another, or write a scripted test", seed)
        .containsKey(situation);
  }

  @Test
  void sameSeedIsTheSameOverloadRun() {
    long seed = overloadSeeds().findFirst().orElseThrow();

    assertThat(Simulation.run(seed)).isEqualTo(outcomeOf(seed));
  }

  @Test
  void theseSeedsRunEveryWorkload() {
    assertThat(seeds().boxed().flatMap(seed -> Workload.draw(seed).stream()))
        .hasSameElementsAs(
            EnumSet.complementOf(
                EnumSet.of(Workload.OVERLOAD, Workload.BLACKOUT, Workload.SHORTAGE)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void nothingAcknowledgedIsLostAndNoInvariantBroken(long seed) {
    Outcome outcome = outcomeOf(seed);
    assertThat(outcome.violation()).as(outcome.drawn()).isEmpty();
    assertThat(outcome.acknowledged()).isPositive();
    assertThat(outcome.faults()).isPositive();
    assertThat(outcome.workloads())
        .containsAll(Workload.draw(seed).stream().map(Enum::name).toList());
    assertThat(outcome.histories()).isPositive();
    assertThat(outcome.undecided()).isZero();
    assertThat(outcome.handOverNanos()).isPositive();
    assertThat(outcome.earlyHandOverNanos()).isPositive();
  }

  /** Further seeds run only if a change has made those of the other tests miss a rare case. */
  @Test
  @Tag("slow")
  void everyInvariantIsEvaluated() throws IOException {
    Set<String> missing =
        new TreeSet<>(
            Set.of(
                "E1",
                "BUCKETS",
                "BUCKETS.lock",
                "CONCAT",
                "CONTENTS",
                "CONTENTS.version",
                "QUOTA",
                "RESTORE",
                "RESTORE.mixed"));
    Pattern.compile("(?m)^\\| (I\\d+)")
        .matcher(Files.readString(Path.of("../docs/internals/protocol.md")))
        .results()
        .forEach(row -> missing.add(row.group(1)));
    assertThat(missing).contains("I1", "I28");

    Streams.concat(
            seeds(),
            overloadSeeds(),
            blackoutSeeds(),
            shortageSeeds(),
            LongStream.rangeClosed(1, 100))
        .takeWhile(_ -> !missing.isEmpty())
        .forEach(seed -> missing.removeAll(outcomeOf(seed).coverage().evaluated().keySet()));

    assertThat(missing).as("invariants that no seed has evaluated").isEmpty();
  }

  /** The limits assume seeds that nobody has chosen, so this is a whole range. */
  @Test
  @Tag("slow")
  void noExemptionIsUsedTooOften() {
    ExemptionTally tally = new ExemptionTally();
    LongStream.rangeClosed(1, 30).forEach(seed -> tally.add(outcomeOf(seed).coverage()));

    assertThat(tally.runsUsing()).isNotEmpty();
    assertThat(tally.excesses()).isEmpty();
  }

  private static Outcome outcomeOf(long seed) {
    return OUTCOMES.computeIfAbsent(seed, Simulation::run);
  }

  @Test
  @Tag("slow")
  void runThatIsCutOffIsTheBeginningOfTheWholeRun() {
    List<String> whole = new ArrayList<>();
    List<String> beginning = new ArrayList<>();
    Simulation.run(3, whole::add);
    Outcome cut = Simulation.run(3, beginning::add, Integer.MAX_VALUE, 3_000);
    assertThat(cut.events()).isEqualTo(3_000);
    assertThat(cut.violation()).isEmpty();
    int healed = beginning.size();
    while (!beginning.get(healed - 1).endsWith(" HEAL")) {
      healed--;
    }
    assertThat(healed).isGreaterThan(3_000);
    assertThat(beginning.subList(0, healed - 1)).isEqualTo(whole.subList(0, healed - 1));
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void failureIsCutDownToItsSmallestPrefixAndThenToFewerFaults() {
    // What is looked for need not be a bug: here it is so many records, and then so many faults.
    Outcome whole = Simulation.run(3);
    Outcome records = Shrinker.shortest(whole, outcome -> outcome.acknowledged() >= 100);
    int all = Integer.MAX_VALUE;
    assertThat(records.acknowledged()).isEqualTo(100);
    assertThat(Simulation.run(3, null, all, records.events()).digest()).isEqualTo(records.digest());
    assertThat(Simulation.run(3, null, all, records.events() - 1).acknowledged()).isEqualTo(99);
    Outcome faults = Shrinker.shortest(whole, outcome -> outcome.faults() >= 2);
    assertThat(faults.faults()).isEqualTo(2);
    assertThat(Simulation.run(3, null, all, faults.events() - 1).faults()).isEqualTo(1);
    assertThat(Shrinker.simpler(faults, outcome -> outcome.faults() >= 1))
        .hasValueSatisfying(simpler -> {
          assertThat(simpler.faults()).isEqualTo(1);
          assertThat(simpler.events()).isLessThanOrEqualTo(faults.events());
        });
    assertThat(Shrinker.simpler(faults, outcome -> outcome.faults() >= 3)).isEmpty();
  }

  /** Of several masters one after another leads; what they log, grant and renew is one history. */
  @Test
  @Tag("slow")
  void leadersOfSeveralMastersFollowOneAnother() {
    int withThree = 0;
    int elections = 0;
    for (long seed = 33; withThree < 4; seed++) {
      if (SimulatedGroup.size(seed) != 3
          || isOverload(seed)
          || isBlackout(seed)
          || isShortage(seed)) {
        continue;
      }
      withThree++;
      Outcome outcome = outcomeOf(seed);
      assertThat(outcome.violation()).as("seed %d: %s", seed, outcome.drawn()).isEmpty();
      assertThat(outcome.masters()).isEqualTo(3);
      assertThat(outcome.acknowledged()).isPositive();
      elections += outcome.elections();
    }
    // Others than the first ones have led.
    assertThat(elections).isGreaterThan(3 * withThree);
  }

  @Test
  void mostSeedsHaveOneMasterAndTheOthersThreeOrFive() {
    Map<Integer, Integer> counts = new TreeMap<>();
    for (long seed = 1; seed <= 1_000; seed++) {
      counts.merge(SimulatedGroup.size(seed), 1, Integer::sum);
    }
    assertThat(counts.keySet()).containsExactly(1, 3, 5);
    assertThat(counts.get(1)).isBetween(550, 650);
    assertThat(counts.get(3)).isBetween(250, 350);
  }

  @Test
  @Tag("slow")
  void disksFailInEveryWayAndNothingAcknowledgedIsLost() {
    assertThat(runUntilInjected(FSYNC_ERROR, DISK_FULL, BIT_FLIP, WIPE, ROLL_BACK))
        .allSatisfy(SimulationTest::assertPassed);
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void clocksTasksWaysAndJournalsFailAndNothingAcknowledgedIsLost() {
    assertThat(runUntilInjected(WALL_STEP, SUSPEND, GC_PAUSE, PAUSE_INSIDE, CLOG, JOURNAL_ROT))
        .allSatisfy(SimulationTest::assertPassed);
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void sameSeedIsTheSameRunAlsoWhereTasksAreStoppedInTheMiddle() throws Exception {
    List<Long> seeds = new ArrayList<>();
    Set<String> points = new TreeSet<>();
    for (long seed = 1; seeds.size() < 2 || points.size() < 3; seed++) {
      assertThat(seed).as("tasks were stopped at %s", points).isLessThan(MAX_SEED);
      if (faultsOf(seed).contains(PAUSE_INSIDE) && faultsOf(seed).size() < 10) {
        Outcome outcome = outcomeOf(seed);
        assertPassed(outcome);
        if (!outcome.stops().isEmpty()) {
          seeds.add(seed);
          points.addAll(outcome.stops().keySet());
        }
      }
    }
    List<String> first = new ArrayList<>();
    List<String> second = new ArrayList<>();
    Outcome one = Simulation.run(seeds.getFirst(), first::add);
    try (ExecutorService both = Executors.newFixedThreadPool(2)) {
      Future<Outcome> beside = both.submit(() -> Simulation.run(seeds.getLast()));
      Future<Outcome> other = both.submit(() -> Simulation.run(seeds.getFirst(), second::add));
      assertThat(other.get().digest()).isEqualTo(one.digest());
      assertThat(beside.get().digest()).isEqualTo(Simulation.run(seeds.getLast()).digest());
    }
    assertThat(second).isEqualTo(first);
  }

  /** Runs seeds that draw the faults until each has occurred, whatever the seeds mean today. */
  private static List<Outcome> runUntilInjected(Swarm.Fault... faults) {
    Set<Swarm.Fault> missing = EnumSet.copyOf(List.of(faults));
    List<Outcome> outcomes = new ArrayList<>();
    for (long seed = 1; !missing.isEmpty(); seed++) {
      assertThat(seed).as("%s never occurred", missing).isLessThan(MAX_SEED);
      if (faultsOf(seed).containsAll(missing)) {
        Outcome outcome = outcomeOf(seed);
        outcomes.add(outcome);
        missing.removeIf(fault -> outcome.faultsByKind().containsKey(fault.name()));
      }
    }
    return outcomes;
  }

  private static Set<Swarm.Fault> faultsOf(long seed) {
    return Scenario.drawSwarm(seed, new SplitMixRandom(seed)).faults();
  }

  private static void assertPassed(Outcome outcome) {
    assertThat(outcome.violation()).as("seed %d: %s", outcome.seed(), outcome.drawn()).isEmpty();
  }

  @Test
  @Tag("slow")
  void seedsDifferInWhatTheyDraw() {
    long grants = 0;
    long tenures = 0;
    for (long seed = 41; seed <= 43; seed++) {
      Outcome outcome = outcomeOf(seed);
      grants += outcome.grants();
      tenures += outcome.tenures();
    }
    // Leases go over from one to another: otherwise there is nothing to check.
    assertThat(grants).isGreaterThan(8);
    assertThat(tenures).isGreaterThan(8);
  }
}
