package io.leasefs.simulator.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.runtime.ExemptionTally;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Clusters under faults that stay: a few seeds at each build. */
class LivenessRunTest {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");
  private static List<Outcome> outcomes;

  @BeforeAll
  static void runSeeds() {
    LOGGER.setLevel(Level.OFF);
    outcomes = LongStream.rangeClosed(1, 24).mapToObj(LivenessRun::run).toList();
  }

  @AfterAll
  static void restoreLogging() {
    LOGGER.setLevel(null);
  }

  @Test
  void clusterRecoversAndItsStatusIsTrue() {
    outcomes.forEach(
        run -> assertThat(run.violation()).as("seed %d: %s", run.seed(), run.drawn()).isEmpty());
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "75, a server without a working disk meets a new leader",
    "209, a replica has been halted for long when its disk returns",
    "1014, a drain begins before a failed disk is reported",
    "1158, servers are stopped while one of three is draining",
    "1210, a drain waits for a server that was stopped",
    "1391, one of the two reachable servers is in maintenance",
    "1484, an idle open chunk can be repaired only on the server whose disk failed",
    "87000158, a follower with a clock that is behind becomes the leader",
    "87000748, the best replica after a power cut is on an unreachable server",
    "87001448, a leader fails just after its clock has jumped backwards",
    "87001542, an unreachable server with a member of a stripe is drained",
    "87011321, two disks fail just after a pause of all storage",
    "87011475, all peers that probe a working server are unreachable",
    "87011527, a master starts with a clock that is behind, leads briefly and fails",
    "87011796, disks return one by one while the other replicas are unreachable",
    "87011797, a dead disk fails only the writes of the server's own record",
    "87020114, the only reachable replica is on the second disk of a server that lost its first",
    "87021106, a server loses one of two disks, and another is unreachable",
    "87021191, two members of an open chunk are stopped shortly before an election",
    "87021236, each new leader must learn that a server is unreachable",
    "87021247, two disks and a server are lost in turn",
    "87021297, a dead and an unreachable server must be given up between two elections",
    "87021868, an uncertain replica can be copied only to the server whose disk failed",
    "1798915619, the stream to the only healthy replica is reset once",
    "1798917350, an excess replica in a stripe occupies the only server for a rebuild"
  })
  void rareCombinationRecovers(long seed, String combination) {
    assertThat(LivenessRun.run(seed).violation()).as(combination).isEmpty();
  }

  @Test
  void theseSeedsTakeEveryStep() {
    assertThat(outcomes.stream().flatMap(run -> run.struck().stream()).map(Step::valueOf))
        .contains(Step.values());
  }

  @Test
  void everyInvariantIsEvaluated() {
    assertThat(outcomes.stream().flatMap(run -> run.coverage().evaluated().keySet().stream()))
        .contains("RECOVERY", "TRUTH", "EXPIRY", "RACKS", "I1", "I6");
  }

  @Test
  void noExemptionIsUsedTooOften() {
    ExemptionTally tally = ExemptionTally.ofLivenessRuns();
    outcomes.forEach(run -> tally.add(run.coverage()));

    assertThat(tally.excesses()).isEmpty();
  }

  @Test
  void sameSeedIsTheSameRun() {
    assertThat(LivenessRun.run(2)).isEqualTo(outcomes.get(1));
  }

  @Test
  void runEndsAtItsEventLimit() {
    Outcome prefix = LivenessRun.run(2, null, Integer.MAX_VALUE, 500);

    assertThat(prefix.events()).isEqualTo(500);
    assertThat(prefix.violation()).isEmpty();
  }
}
