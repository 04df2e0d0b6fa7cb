package io.leasefs.common.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import org.junit.jupiter.api.Test;

class YamlTextTest {
  @Test
  void deepNestingIsRefused() {
    assertThatThrownBy(() -> YamlText.parse("master.conf", "- ".repeat(100_000)))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContainingAll("master.conf", "nested too deeply");
  }
}
