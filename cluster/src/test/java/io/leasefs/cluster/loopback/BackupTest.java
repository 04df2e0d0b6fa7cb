package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.master.MasterMain;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An online backup replaces a lost master directory. */
@Tag("slow")
@Timeout(300)
class BackupTest {
  @TempDir Path directory;

  @Test
  void restoredMasterServesTheFilesOfTheBackup() throws Exception {
    Path backup = directory.resolve("backup");
    Path data = directory.resolve("restored");
    try (MiniCluster cluster =
        MiniCluster.start(
            MiniConfig.in(
                    directory, 1, List.of("--replication", "1", "--lease-ttl", "3s"), List.of())
                .withJvmFlags("-XX:TieredStopAtLevel=1"))) {
      String address = cluster.masterAddress().toString();
      Shell shell = new Shell(Map.of("HOME", directory.toString(), "LEASEFS_MASTER", address));
      byte[] content = {1, 2, 3};
      shell.pipe(content, "put", "-", "/before").mustBe(0);
      shell.run("mkdir", "/tiered").mustBe(0);
      shell.pipe(content, "put", "-", "/tiered/file").mustBe(0);
      shell
          .run("snapshot schedule /tiered --every 1s --keep 2s --every 366d --keep 732d".split(" "))
          .mustBe(0);
      while (snapshots(shell).size() < 2) {
        Thread.sleep(100);
      }
      List<String> early = snapshots(shell);
      shell.run("masters", "backup", backup.toString()).mustBe(0);
      shell.run("snapshot", "unschedule", "/tiered").mustBe(0);
      shell.run("masters", "backup", backup.toString()).mustFail(4, "already exists");
      for (int i = 0; i < 20; i++) {
        shell.run("mkdir", "/after" + i).mustBe(0);
      }
      shell.pipe(new byte[1 << 20], "put", "-", "/after").mustBe(0);
      cluster.master().kill();

      List<String> restore =
          List.of(
              "--data",
              data.toString(),
              "--listen",
              address,
              "--admin",
              "127.0.0.1:0",
              "--replication",
              "1",
              "--lease-ttl",
              "3s",
              "--restore",
              backup.toString());
      byte[] intact = Files.readAllBytes(backup);
      for (int position : new int[] {10, intact.length - 20}) {
        byte[] corrupt = intact.clone();
        corrupt[position] ^= 1;
        Files.write(backup, corrupt);
        assertThatThrownBy(() -> MasterMain.within(restore)).hasMessageContaining("is corrupt");
      }
      Files.write(backup, intact);
      try (var _ = MasterMain.within(restore)) {
        while (shell.run("masters", "raise-generation", "--yes").exit() != 0) {
          Thread.sleep(100);
        }
        shell.run("wait", "--for", "healthy").mustBe(0);
        assertThat(shell.run("cat", "/before").mustBe(0).outBytes()).isEqualTo(content);
        shell.run("stat", "/after").mustBe(3);
        shell.pipe(content, "put", "-", "/new").mustBe(0);
        assertTiersContinue(shell, early);
        assertThat(shell.run("cat", "/tiered/.snapshot/" + early.getFirst() + "/file").outBytes())
            .isEqualTo(content);
      }
      try (var _ = MasterMain.within(restore)) {
        shell.run("stat", "/new").mustBe(0);
        shell.run("masters", "backup", "-f", backup.toString()).mustBe(0);
      }
      assertThatThrownBy(() -> MasterMain.within(restore)).hasMessageContaining("already exists");
    }
  }

  /** Only the first snapshot belongs to the long tier, so only it outlives the later ones. */
  private static void assertTiersContinue(Shell shell, List<String> early) throws Exception {
    assertThat(shell.run("snapshot", "schedules").out()).containsPattern("1s,366d +2s,732d");
    List<String> before = snapshots(shell);
    while (snapshots(shell).contains(before.getLast())
        || snapshots(shell).contains(early.getLast())) {
      Thread.sleep(100);
    }
    assertThat(snapshots(shell)).contains(early.getFirst()).hasSizeGreaterThan(1);
  }

  /** The oldest first. */
  private static List<String> snapshots(Shell shell) {
    return shell
        .run("snapshot", "ls", "/tiered", "--json")
        .mustBe(0)
        .json()
        .getFirst()
        .getAsJsonArray()
        .asList()
        .stream()
        .map(snapshot -> snapshot.getAsJsonObject().get("name").getAsString())
        .sorted()
        .toList();
  }
}
