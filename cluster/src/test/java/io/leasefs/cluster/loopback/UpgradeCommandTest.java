package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class UpgradeCommandTest {
  @Test
  void finalizingRaisesTheLevelAndEveryDirectoryFormat() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1, "--initial-feature-level", "1")) {
      Shell shell = cluster.shell();
      var master = cluster.masterFolder().resolve("VERSION");
      var chunkserver = cluster.folder("cs1").resolve("VERSION");
      shell.run("mkdir", "/d").mustBe(0);
      assertThat(shell.run("status").mustBe(0).out())
          .contains("level 1", "ready for 'leasefs upgrade finalize'");
      assertThat(shell.run("node", "ls").mustBe(0).out()).contains("(up to level 2)");
      assertThat(master).content().startsWith("format: 8");
      assertThat(chunkserver).content().startsWith("format: 3");

      assertThat(shell.run("upgrade", "finalize").mustBe(0).out()).contains("from 1 to 2");

      assertThat(shell.run("upgrade", "finalize").mustBe(0).out()).contains("already 2");
      assertThat(shell.run("status").mustBe(0).out())
          .contains("level 2")
          .doesNotContain("finalize");
      assertThat(master).content().startsWith("format: 9");
      while (!Files.readString(chunkserver).startsWith("format: 4")) {
        Thread.sleep(20);
      }
    }
  }
}
