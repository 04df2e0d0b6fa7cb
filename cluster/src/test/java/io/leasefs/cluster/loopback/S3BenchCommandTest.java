package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(180)
class S3BenchCommandTest {
  @TempDir Path home;

  @Test
  void measuresEveryRowAndDeletesItsVersionedBucket() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(3)) {
      String master = cluster.masterAddress().toString();
      Shell shell = new Shell(Map.of("HOME", home.toString(), "LEASEFS_MASTER", master));
      String command =
          "bench s3 --objects 3 --threads 2 --duration 1ms --warm-up 1ms --size 1KiB --versioning";

      assertThat(shell.run(command.split(" ")).mustBe(0).outLines())
          .extracting(line -> line.substring(0, line.indexOf(' ')))
          .hasSize(12)
          .doesNotHaveDuplicates()
          .contains("get-4k", "delete", "copy");
      assertThat(shell.run("ls", "/").mustBe(0).out()).doesNotContain("leasefs-bench");
    }
  }
}
