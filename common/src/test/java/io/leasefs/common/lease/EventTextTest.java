package io.leasefs.common.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EventTextTest {
  @Test
  void waitForALeaseIsNotReportedAsLostReplicas() {
    assertThat(describe(EventKind.CHUNK_UNAVAILABLE, Map.of("waitsFor", "the lease to end")))
        .isEqualTo("writes are paused, waiting for the lease to end");
  }

  @Test
  void newLeaderIsNamed() {
    assertThat(describe(EventKind.MASTER_READY, Map.of())).startsWith("master2 ");
  }

  private static String describe(EventKind kind, Map<String, String> fields) {
    ServerId master = new ServerId("master2");
    return EventText.describe(
        new ClusterEvent(1, master, 0, 0, kind, Optional.of(master), Optional.empty(), 0, fields));
  }
}
