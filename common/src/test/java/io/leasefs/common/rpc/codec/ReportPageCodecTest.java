package io.leasefs.common.rpc.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.proto.v1.ReportPageProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReportPageCodecTest {
  private static ReplicaReport replica(long index, ReplicaState state, long committedSerial) {
    long handle = Ordinal.of(1, 5 * index);
    return new ReplicaReport(
        new ChunkSpec(
            new ChunkHandle(handle),
            new FileId(handle - 1),
            64 << 20,
            index % 3 == 0 ? Durability.SYNCED : Durability.REPLICATED),
        new ReplicaId(handle + index % 7),
        new DiskId("disk" + index % 2),
        state,
        3,
        2,
        9,
        committedSerial,
        4096,
        Optional.of(new ChunkSeal(7, 4096, (int) index * 0x9e3779b9)),
        state == ReplicaState.DAMAGED,
        false);
  }

  private static ReportPageProto encode(List<ReplicaReport> replicas) {
    return ReportPageCodec.toProto(new ReportPage(ReportPage.START, ReportPage.END, replicas));
  }

  @Test
  void everyKindOfReplicaSurvivesTheRoundTrip() {
    List<ReplicaReport> replicas = new ArrayList<>();
    for (ReplicaState state : ReplicaState.values()) {
      for (int i = 0; i < 20; i++) {
        replicas.add(replica(100 - replicas.size(), state, i < 15 ? 9 : 8));
      }
    }
    ReportPage page = ReportPageCodec.toModel(encode(replicas));
    assertThat(page.replicas()).containsExactlyInAnyOrderElementsOf(replicas);
    assertThat(page.through()).isEqualTo(ReportPage.END);
  }

  @Test
  void sealedReplicaTakesUnderSixteenBytes() {
    List<ReplicaReport> replicas = new ArrayList<>();
    for (int i = 1; i <= 1000; i++) {
      replicas.add(replica(i, ReplicaState.SEALED, 9));
    }
    assertThat(encode(replicas).getSerializedSize()).isLessThan(16_000);
  }

  @Test
  void columnsOfDifferentLengthsAreRejected() {
    ReportPageProto.Builder page = encode(List.of(replica(1, ReplicaState.SEALED, 9))).toBuilder();
    page.getSealedBuilder(0).clearChecksums();
    assertThatThrownBy(() -> ReportPageCodec.toModel(page.build()))
        .isInstanceOf(LeaseFsException.class);
  }
}
