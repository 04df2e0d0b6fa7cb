package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A log that was created from a backup of term 3. */
@Tag("slow")
@Timeout(120)
class RestoredLogTest {
  private static final ServerId SELF = new ServerId("m1");

  @TempDir private Path folder;
  @TempDir private Path backups;
  private Path file;

  @BeforeEach
  void restore() throws IOException {
    file = backups.resolve("backup");
    writeBackup("c1");
    Backups.restore(file, SELF, folder);
  }

  @Test
  void repeatedRestoreKeepsLaterEntries() throws IOException {
    long restored = OfflineReplay.of(folder).index();
    lead().close();
    long later = OfflineReplay.of(folder).index();
    Backups.restore(file, SELF, folder);
    Files.delete(file);
    Backups.restore(file, SELF, folder);
    assertThat(OfflineReplay.of(folder).index()).isEqualTo(later).isGreaterThan(restored);
  }

  @Test
  void anotherBackupIsRefused() throws IOException {
    writeBackup("c2");
    assertThatThrownBy(() -> Backups.restore(file, SELF, folder))
        .hasMessageContaining("holds a log");
    assertThatThrownBy(() -> Backups.restore(backups.resolve("misspelled"), SELF, folder))
        .hasMessageContaining("holds a log");
  }

  @Test
  void formerMastersGetNoReplyEvenAfterManyElections() {
    long term = 100_000;
    try (RatisOperationLog log = lead()) {
      RaftServer server = FormerMasters.refusedBy(log.division().getRaftServer());
      var append = AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).build();
      var install = InstallSnapshotRequestProto.newBuilder().setLeaderTerm(term).build();
      var vote = RequestVoteRequestProto.newBuilder().setCandidateTerm(term).build();
      assertThatThrownBy(() -> server.appendEntriesAsync(append).join())
          .hasMessageContaining("before a restore");
      assertThatThrownBy(() -> server.installSnapshot(install))
          .hasMessageContaining("before a restore");
      assertThatThrownBy(() -> server.requestVote(vote)).hasMessageContaining("before a restore");
    }
  }

  private void writeBackup(String cluster) throws IOException {
    ReplicatedState state = new ReplicatedState();
    state.apply(1, 3, new Operation.FoundCluster(cluster, 0, FeatureLevel.NEWEST));
    Backups.write(state, TermIndex.valueOf(3, 1), file);
  }

  private RatisOperationLog lead() {
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    RatisOperationLog log =
        RatisOperationLog.open(
            RatisSettings.alone(SELF, folder),
            new ReplicatedState(),
            (_, cause) -> ready.completeExceptionally(cause));
    log.onRole(role -> {
      if (role.ready()) {
        ready.complete(true);
      }
    });
    ready.join();
    return log;
  }
}
