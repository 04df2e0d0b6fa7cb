package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code demo --here} on a cluster that holds a user's files. */
@Tag("slow")
@Tag("nightly")
@Timeout(300)
class DemoHereTest {
  @TempDir Path home;

  private Shell shell(MiniCluster cluster) {
    return new Shell(
        Map.of("HOME", home.toString(), "LEASEFS_MASTER", cluster.masterAddress().toString()));
  }

  private MiniCluster start(int nodes, String... chunkServerFlags) throws Exception {
    return MiniCluster.start(
        MiniConfig.in(
                home.resolve("cluster"),
                nodes,
                List.of("--lease-ttl", "5s"),
                List.of(chunkServerFlags))
            .withJvmFlags("-XX:TieredStopAtLevel=1"));
  }

  @Test
  void leavesExistingFilesAloneAndSaysHowToRestartTheServer() throws Exception {
    try (MiniCluster cluster = start(3, "--allow-faults")) {
      Shell shell = shell(cluster);
      shell.run("mkdir", "/demo").mustBe(0);
      shell.pipe(new byte[] {'a'}, "put", "-", "/demo/file").mustBe(0);
      shell.pipe(new byte[] {'b'}, "put", "-", "/demo-2").mustBe(0);

      CommandLineRun demo = shell.run("demo", "failover", "--here");

      // The exit code also depends on time limits, which this test is not about.
      assertThat(demo.out())
          .as(demo.err())
          .contains("files go to /demo-3.", "lost 0", "replicas equal")
          .doesNotContain("nothing was acknowledged")
          .containsPattern("(?s)Killing (cs\\d) .*mini restart \\1.*docker compose start \\1");
      assertThat(shell.run("cat", "/demo/file", "/demo-2").mustBe(0).out()).isEqualTo("ab");
    }
  }

  @Test
  void namesTheVariableAndWritesNothingIfFaultsAreNotAllowed() throws Exception {
    try (MiniCluster cluster = start(1)) {
      assertThat(shell(cluster).run("demo", "failover", "--here").mustBe(5).err())
          .contains("LEASEFS_ALLOW_FAULTS=true");
      shell(cluster).run("stat", "/demo").mustBe(3);
    }
  }
}
