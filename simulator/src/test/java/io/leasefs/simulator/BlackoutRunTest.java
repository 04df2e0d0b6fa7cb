package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BlackoutRunTest {
  /** The settings are part of the digest, which must not depend on the JVM. */
  @Test
  void settingsListTheFaultsInFixedOrder() {
    Outcome outcome = new BlackoutRun(28, null, /* maxEvents= */ 0).run();

    assertThat(outcome.drawn()).contains("faults=[POWER_CUT, POWER_OUT]");
  }
}
