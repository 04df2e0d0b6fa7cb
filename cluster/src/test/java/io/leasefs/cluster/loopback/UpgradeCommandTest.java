package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class UpgradeCommandTest {
  @Test
  void finalizingRaisesTheLevelAndEveryDirectoryFormat() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1, "--initial-feature-level", "4")) {
      Shell shell = cluster.shell();
      var master = cluster.masterFolder().resolve("VERSION");
      var chunkserver = cluster.folder("cs1").resolve("VERSION");
      shell.run("mkdir", "/d").mustBe(0);
      assertThat(shell.run("status").mustBe(0).out())
          .contains("level 4", "ready for 'leasefs upgrade finalize'");
      assertThat(shell.run("node", "ls").mustBe(0).out()).contains("(up to level 5)");
      assertThat(master).content().startsWith("format: 11\n");
      assertThat(chunkserver).content().startsWith("format: 6\n");

      assertThat(shell.run("upgrade", "finalize").mustBe(0).out()).contains("from 4 to 5");

      assertThat(shell.run("upgrade", "finalize").mustBe(0).out()).contains("already 5");
      assertThat(shell.run("status").mustBe(0).out())
          .contains("level 5")
          .doesNotContain("finalize");
      assertThat(master).content().startsWith("format: 12\n");
      awaitFormat(chunkserver, 7);
    }
  }

  /** A chunkserver learns the level from the answer to a heartbeat. */
  private static void awaitFormat(Path version, int format) throws Exception {
    while (!Files.readString(version).startsWith("format: " + format + "\n")) {
      Thread.sleep(20);
    }
  }
}
