package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class UpgradeCommandTest {
  @ParameterizedTest
  @CsvSource({"1, 8, 3", "2, 9, 4", "3, 10, 5", "4, 11, 6"})
  void finalizingRaisesTheLevelAndEveryDirectoryFormat(
      String level, int masterFormat, int chunkserverFormat) throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1, "--initial-feature-level", level)) {
      Shell shell = cluster.shell();
      var master = cluster.masterFolder().resolve("VERSION");
      var chunkserver = cluster.folder("cs1").resolve("VERSION");
      shell.run("mkdir", "/d").mustBe(0);
      assertThat(shell.run("status").mustBe(0).out())
          .contains("level " + level, "ready for 'leasefs upgrade finalize'");
      assertThat(shell.run("node", "ls").mustBe(0).out()).contains("(up to level 5)");
      assertThat(master).content().startsWith("format: " + masterFormat + "\n");
      awaitFormat(chunkserver, chunkserverFormat);

      assertThat(shell.run("upgrade", "finalize").mustBe(0).out())
          .contains("from " + level + " to 5");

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
