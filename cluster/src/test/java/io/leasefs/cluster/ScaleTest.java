package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Many files on real server processes with small heaps. */
@Tag("slow")
@Tag("nightly")
@Timeout(400)
class ScaleTest {
  private static final CreateOptions OPTIONS = CreateOptions.DEFAULT.withParents(true);
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path directory;

  @Test
  void hundredThousandFilesFitSmallHeapsAndSurviveACrash() throws IOException {
    int count = 100_000;
    try (MiniCluster cluster = start("-Xmx96m")) {
      try (LeaseFs files = cluster.connect();
          BulkWriter writer = files.bulkWriter()) {
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
          puts.add(writer.put(path(i), ByteBuffer.wrap(content(i)), OPTIONS));
        }
        puts.forEach(CompletableFuture::join);
      }
      assertThat(cluster.ended()).isEmpty();
      cluster.servers().forEach(ServerChild::kill);
      cluster.restartAll();
      assertStored(cluster, count, 97);
    }
  }

  private MiniCluster start(String heap) throws IOException {
    return MiniCluster.start(
        MiniConfig.in(directory, 3, List.of(), List.of())
            .withJvmFlags(heap, "-XX:TieredStopAtLevel=1"));
  }

  private static void assertStored(MiniCluster cluster, int count, int step) throws IOException {
    cluster.awaitHealthy(LIMIT);
    try (LeaseFs files = cluster.connect()) {
      assertThat(LeaseFs.join(files.admin().status()).files()).isEqualTo(count);
      for (int i = count - 1; i >= 0; i -= step) {
        try (var in = files.open(path(i))) {
          assertThat(in.stream().readAllBytes()).as(path(i)).isEqualTo(content(i));
        }
      }
    }
    assertThat(cluster.ended()).isEmpty();
  }

  private static String path(int file) {
    return "/d" + file / 1000 + "/f" + file;
  }

  private static byte[] content(int file) {
    return (file + " ").repeat(100).getBytes(UTF_8);
  }
}
