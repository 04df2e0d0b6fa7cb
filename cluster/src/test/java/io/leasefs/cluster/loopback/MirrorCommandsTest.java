package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The output and exit codes of {@code leasefs mirror}, between directories of one cluster. */
@Tag("slow")
@Timeout(120)
class MirrorCommandsTest {
  private static InProcessCluster cluster;

  @TempDir Path home;
  private Shell shell;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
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
  void eachCommandAnswersInJson() {
    createWithFile("/a");
    assertThat(run("mirror run /a dr:/b --once --json").mustBe(0).outLines().getLast())
        .contains("\"event\":\"roundCompleted\"", "\"bytesSent\":2,");
    assertThat(run("client ls --all").mustBe(0).out()).contains("  leasefs mirror run\n");
    assertThat(run("mirror status dr:/b -o jsonl").mustBe(0).out())
        .contains("\"role\":\"standby\"", "\"writable\":false", "\"round\":1,", "\"bytesLeft\":0,");
    assertThat(run("mirror verify /a dr:/b --read -o jsonl").mustBe(0).out())
        .contains("\"differences\":[]");
    assertThat(run("mirror repair /a dr:/b -o jsonl").mustBe(0).out()).contains("\"files\":[]");
    run("mirror repair dr:/b /a").mustFail(2, "dr:/b is not the source");
    run("mirror repair /a dr:/b --older").mustFail(2, "not confirmed");
    for (int i = 0; i < 2; i++) {
      assertThat(run("mirror switch /a dr:/b -o jsonl").mustBe(0).outLines())
          .containsExactly("{\"source\":\"dr:/b\",\"standby\":\"/a\"}");
    }
    run("touch /a/new").mustFail(5, "read-only");
    run("mirror promote /a").mustFail(2, "with its 1 file", "not confirmed");
    assertThat(run("mirror promote /a --yes -o jsonl").mustBe(0).out()).contains("\"asOf\":");
    run("touch /a/new").mustBe(0);
    run("mirror end /a dr:/b").mustFail(2, "its 2 snapshots", "not confirmed");
    assertThat(run("mirror end /a dr:/b --yes --json").mustBe(0).outLines())
        .containsExactly("{\"ended\":\"/a\"}", "{\"ended\":\"dr:/b\"}");
  }

  @Test
  void standbyWithContentIsReplacedOnlyOnRequest() {
    createWithFile("/new");
    createWithFile("/old");
    run("mirror run /new /old").mustFail(4, "/old: is not an empty directory");
    run("mirror run /new /old --replace --yes").mustFail(2, "--replace needs --once");
    run("mirror run /new /old --replace --once").mustFail(2, "the 1 file of /old", "not confirmed");

    CommandLineRun replaced = run("mirror run /new /old --replace --once --yes --json").mustBe(0);

    String kept = replaced.json().getFirst().getAsJsonObject().get("snapshot").getAsString();
    assertThat(run("cat /old/file /old/.snapshot/" + kept + "/file").out()).isEqualTo("/new/old");
    run("mirror run /new /third").mustFail(4, "/new: is mirrored with /old");
  }

  @Test
  void restoreWorksAtTheSourceAndIsRefusedAtTheStandby() {
    createWithFile("/live");
    shell.pipe("old".getBytes(UTF_8), "put", "-", "/live/gone").mustBe(0);
    run("snapshot create /live early").mustBe(0);
    shell.pipe("outside".getBytes(UTF_8), "put", "-", "/outside").mustBe(0);
    run("rm /outside").mustBe(0);
    run("mirror run /live /standby --once").mustBe(0);
    String then = Instant.now().toString();
    run("rm /live/gone").mustBe(0);
    shell.pipe("new".getBytes(UTF_8), "put", "-f", "-", "/live/file").mustBe(0);
    run("mirror run /live /standby --once").mustBe(0);

    String trash = run("trash ls --json").mustBe(0).out();
    for (String arguments :
        List.of(
            "/outside --to /standby/outside",
            "/live/gone --to /standby/gone",
            "/live/file --id early --to /standby/file",
            "/live --id early --to /standby/tree",
            "/live --id early --to /standby",
            "/live --at " + then + " --to /standby")) {
      CommandLineRun refused = run("restore --yes " + arguments);
      refused.mustFail(5, "/standby", "read-only");
      assertThat(refused.err().lines().filter(line -> !line.contains("hint:")))
          .as(arguments)
          .hasSize(1);
    }
    assertThat(run("trash ls --json").out()).isEqualTo(trash);
    run("mirror verify /live /standby --read").mustBe(0);

    run("restore /live/gone").mustBe(0);
    run("restore /live --at " + then).mustBe(0);
    run("restore /outside --to /live/outside").mustBe(0);
    run("mirror run /live /standby --once").mustBe(0);
    run("mirror verify /live /standby --read").mustBe(0);
    assertThat(run("cat /standby/gone /standby/file /standby/outside").out())
        .isEqualTo("old/liveoutside");
  }

