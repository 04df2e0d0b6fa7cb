package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChunkServerConfigTest {
  @Test
  void onlyASmallHeapLowersThePayloadInFlight() {
    ChunkServerConfig config =
        ChunkServerConfig.of(
            new ServerId("cs1"), "r1", "boot", List.of(ServerAddress.parse("m1:9800")));

    assertThat(config.forHeap(256 << 20)).isEqualTo(config);
    assertThat(config.forHeap(120 << 20).flightBytes()).isEqualTo(20 << 20);
  }
}
