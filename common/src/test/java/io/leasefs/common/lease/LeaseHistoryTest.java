package io.leasefs.common.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaseHistoryTest {
  private final LeaseHistory history = new LeaseHistory();

  private void grant(long chunk, long version) {
    history.add(
        new ClusterEvent(
            1,
            new ServerId("m1"),
            version,
            0,
            EventKind.LEASE_GRANTED,
            Optional.of(new ServerId("cs1")),
            Optional.of(new ChunkHandle(chunk)),
            version,
            Map.of()));
  }

  @Test
  void oldestTenuresAreDropped() {
    grant(1, 1);
    for (int version = 1; version <= LeaseHistory.MAX_TENURES + 1; version++) {
      grant(2, version);
    }

    assertThat(history.chunks()).containsExactly(new ChunkHandle(2));
    assertThat(history.tenures(new ChunkHandle(2))).hasSize(LeaseHistory.MAX_TENURES);
    assertThat(history.tenures(new ChunkHandle(2)).get(0).version()).isEqualTo(2);
  }
}