  @Test
  void restoreInPlaceIsRefusedAtAFormerSource() {
    createWithFile("/former");
    run("touch /former/gone").mustBe(0);
    run("snapshot create /former early").mustBe(0);
    run("rm /former/gone").mustBe(0);
    shell.pipe("new".getBytes(UTF_8), "put", "-f", "-", "/former/file").mustBe(0);
    run("mirror run /former /next --once").mustBe(0);
    run("mirror switch /former /next").mustBe(0);

    for (String arguments :
        List.of("/former/gone", "/former/file --id early", "/former --id early")) {
      CommandLineRun refused = run("restore " + arguments);
      refused.mustFail(5, "/former", "read-only");
      assertThat(refused.err().lines().filter(line -> !line.contains("hint:")))
          .as(arguments)
          .hasSize(1);
    }
    assertThat(run("cat /former/file").out()).isEqualTo("new");
    run("restore /former/gone --to /rescued").mustBe(0);
    run("restore /former/file --id early --to /next/early").mustBe(0);
    assertThat(run("cat /next/early").out()).isEqualTo("/former");
  }

  @Test
  void badInputPairsNothing() {
    createWithFile("/in");
    run("mirror run in dr:/out").mustFail(2, "'in' is neither /PATH nor CONTEXT:/PATH");
    run("mirror run /in nowhere:/out").mustFail(2, "no context named 'nowhere'");
    run("mirror run /in dr:/in/out").mustFail(2, "overlap in the same cluster");
    run("mirror run /in /out --every 0").mustFail(2, "--every 0: must be from 1s");
    run("mirror run /in /out --max-lag 1m").mustFail(2, "three times --every (1m)");
    run("mirror run /in /out --bwlimit fast").mustFail(2, "--bwlimit: not a size");
    run("mirror run /missing /out").mustFail(3, "/missing");
    run("mirror run /in/file /out").mustFail(4, "/in/file");
    run("touch /plain").mustBe(0);
    run("mirror run /in /plain --once --replace --yes").mustFail(4, "/plain");
    for (String command :
        List.of(
            "status /in",
            "verify /in /out",
            "repair /in /out",
            "switch /in /out",
            "promote /in",
            "end /in")) {
      run("mirror " + command).mustFail(3, "/in: is not mirrored");
    }
    assertThat(run("ls dr:/in").mustBe(2).err()).contains("--context dr", "/in");
    assertThat(run("mirror promote dr:/in").mustBe(3).err()).contains("mirror status dr:/'");
    run("stat /out").mustFail(3, "/out");
  }

  @Test
  void contextIgnoresTheVariablesOfTheCurrentCluster() {
    shell =
        new Shell(
            Map.of(
                "HOME",
                home.toString(),
                "LEASEFS_MASTER",
                "nonsense",
                "LEASEFS_TLS_CA",
                "none.pem"));
    run("mirror status dr:/").mustBe(0);
    run("mirror status /").mustFail(2, "nonsense");
  }

  @Test
  void hintsAreAboutTheNamedClustersAndNotTheCurrentOne() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + silent.getLocalPort();
      run("context add lost " + address + " --timeout 200ms").mustBe(0);
      run("context use dr").mustBe(0);
      for (String command : List.of("status lost:/x", "promote lost:/x", "end lost:/x /x")) {
        assertThat(run("mirror " + command + " --timeout 200ms").mustBe(6).err())
            .contains("no answer from master " + address, "hint: lost:/x is at " + address)
            .doesNotContain("context 'dr'", "context rm");
      }
    }
    assertThat(run("mirror run dr:/absent /copy").mustBe(3).err())
        .contains("dr:/absent: ", "--context NAME ls");
  }

  private void createWithFile(String directory) {
    run("mkdir " + directory).mustBe(0);
    shell.pipe(directory.getBytes(UTF_8), "put", "-", directory + "/file").mustBe(0);
  }

  private CommandLineRun run(String line) {
    return shell.run(line.split(" ", -1));
  }
}
