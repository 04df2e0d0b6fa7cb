package io.leasefs.cli.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.fake.Layouts;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.CopyName;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.api.AdminApi.QuarantinedCopy;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What is said of chunks and copies, where it is easily said wrong. */
class ChunkRowsTest {
  private static final ChunkLayout OPEN =
      Layouts.chunk(0, 0, 1 << 20, 2, 1, List.of(1, 2, 3), Optional.empty());

  private static String primary(Optional<LeaseStatus> lease) {
    return ChunkCommand.Ls.primary(
        new ChunkStatus(
            OPEN,
            Layouts.FILE,
            Optional.of(Layouts.PATH),
            2,
            3,
            Optional.empty(),
            lease,
            List.of(),
            Optional.empty()));
  }

  private static Optional<LeaseStatus> lease(int holder, boolean revoked) {
    return Optional.of(
        new LeaseStatus(
            OPEN.handle(),
            Optional.of(Layouts.PATH),
            0,
            2,
            0,
            Layouts.server(holder),
            new SessionId(9),
            1_000,
            revoked));
  }

  @Test
  void aLeaseThatIsRunningOutMakesNobodyAPrimary() {
    assertThat(primary(Optional.empty())).isEqualTo("-");
    assertThat(primary(lease(1, false))).isEqualTo("cs1");
    assertThat(primary(lease(1, true))).isEqualTo("- (cs1 running out)");
    assertThat(primary(lease(4, false))).as("no member").isEqualTo("- (cs4 running out)");
  }

  private static QuarantinedCopy quarantined(QuarantineReason reason) {
    return new QuarantinedCopy(
        new CopyName(Layouts.server(1), OPEN.handle()),
        new ReplicaId(1),
        Layouts.FILE,
        ReplicaState.OPEN,
        2,
        0,
        reason,
        -1);
  }

  @Test
  void aCopyThatIsAheadIsOfAFileHere() {
    assertThat(FsckCommand.quarantined(List.of())).isEmpty();
    assertThat(
            FsckCommand.quarantined(
                List.of(
                    quarantined(QuarantineReason.LOST),
                    quarantined(QuarantineReason.AHEAD),
                    quarantined(QuarantineReason.UNKNOWN))))
        .containsExactly(
            "2 replicas are in quarantine, belonging to no known file: see 'leasefs quarantine ls'",
            "1 replica is in quarantine, newer than the master's record: see 'leasefs quarantine"
                + " ls'");
  }

  @Test
  void aCopyWithBadBlocksIsNotGoodThoughItsSumAgrees() {
    ChunkSeal seal = new ChunkSeal(4, 100_000, 0x1234);
    ReplicaReport report =
        new ReplicaReport(
            OPEN.spec(),
            new ReplicaId(1),
            new DiskId("disk1"),
            ReplicaState.SEALED,
            2,
            2,
            4,
            4,
            100_000,
            Optional.of(seal),
            false,
            false);
    for (List<Long> bad : List.of(List.<Long>of(), List.of(1L))) {
      ChecksumCommand.Replica copy =
          new ChecksumCommand.Replica(
              OPEN.handle(),
              Layouts.server(1),
              new ReplicaStatus(report, false, 0, 0x1234, bad),
              seal);
      assertThat(copy.json()).containsEntry("good", bad.isEmpty()).containsEntry("badBlocks", bad);
      assertThat(String.join(" ", copy.cells()).contains("DAMAGED")).isEqualTo(!bad.isEmpty());
    }
  }
}
