package io.leasefs.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QuantitiesTest {
  @ParameterizedTest
  @ValueSource(strings = {"0s", "1500ms", "90s", "1m", "1h", "150m", "1d", "60h"})
  void settingIsShownAsItWasTyped(String typed) {
    assertThat(Quantities.exactDuration(Quantities.parseDuration(typed) / 1_000_000))
        .isEqualTo(typed);
  }
}
