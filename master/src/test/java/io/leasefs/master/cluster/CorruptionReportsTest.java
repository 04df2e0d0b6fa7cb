package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CorruptionReportsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(0x51c);
  private static final ServerId SERVER = new ServerId("cs1");

  private final CorruptionReports told = new CorruptionReports();

  private static Optional<ReplicaReport> copy(long replica, ReplicaState state) {
    return Optional.of(
        new ReplicaReport(
            new ChunkSpec(CHUNK, new FileId(7), 64 << 20, Durability.REPLICATED),
            new ReplicaId(replica),
            new DiskId("d1"),
            state,
            1,
            1,
            0,
            0,
            0,
            Optional.empty(),
            false,
            false));
  }

  @Test
  void retriedReadAddsNoNewReport() {
    assertThat(told.isNew(CHUNK, SERVER, copy(1, ReplicaState.OPEN), 3)).isTrue();
    assertThat(told.isNew(CHUNK, SERVER, copy(1, ReplicaState.OPEN), 3)).isFalse();
    assertThat(told.isNew(CHUNK, SERVER, copy(1, ReplicaState.OPEN), 4)).isTrue();
    assertThat(told.isNew(CHUNK, new ServerId("cs2"), Optional.empty(), 3)).isTrue();
    assertThat(told.isNew(CHUNK, new ServerId("cs2"), Optional.empty(), 3)).isFalse();
  }

  @Test
  void anotherCopyInItsPlaceIsNewAndOneThatItsServerCallsDamagedIsNot() {
    assertThat(told.isNew(CHUNK, SERVER, copy(1, ReplicaState.OPEN), 3)).isTrue();
    assertThat(told.isNew(CHUNK, SERVER, copy(2, ReplicaState.OPEN), 3)).isTrue();
    assertThat(told.isNew(CHUNK, SERVER, copy(2, ReplicaState.DAMAGED), 9)).isFalse();
  }

  @Test
  void theOldestAreForgotten() {
    for (long block = 0; block <= CorruptionReports.MAX_REPORTS; block++) {
      assertThat(told.isNew(CHUNK, SERVER, Optional.empty(), block)).isTrue();
    }
    assertThat(told.isNew(CHUNK, SERVER, Optional.empty(), CorruptionReports.MAX_REPORTS))
        .isFalse();
    assertThat(told.isNew(CHUNK, SERVER, Optional.empty(), 0)).isTrue();
  }
}
