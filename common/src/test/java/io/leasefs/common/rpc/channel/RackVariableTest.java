package io.leasefs.common.rpc.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class RackVariableTest {
  @Test
  void refusesANameThatNoChunkserverCanHave() {
    assertThat(LocalHost.rackIn(Map.of())).isEmpty();
    assertThat(LocalHost.rackIn(Map.of("LEASEFS_RACK", " r1\r"))).isEqualTo("r1");
    assertThatThrownBy(() -> LocalHost.rackIn(Map.of("LEASEFS_RACK", "r1\nr2")))
        .hasMessage("LEASEFS_RACK: the rack's name contains a control character");
  }
}
