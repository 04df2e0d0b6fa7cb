package io.leasefs.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.io.IOException;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class LeaseFsExtensionTest {
  @RegisterExtension
  static final LeaseFsExtension LEASEFS = new LeaseFsExtension(1, "--replication", "1");

  @RepeatedTest(2)
  void testsShareFilesAndStartWithAllServersRunning(
      LeaseFs files, MiniCluster cluster, RepetitionInfo repetition) throws IOException {
    assertThat(cluster.ended()).isEmpty();
    if (repetition.getCurrentRepetition() == 1) {
      try (var out = files.create("/shared")) {
        out.write(42);
      }
    }
    try (var in = files.open("/shared")) {
      assertThat(in.stream().readAllBytes()).containsExactly(42);
    }
    cluster.chunkServers().getFirst().kill();
  }
}
