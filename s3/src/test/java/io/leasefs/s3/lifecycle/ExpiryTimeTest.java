package io.leasefs.s3.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ExpiryTimeTest {
  private static final long SECOND = 1_000_000_000L;

  private final ExpiryTime time = new ExpiryTime();

  @Test
  void standsStillUntilTheMasterIsAskedAgain() {
    assertThat(time.get(0, () -> 500)).isEqualTo(500);
    assertThat(time.get(9 * SECOND, () -> 900)).isEqualTo(500);
    assertThat(time.get(10 * SECOND, () -> 400)).isEqualTo(400);
  }

  @Test
  void failsUntilTheMasterHasComparedTheClocks() {
    assertThatThrownBy(() -> time.get(0, () -> 0)).hasMessageContaining("clocks");
    assertThat(time.get(1, () -> 500)).isEqualTo(500);
  }
}
