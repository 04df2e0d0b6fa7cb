package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.command.Waiting;
import io.leasefs.common.model.FilePath;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas, owners and modes on a cluster without TLS. */
class QuotaCommandsTest {
  private static final int MIB = 1 << 20;
  private static InProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void writesStopAtTheLimitAndAFullDirectoryCanShrink() {
    run("mkdir /q").mustBe(0);
    run("quota set --bytes 2MiB /q").mustBe(0);
    run("quota set --files 2 /q").mustBe(0);
    pipe(3 * MIB, "put --chunk-size 1MiB - /big").mustBe(0);
    run("mv /big /q/big").mustFail(9, "/q: quota exceeded");
    run("touch /q/f /q/g").mustBe(0);
    run("mkdir /q/d").mustFail(9, "2 of 2 files");
    assertThat(pipe(3 * MIB, "append - /q/f").mustBe(9).err()).contains("quota exceeded");
    run("truncate -s 10 /q/f").mustBe(0);
    assertThat(run("quota get /q").outLines().getLast())
        .matches(" *10 +2097152 +2 +2 +0 +none +/q");
    run("quota clear /q").mustBe(0);
    run("mv /big /q/big").mustBe(0);
  }

  @Test
  void noCommandWritesMoreThanFits() {
    pipe(10, "put -p - /small/f").mustBe(0);
    assertThat(run("quota set --bytes 100 /small").mustBe(0).err()).isEmpty();
    pipe(200, "append - /small/f").mustBe(9);
    pipe(200, "write --offset 5 - /small/f").mustBe(9);
    pipe(200, "put -f - /small/f").mustBe(9);
    pipe(MIB, "put -f - /small/f").mustBe(9);
    assertThat(run("cat /small/f").outBytes()).hasSize(10);
    pipe(100, "put -f - /small/f").mustBe(0);
  }

  @Test
  void aRefusedCopyNamesItsTarget() {
    run("mkdir /tight").mustBe(0);
    run("quota set --bytes 8MiB /tight").mustBe(0);
    pipe(9 * MIB, "put --chunk-size 16MiB - /source").mustBe(0);
    for (String copy : List.of("put --chunk-size 16MiB - /tight/f", "cp /source /tight/f")) {
      assertThat(pipe(9 * MIB, copy).mustBe(9).err())
          .contains("/tight/f: upload failed, nothing was stored: /tight: quota exceeded")
          .doesNotContain(FilePath.HIDDEN_PREFIX);
    }
    pipe(8 * MIB, "put --chunk-size 16MiB - /tight/f").mustBe(0);
  }

  @Test
  void aRefusedUploadSaysHowMuchIsMissing(@TempDir Path local) throws Exception {
    pipe(18 * MIB, "put -p - /team/old").mustBe(0);
    run("quota set --bytes 20MiB /team").mustBe(0);
    Path file = Files.write(local.resolve("new"), new byte[6 * MIB]);
    assertThat(run("put " + file + " /team/new").mustBe(9).err())
        .contains("of 20971520 bytes used, counting unfinished writes, and at least ")
        .contains("hint: the file has 6.0 MiB, but the quota has room for 2.0 MiB; free 4.0 MiB");
  }

  @Test
  void refusalsAreCountedInAMetric() throws Exception {
    run("mkdir /counted").mustBe(0);
    run("quota set --files 1 --bytes 1 /counted").mustBe(0);
    double before = refusals();
    run("touch /counted/f").mustBe(0);
    assertThat(refusals()).isEqualTo(before);
    run("mkdir /counted/d").mustBe(9);
    assertThat(refusals()).isEqualTo(before + 1);
    pipe(2 * MIB, "append - /counted/f").mustBe(9);
    assertThat(refusals()).isGreaterThan(before + 1);
  }

  private static double refusals() {
    return cluster.masterMetrics().get("leasefs.master.quota.refusals").functionCounter().count();
  }

