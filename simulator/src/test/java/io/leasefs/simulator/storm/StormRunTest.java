package io.leasefs.simulator.storm;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.ExemptionTally;
import io.leasefs.simulator.workload.Driver;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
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

  /** With a slow log, a server has registered but has yet to learn the feature level. */
  @Test
  void secondDiskIsAddedOnceItsServerHasStarted() {
    Random random = new Random(1);
    Driver driver = new Driver(new EventLoop(1, null), StormPlan.draw(random).swarm(), 1, random);
    Iterator<CompletableFuture<String>> answers =
        List.of(
                CompletableFuture.<String>failedFuture(
                    new LeaseFsException(ErrorCode.STARTING, "the server is starting")),
                CompletableFuture.completedFuture("added"))
            .iterator();

    assertThat(driver.awaitOnceStarted("adding a disk", answers::next)).isEqualTo("added");
  }

  /**
   * A broken disk fails a deletion. After a restart, that replica lets the master delete another.
   */
  @Test
  void replicaThatSurvivedItsDeletionCountsAgain() {
    assertThat(StormRun.run(2001001182).violation()).isEmpty();
  }

  /** In the first, a drain would give up writes. In the second, a flipped bit is not committed. */
  @ParameterizedTest
  @ValueSource(longs = {2001024611, 2001024840})
  void noFaultDestroysTheLastCopyOfAWrite(long seed) {
    assertThat(StormRun.run(seed).violation()).isEmpty();
  }

  @Test
  void replicaOnAFailedDiskIsNotTakenForReplaced() {
    assertThat(StormRun.run(2001035504).violation()).isEmpty();
  }

  @Test
  void unreadableReplicaHasNoHistoryAfterAPromiseEither() {
    assertThat(StormRun.run(2002007454).violation()).isEmpty();
  }

  @Test
  void refusalByAFullDiskCountsAlthoughItsReplicaIsReplaced() {
    assertThat(StormRun.run(2001049006).violation()).isEmpty();
  }

  @Test
  void theseSeedsHaveEveryFault() {
    assertThat(outcomes.stream().flatMap(run -> run.struck().stream()).map(Fault::valueOf))
        .contains(Fault.values());
  }

  @Test
  void everyCommandSucceedsInSomeSeed() {
    assertThat(outcomes.stream().flatMap(run -> run.coverage().reached().keySet().stream()))
        .containsAll(
            Stream.of(
                    "clone",
                    "copy rate",
                    "delete",
                    "disk drain",
                    "maintenance",
                    "policy",
                    "quarantine",
                    "rebalance",
                    "replication",
                    "snapshot",
                    "trash")
                .map(command -> "COMMAND " + command)
                .toList());
  }

  @Test
  void everyInvariantIsEvaluated() {
    assertThat(outcomes.stream().flatMap(run -> run.coverage().evaluated().keySet().stream()))
        .contains("RECOVERY", "I8", "I10", "I25", "I25.durable", "I29");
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
