package io.leasefs.simulator.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.runtime.ExemptionTally;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Clusters under faults that stay: a few seeds at each build. */
class LivenessRunTest {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");
  private static final Splitter WORDS = Splitter.on(' ');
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

  /** Each seed is followed by the moments that it must reach: {@link Situation}s, or a rule. */
  static Stream<Arguments> rareCombinations() {
    return Stream.of(
        kept(75, "a server without a working disk meets a new leader", "ELECTION NO_WORKING_DISK"),
        kept(
            209,
            "a replica has been halted for long when its disk returns",
            "STEP_STORAGE_PAUSE TWO_STOPPED_SERVERS",
            "DISK_RETURN",
            "RECOVERY OPEN_CHUNK MEMBER_BESIDE_FAILED_DISK"),
        kept(
            1014,
            "a drain begins before a failed disk is reported",
            "STEP_DRAIN UNREPORTED_DISK THREE_SERVERS"),
        kept(
            1158,
            "an operator wants to stop servers while one of three is draining",
            "STEP_STOP THREE_SERVERS DRAINING_SERVER"),
        kept(
            1210,
            "a drain waits for a server that was stopped",
            "COPY DRAINING_STOPPED_SERVER DEAD_MEMBER"),
        kept(
            1391,
            "one of the two reachable servers is in maintenance",
            "RECOVERY TWO_REACHABLE_SERVERS MAINTENANCE"),
        kept(
            1484,
            "an open chunk can be repaired only on the server whose disk failed",
            "COPY OPEN_CHUNK TWO_REACHABLE_SERVERS ONE_USABLE_MEMBER TARGET_BESIDE_FAILED_DISK"),
        kept(
            29393,
            "a follower with a clock that is behind becomes the leader",
            "STEP_LOST_MASTER FOLLOWER_CLOCK_BEHIND",
            "ELECTION LEADER_CLOCK_BEHIND"),
        kept(
            87000748,
            "the best replica after a power cut is on an unreachable server",
            "RECOVERY UNCERTAIN_MEMBER UNREACHABLE_MEMBER DRAINING_UNREACHABLE_SERVER"),
        kept(
            2201728,
            "a leader fails just after its clock has jumped backwards",
            "STEP_LOST_MASTER LEADER_CLOCK_BEHIND",
            "ELECTION FOLLOWER_CLOCK_BEHIND"),
        kept(
            802237,
            "an unreachable server with a member of a stripe is drained",
            "COPY IN_STRIPE UNREACHABLE_MEMBER DRAINING_UNREACHABLE_SERVER"),
        kept(
            87011321,
            "two disks fail just after a pause of all storage",
            "STEP_STORAGE_PAUSE",
            "DISK_RETURN TWO_BROKEN_DISKS"),
        kept(
            87011475,
            "all peers that probe a working server are unreachable",
            "RECOVERY TWO_UNREACHABLE_SERVERS NO_WORKING_DISK ONE_USABLE_MEMBER"),
        kept(
            2004001,
            "a master starts with a clock that is behind, leads briefly and fails",
            "START_WITH_WRONG_CLOCK",
            "ELECTION LEADER_CLOCK_BEHIND",
            "STEP_LOST_MASTER LEADER_CLOCK_BEHIND",
            "ELECTION FOLLOWER_CLOCK_BEHIND"),
        kept(
            231794,
            "disks return one by one while the other replicas are unreachable",
            "DISK_RETURN ONE_OF_TWO_DISKS_FAILED TWO_UNREACHABLE_SERVERS"),
        kept(
            2029104,
            "a dead disk fails only the writes of the server's own record",
            "ELECTION BROKEN_DISK_IN_SERVICE",
            "ELECTION ONE_OF_TWO_DISKS_FAILED"),
        kept(
            87020114,
            "the only reachable replica is on the second disk of a server that lost its first",
            "RECOVERY ONE_USABLE_MEMBER MEMBER_BESIDE_FAILED_DISK ONE_OF_TWO_DISKS_FAILED"),
        kept(
            87021106,
            "a server loses one of two disks, and another is unreachable",
            "RECOVERY ONE_OF_TWO_DISKS_FAILED MEMBER_BESIDE_FAILED_DISK UNREACHABLE_MEMBER"),
        kept(
            87021191,
            "two members of an open chunk are stopped while leaders change often",
            "STEP_FREQUENT_ELECTIONS",
            "RECOVERY OPEN_CHUNK TWO_STOPPED_SERVERS ONE_USABLE_MEMBER"),
        kept(
            87021236,
            "each new leader must learn that a server is unreachable",
            "STEP_FREQUENT_ELECTIONS",
            "ELECTION UNREACHABLE_SERVER THREE_SERVERS"),
        kept(
            87021247,
            "two disks and a server are lost in turn",
            "COPY TWO_BROKEN_DISKS DEAD_MEMBER ONE_USABLE_MEMBER TARGET_BESIDE_FAILED_DISK"),
        kept(
            4244196,
            "a dead and an unreachable server must be given up between two elections",
            "STEP_FREQUENT_ELECTIONS",
            "RECOVERY UNCERTAIN_MEMBER UNREACHABLE_MEMBER DEAD_MEMBER"),
        kept(
            20063886,
            "an uncertain replica can be copied only to the server whose disk failed",
            "COPY UNCERTAIN_MEMBER ONE_USABLE_MEMBER TARGET_BESIDE_FAILED_DISK"),
        kept(
            1798915619,
            "a chunk recovers from one healthy replica, beside a failed and an unreachable one",
            "RECOVERY ONE_USABLE_MEMBER UNREACHABLE_MEMBER MEMBER_BESIDE_FAILED_DISK"),
        kept(
            2331675,
            "an excess replica in a stripe occupies the only server for a rebuild",
            "I29.verified",
            "REMOVAL IN_STRIPE DRAINING_SERVER",
            "COPY IN_STRIPE DEAD_MEMBER"));
  }

  private static Arguments kept(long seed, String combination, String... moments) {
    return Arguments.of(seed, combination, List.of(moments));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("rareCombinations")
  @Tag("slow")
  void rareCombinationRecovers(long seed, String combination, List<String> moments) {
    Outcome run = LivenessRun.run(seed);

    assertThat(run.violation()).as(combination).isEmpty();
    Set<String> reached =
        Sets.union(run.coverage().reached().keySet(), run.coverage().evaluated().keySet());
    for (String moment : moments) {
      assertThat(reached)
          .as("seed %d must reach '%s': find another, or write a scripted test", seed, moment)
          .anyMatch(one -> WORDS.splitToList(one).containsAll(WORDS.splitToList(moment)));
    }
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
