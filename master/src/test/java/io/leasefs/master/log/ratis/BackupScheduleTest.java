package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Hourly backups of a real log, of which two are kept. */
@Timeout(60)
class BackupScheduleTest {
  private static final ServerId SELF = new ServerId("m1");
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  @TempDir private Path directory;
  private RatisOperationLog log;
  private BackupSchedule schedule;

  @BeforeEach
  void open(@TempDir Path folder) {
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    log =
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
    restart();
  }

  @AfterEach
  void close() {
    log.close();
  }

  @Test
  @Tag("slow")
  void keepsTheLastBackupsOfItsClusterAcrossRestarts(@TempDir Path restored) throws IOException {
    Path foreign = Files.createFile(directory.resolve("leasefs-other-20200101T000000Z.backup"));
    tickAt(0, 59, 60, 120);
    restart();
    tickAt(130);
    schedule.tick(minute(180), "c", false);
    assertThat(files()).containsExactly(file("0100"), file("0200"), foreign);
    assertThat(status()).isEqualTo(new BackupStatus(3_600_000, minute(120).toEpochMilli(), ""));
    Backups.restore(file("0200"), SELF, restored);
    assertThat(LogDirectory.hasLog(restored)).isTrue();
  }

  @Test
  void corruptAndFutureBackupsDisplaceNoOthers() throws IOException {
    tickAt(600, 0, 60);
    byte[] bytes = Files.readAllBytes(file("0100"));
    bytes[bytes.length - 1] ^= 1;
    Files.write(file("0100"), bytes);
    tickAt(120);
    assertThat(file("0000")).exists();
    tickAt(180);
    assertThat(files()).containsExactly(file("0200"), file("0300"), file("1000"));
  }

  @Test
  @Tag("slow")
  void failedBackupIsOverdueUntilItsRetry() throws IOException {
    Files.delete(directory);
    Files.createFile(directory);
    restart();
    tickAt(0);
    assertThat(status().failure()).contains("backup.dir").doesNotContain(directory.toString());
    Files.delete(directory);
    tickAt(4);
    assertThat(status().isOverdue(minute(4).toEpochMilli())).isTrue();
    tickAt(5);
    assertThat(status().failure()).isEmpty();
    assertThat(status().isOverdue(minute(125).toEpochMilli())).isFalse();
  }

  @Test
  void changeOfLeaderIsNoFailureOfTheSchedule() {
    assertThat(BackupSchedule.describe(new IOException(MasterGroup.notLeader()))).isEmpty();
    assertThat(BackupSchedule.describe(new IOException("No space left on device"))).isNotEmpty();
  }

  @Test
  void backupsAreReadAgainInTurn() throws IOException {
    BackupDirectory backups = new BackupDirectory(directory, "c");
    for (int minute = 0; minute < 4; minute++) {
      backups.write(log.group().api(Endpoints::internal), minute(minute));
    }
    for (Path file : files()) {
      Files.writeString(file, "corrupt");
    }
    assertThat(backups.prune(4, minute(9))).contains(minute(3));
    for (int round = 0; round < 2; round++) {
      backups.expireVerdicts();
      assertThat(backups.prune(4, minute(9))).contains(minute(2));
    }
    backups.expireVerdicts();
    assertThat(backups.prune(4, minute(9))).isEmpty();
  }

  private void restart() {
    schedule =
        new BackupSchedule(
            new BackupSchedule.Settings(directory.toString(), Duration.ofHours(1), 2), log.group());
  }

  private void tickAt(int... minutes) {
    for (int minute : minutes) {
      schedule.tick(minute(minute), "c", true);
    }
  }

  private static Instant minute(int minute) {
    return START.plusSeconds(60L * minute);
  }

  private BackupStatus status() {
    return log.group().api(Endpoints::internal).list().join().getFirst().backups();
  }

  private Path file(String time) {
    return directory.resolve("leasefs-c-20300101T" + time + "00Z.backup");
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}
