package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class LeaseCommandsTest {
  private static InProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static CommandLineRun run(String line) {
    return cluster.shell().run(line.split(" ", -1));
  }

  private static String ok(String line) {
    return run(line).mustBe(0).out().strip();
  }

  @Test
  void leaseMovesDuringAWriteAndItsHistorySurvivesARestart() throws Exception {
    try (LeaseFs client = cluster.client();
        FileWriter writer = client.create("/moved", CreateOptions.DEFAULT.withReplication(2))) {
      writer.write(new byte[] {'a'});
      writer.flush();
      String first = ok("lease get /moved --wait --primary");
      assertThat(ok("lease get /moved")).contains("lease number").doesNotContain("token");
      assertThat(ok("lease revoke /moved --dry-run"))
          .endsWith("would revoke the lease of " + first);
      assertThat(ok("lease transfer /moved --to " + first)).endsWith("is already the primary");
      run("lease transfer /moved --to cs9").mustFail(3, "cs9: no such chunkserver");
      run("lease transfer /moved --to a/b").mustFail(2, "a/b");

      assertThat(ok("lease revoke /moved")).contains("lease moved from " + first);
      writer.write(new byte[] {'b'});
      writer.flush();
      assertThat(ok("lease transfer /moved --to " + first)).contains(" to " + first);
      writer.write(new byte[] {'c'});
    }
    assertThat(ok("cat /moved")).isEqualTo("abc");
    run("lease revoke /moved").mustFail(3, "has no primary");
    run("lease get /moved --wait --timeout 200ms").mustBe(6);

    cluster.stopMaster();
    cluster.startMaster();
    cluster.awaitNodes(3);
    assertThat(ok("lease timeline /moved").lines())
        .filteredOn(line -> line.startsWith("gap"))
        .hasSize(2);
  }

  @Test
  void uploadTakesPrecedenceOverTheFileThatItReplaces() {
    cluster.shell().pipe(new byte[] {1}, "put", "-", "/replaced").mustBe(0);
    try (LeaseFs client = cluster.client();
        AtomicPut put = client.put("/replaced", CreateOptions.DEFAULT, true)) {
      put.writer().write(new byte[(int) InProcessCluster.CHUNK_BYTES + 1]);
      put.writer().flush();

      assertThat(ok("lease get /replaced --primary")).matches("cs[1-3]");
      assertThat(ok("lease timeline /replaced")).startsWith("file of 2 chunks");
      run("lease get /").mustBe(4);
    }
  }

  @Test
  void missingConfigurationFileIsNamed(@TempDir Path home) {
    Shell shell = new Shell(Map.of("LEASEFS_CONFIG", home + "/typo.yaml"));

    shell.run("lease", "ls").mustFail(2, "typo.yaml, which does not exist");
    assertThat(shell.run("-m", cluster.masterAddress().toString(), "lease", "ls").mustBe(0).err())
        .contains("typo.yaml, which does not exist");
  }
}