  @Test
  void statusNamesTheDirectoryWhoseScheduledSnapshotDoesNotFit() throws Exception {
    pipe(10, "put -p - /nightly/f").mustBe(0);
    run("quota set --retained 5 /nightly").mustBe(0);
    run("snapshot schedule /nightly --every 1h --keep 1d").mustBe(0);
    new Waiting("the warning", 30_000_000_000L)
        .until(() -> run("status").out().contains("scheduled snapshot"));
    assertThat(run("status").out())
        .contains("the scheduled snapshot of /nightly failed with QUOTA_EXCEEDED");
    run("snapshot unschedule /nightly").mustBe(0);
  }

  @Test
  void aQuotaThatMayEvictVersionsNeedsConfirmation() {
    pipe(10, "put -p - /versions/f").mustBe(0);
    run("rm /versions/f").mustBe(0);
    run("quota set --retained 10 /versions").mustBe(0);
    assertThat(run("quota set --retained 4 /versions").mustBe(2).err())
        .contains("up to 6", "--yes");
    run("quota set --bytes 4 /versions").mustBe(2);
    run("quota set --retained 4 /versions --yes").mustBe(0);
    run("quota set --files 9 /versions").mustBe(0);
  }

  @Test
  void aRefusedAppendIsKnownNotToBeInTheFile() {
    run("mkdir /logs").mustBe(0);
    run("put - /logs/f").mustBe(0);
    run("quota set --bytes 2 /logs").mustBe(0);
    for (String append : List.of("append - /logs/f", "record - /logs/f")) {
      assertThat(pipe(3, append).mustBe(9).err())
          .contains("quota exceeded")
          .doesNotContain("unknown");
    }
    assertThat(run("cat /logs/f").outBytes()).isEmpty();
  }

  @Test
  void retainedBytesAreShownAndLimited() {
    pipe(10, "put -p - /kept/f").mustBe(0);
    pipe(10, "put - /kept/g").mustBe(0);
    run("quota set --retained 15 /kept").mustBe(0);
    run("quota set --files 5 /kept").mustBe(0);
    run("rm /kept/f").mustBe(0);
    run("rm /kept/g").mustFail(9, "10 of 15 retained bytes used");
    assertThat(run("quota get /kept").outLines().getLast())
        .matches(" *10 +none +1 +5 +10 +15 +/kept");
    assertThat(run("quota get --json /kept").out()).containsPattern("\"trashBytes\": ?10");
    run("quota set --retained much /kept").mustBe(2);
  }

  @Test
  void ownersAndModesAreStoredButNotEnforced() {
    run("mkdir -p --mode 1777 /o/d").mustBe(0);
    assertThat(run("ls -l /o").out()).matches("(?s)drwxrwxrwt +- +\\(admin\\) +\\(admin\\) .*");
    run("chown -R etl:data /o").mustBe(0);
    run("chown :ops /o/d").mustBe(0);
    run("chmod -R a=,+t /o").mustBe(0);
    assertThat(run("stat --format {owner}:{group}:{mode} /o /o/d").outLines())
        .containsExactly("etl:data:1000", "etl:ops:1000");
  }

  @Test
  void badInputIsRefused() {
    run("touch /file").mustBe(0);
    run("quota set --files 1 /file").mustFail(4, "not a directory");
    run("quota get /missing").mustFail(3, "no such");
    run("quota set /").mustFail(2, "no limit");
    run("quota set --files many /").mustFail(2, "--files");
    run("quota set --bytes -1 /").mustBe(2);
    run("chown a/b /file").mustFail(2, "not a user or group name");
    run("chmod 14755 /file").mustFail(2, "not a mode");
  }

  private static CommandLineRun run(String line) {
    return pipe(0, line);
  }

  private static CommandLineRun pipe(int bytes, String line) {
    return cluster.shell().pipe(new byte[bytes], line.split(" ", -1));
  }
}
