package io.leasefs.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SpreadPolicyTest {
  private static final long MILLI = 1_000_000;

  @Test
  void aDistantServerGetsTimeToReachItsRate() {
    SpreadPolicy policy = new SpreadPolicy();
    policy.arrived(8 << 20, 2_000 * MILLI, 2_000 * MILLI, false);
    assertThat(policy.isSettled(MILLI)).isTrue();
    assertThat(policy.isSettled(20 * MILLI)).isFalse();
    policy.arrived(8 << 20, 2_000 * MILLI, 2_000 * MILLI, false);
    assertThat(policy.isSettled(20 * MILLI)).isTrue();
  }
}
