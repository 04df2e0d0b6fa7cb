package io.leasefs.simulator.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.collect.Sets;
import io.leasefs.simulator.MirrorRun;
import io.leasefs.simulator.Outcome;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A mirror between two clusters under faults: a few seeds at each build. */
class MirrorRunTest {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");
  private static final int MAX_SEED = 20;

  @BeforeAll
  static void beQuiet() {
    LOGGER.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOGGER.setLevel(null);
  }

  @Test
  void everyRuleIsEvaluatedAndHolds() {
    Set<String> missing =
        Sets.newHashSet(
            RoundRules.ROUND,
            RoundRules.SWITCH,
            RoundRules.PROMOTE,
            RoundRules.SNAPSHOTS,
            WriteRules.EXCLUSIVE,
            WriteRules.LAG,
            LateSuccessRules.LATE,
            MirrorAudit.WRITES,
            ReadabilityRules.OK,
            ReadabilityRules.READABLE_SWITCH,
            OpennessRules.OPEN,
            TrafficRules.TRAFFIC,
            Protection.PROTECTION,
            MirrorScenario.PROGRESS);

    for (int seed = 1; seed <= MAX_SEED && !missing.isEmpty(); seed++) {
      Outcome run = MirrorRun.run(seed);
      assertThat(run.violation()).as("seed %d: %s", seed, run.drawn()).isEmpty();
      missing.removeAll(run.coverage().evaluated().keySet());
    }

    assertThat(missing).as("rules that no seed has evaluated").isEmpty();
  }

  @Test
  void partThatTheNetworkHasLostMayBeSentAgain() {
    assertThat(MirrorRun.run(2001000212).violation()).isEmpty();
  }

  @Test
  void sameSeedIsTheSameRunUpToItsEventLimit() {
    Outcome traced = MirrorRun.run(1, _ -> {}, Integer.MAX_VALUE, 20_000);

    assertThat(traced.events()).isEqualTo(20_000);
    assertThat(traced.violation()).isEmpty();
    assertThat(MirrorRun.run(1, null, Integer.MAX_VALUE, 20_000)).isEqualTo(traced);
  }
}
