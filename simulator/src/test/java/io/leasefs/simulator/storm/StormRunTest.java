package io.leasefs.simulator.storm;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.runtime.ExemptionTally;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Stored files under many faults: a few seeds at each build. */
class StormRunTest {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");
  private static List<Outcome> outcomes;

  @BeforeAll
  static void runSeeds() {
    LOGGER.setLevel(Level.OFF);
    outcomes = LongStream.rangeClosed(1, 30).mapToObj(StormRun::run).toList();
  }

  @AfterAll
  static void restoreLogging() {
    LOGGER.setLevel(null);
  }

  @Test
  void everyFileRegainsItsRedundancyAndKeepsItsContent() {
    outcomes.forEach(
        run -> assertThat(run.violation()).as("seed %d: %s", run.seed(), run.drawn()).isEmpty());
  }

  /** The members that stay have reported the seal, and their disks have yet to apply its commit. */
  @Test
  void replicationMayBeLoweredJustAfterASeal() {
    Outcome run = StormRun.run(1130);

    assertThat(run.workloads()).contains(Situation.OCCUPIED_SERVERS.name());
    assertThat(run.violation()).isEmpty();
  }

  /** With a slow log, a server has registered but has yet to learn the feature level. */
  @Test
  void secondDiskIsAddedOnceItsServerHasStarted() {
    List<String> trace = new ArrayList<>();
    Outcome run = StormRun.run(77000687, trace::add, 0, Long.MAX_VALUE);

    assertThat(run.violation()).isEmpty();
    String added =
        trace.stream().filter(line -> line.contains("DISK ADD")).findFirst().orElseThrow();
    assertThat(Double.parseDouble(added.strip().split(" ", 2)[0]))
        .as("the first attempt, at 0.7 s, is refused")
        .isGreaterThan(0.8);
  }

  @Test
  void theseSeedsHaveEveryFault() {
    assertThat(outcomes.stream().flatMap(run -> run.struck().stream()).map(Fault::valueOf))
        .contains(Fault.values());
  }

  @Test
  void everyInvariantIsEvaluated() {
    assertThat(outcomes.stream().flatMap(run -> run.coverage().evaluated().keySet().stream()))
        .contains("RECOVERY", "I8", "I10", "I25", "I29");
  }

  @Test
  void replicasAreRemovedForTheCommonReasons() {
    assertThat(outcomes.stream().flatMap(run -> run.coverage().removed().keySet().stream()))
        .contains("damaged", "replaced", "moved", "excess", "encoded", "former_replica", "purged");
  }

  @Test
  void noExemptionIsUsedTooOften() {
    ExemptionTally tally = ExemptionTally.ofStormRuns();
    outcomes.forEach(run -> tally.add(run.coverage()));

    assertThat(tally.excesses()).isEmpty();
  }

  @Test
  void sameSeedIsTheSameRun() {
    assertThat(StormRun.run(2)).isEqualTo(outcomes.get(1));
  }

  @Test
  void runKeepsToItsLimits() {
    assertThat(StormRun.run(2, null, Integer.MAX_VALUE, 500).events()).isEqualTo(500);
    assertThat(StormRun.run(2, null, 3, Long.MAX_VALUE).struck())
        .isEqualTo(outcomes.get(1).struck().subList(0, 3));
  }
}
