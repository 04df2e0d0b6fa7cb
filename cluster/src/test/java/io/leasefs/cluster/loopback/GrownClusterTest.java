package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class GrownClusterTest {
  @Test
  void filesOfTheFirstHostSurviveItsLoss(@TempDir Path local) throws Exception {
    String content = "only copy\n".repeat(30_000);
    Path file = Files.writeString(local.resolve("file"), content);
    try (InProcessCluster cluster = InProcessCluster.start(1)) {
      Shell shell = cluster.shell();
      shell.run("mkdir", "/d").mustBe(0);
      shell.run("put", "--replication", "1", file.toString(), "/d/file").mustBe(0);
      shell.run("put", "--replication", "1", file.toString(), "/d/old").mustBe(0);
      shell.run("snapshot", "create", "/d", "before").mustBe(0);
      shell.run("rm", "/d/old").mustBe(0);

      cluster.stopMaster();
      cluster.startMaster("--replication-grow");
      cluster.startChunkServer("cs2");
      cluster.startChunkServer("cs3");
      cluster.awaitNodes(3);
      shell.run("wait", "--for", "healthy", "--timeout", "60s").mustBe(0);
      shell.run("fsck").mustBe(0);
      cluster.stopChunkServer("cs1");

      assertThat(shell.run("cat", "/d/file").mustBe(0).out()).isEqualTo(content);
      assertThat(shell.run("cat", "/d/.snapshot/before/old").mustBe(0).out()).isEqualTo(content);
    }
  }
}
