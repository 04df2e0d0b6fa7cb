package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("slow")
class TrashExpiryTest {
  @Test
  void restartsWithALowerSettingKeepTheTrash() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1)) {
      Shell shell = cluster.shell();
      shell.run("touch", "/report").mustBe(0);
      shell.run("rm", "/report").mustBe(0);

      for (int restart = 0; restart < 2; restart++) {
        cluster.stopMaster();
        cluster.startMaster("--trash-expiry", "1s");
        cluster.awaitNodes(1);
        Thread.sleep(3_000); // The master expires entries once a second.
        assertThat(shell.run("trash", "ls").mustBe(0).out()).contains("/report");
      }

      cluster.stopMaster();
      Files.delete(cluster.masterFolder().resolve("trash-expiry"));
      cluster.startMaster("--trash-expiry", "1s");
      while (shell.run("trash", "ls").mustBe(0).out().contains("/report")) {
        Thread.sleep(100); // Only that file has kept the entry.
      }
    }
  }
}
