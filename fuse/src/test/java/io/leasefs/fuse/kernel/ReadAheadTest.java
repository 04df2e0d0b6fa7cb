package io.leasefs.fuse.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadAheadTest {
  @Test
  void namesTheSettingOfSmallAndLargeMinorNumbers() {
    assertThat(ReadAhead.setting(42)).hasToString("/sys/class/bdi/0:42/read_ahead_kb");
    assertThat(ReadAhead.setting(0x10002c)).hasToString("/sys/class/bdi/0:300/read_ahead_kb");
  }
}
