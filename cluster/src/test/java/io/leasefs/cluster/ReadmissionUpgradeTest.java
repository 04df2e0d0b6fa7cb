package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts real servers on a directory in which the released version, out of file descriptors, marked
 * every replica as failed: six closed files, and a log with 96 acknowledged records and one more
 * whose outcome was unknown.
 */
@Tag("slow")
class ReadmissionUpgradeTest {
  @Test
  void intactReplicasAreReadmitted(@TempDir Path directory) throws Exception {
    Process tar = new ProcessBuilder("tar", "xzf", "-").directory(directory.toFile()).start();
    try (var archive = getClass().getResourceAsStream("/released/d52ed6d-marked-failed.tar.gz");
        var input = tar.getOutputStream()) {
      archive.transferTo(input);
    }
    assertThat(tar.waitFor()).isZero();
    Path data = directory.resolve("data");
    for (String server : List.of("cs1", "cs2", "cs3")) {
      assertThat(data.resolve(server + "/disk")).content().contains("failed e 12 13 14 15 16 17");
    }
    MiniConfig config =
        MiniConfig.in(data, 3, List.of(), List.of()).withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs files = cluster.connect()) {
      cluster.awaitHealthy(Duration.ofMinutes(2));
      for (int i = 1; i <= 6; i++) {
        assertThat(read(files, "/src/" + i)).isEqualTo(lines(3_000 * i));
      }
      try (var log = files.recordAppender("/log")) {
        log.append("new\n".getBytes(UTF_8));
      }
      assertThat(read(files, "/log")).isIn(lines(96) + "new\n", lines(97) + "new\n");
    }
  }

  private static String lines(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(i -> i + "\n").collect(Collectors.joining());
  }

  private static String read(LeaseFs files, String path) throws IOException {
    try (var in = files.newInputStream(path)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
