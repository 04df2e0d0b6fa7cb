package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code leasefs mirror switch --dry-run}, between directories of one cluster. */
@Tag("slow")
@Timeout(120)
class SwitchDryRunTest {
  private static InProcessCluster cluster;

  @TempDir Path home;
  private Shell shell;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(4);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void saveContext() {
    shell = new Shell(Map.of("HOME", home.toString()));
    run("context add dr " + cluster.masterAddress()).mustBe(0);
  }

  @Test
  void listsWhatTheStandbyLacksAndChangesNothing() {
    run("mkdir -p /a/sub/deep").mustBe(0);
    run("mirror run /a dr:/b --once").mustBe(0);
    List<String> settings =
        List.of(
            "quota set --files 10 DIR/sub/deep",
            "snapshot schedule DIR/sub --every 1h --keep 1d",
            "ec set rs-2-2 DIR/sub");
    settings.forEach(line -> run(line.replace("DIR", "/a")).mustBe(0));

    assertThat(run("mirror switch /a dr:/b --dry-run").mustBe(0).out())
        .contains(
            "dr:/b/sub/deep: its quota (none) is not that of the source (10 files)",
            "dr:/b/sub: its snapshot schedule (none)",
            "dr:/b/sub: its erasure policy (none)",
            "not checked: S3 keys",
            "the switch would be accepted; 3 findings");
    assertThat(run("mirror status dr:/b -o jsonl").out())
        .contains("\"role\":\"standby\"", "\"round\":1,");

    settings.forEach(line -> run(line.replace("DIR", "/b")).mustBe(0));
    assertThat(run("mirror switch /a dr:/b --dry-run -o jsonl").mustBe(0).out())
        .contains("\"refused\":false", "\"findings\":[]");
  }

  @Test
  void aStandbyWithoutRoomIsRefused() {
    run("mkdir -p /big/one").mustBe(0);
    run("mirror run /big /small --once").mustBe(0);
    run("quota set --files 2 /small").mustBe(0);
    run("mkdir /big/two /big/three").mustBe(0);

    assertThat(run("mirror switch /big /small --dry-run").mustBe(10).out())
        .contains("refused: /small: its quota (2 files) has no room");
  }

  @Test
  void aStandbyWithOneServerIsToldWhatItCannotWriteOrRead() throws Exception {
    try (InProcessCluster other = InProcessCluster.start(1, "--replication", "1")) {
      run("context add far " + other.masterAddress()).mustBe(0);
      shell.pipe(new byte[1], "--context", "dr", "put", "-p", "-", "/g/precious").mustBe(0);
      run("mirror run dr:/g far:/g --once").mustBe(0);
      String dryRun = "mirror switch dr:/g far:/g --dry-run";
      assertThat(run(dryRun).mustBe(0).out()).contains("0 findings");

      run("--context dr defaults set --replication 2 /g").mustBe(0);
      assertThat(run(dryRun + " -o jsonl").mustBe(0).out())
          .contains("\"kind\":\"replication\"", "1 live chunkserver, so writes would fail");

      other.stopChunkServer(other.names().getFirst());

      for (int i = 0; i < 100 && !run(dryRun).out().contains("precious"); i++) {
        Thread.sleep(200);
      }
      assertThat(run(dryRun).mustBe(10).out()).contains("refused: far:/g: ", "(precious)");
    }
  }

  @Test
  void aDefaultOfMoreReplicasThanTheStandbyHasServersIsListed() {
    run("mkdir -p /h/fits /h/wide/inherits").mustBe(0);
    run("defaults set --replication 4 /h/fits").mustBe(0);
    run("defaults set -R --replication 5 /h/wide").mustBe(0);
    run("mirror run /h dr:/i --once").mustBe(0);

    assertThat(run("mirror switch /h dr:/i --dry-run").mustBe(0).out())
        .contains(
            "dr:/i/wide: its default is 5 replicas, but its cluster has 4 live chunkservers, so"
                + " new files would be under-replicated",
            "1 finding");
  }

  @Test
  void wrongArgumentsAreNamed() {
    run("mkdir /c /e").mustBe(0);
    run("mirror switch /c /d --dry-run").mustFail(3, "/c: is not mirrored");
    run("mirror run /c /d --once").mustBe(0);
    run("mirror run /e /f --once").mustBe(0);

    run("mirror switch /c /f --dry-run").mustFail(4, "/c: is mirrored with /d");
    run("mirror switch /c /d --source-keys x --standby-keys y").mustFail(2, "--dry-run");
    run("mirror switch /c /d --dry-run --source-keys x --standby-keys y")
        .mustFail(2, "is not a readable file");
  }

  private CommandLineRun run(String line) {
    return shell.run(line.split(" ", -1));
  }
}
