package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class SpareChunksTest {
  private static final int MIB = 1 << 20;

  @Test
  void streamContinuesInASpareAndLeavesNoUnusedOne() throws Exception {
    byte[] data = new byte[6 * MIB];
    new Random(1).nextBytes(data);
    try (InProcessCluster cluster = InProcessCluster.start(3);
        LeaseFs fs = cluster.client()) {
      try (FileWriter writer = fs.create("/f", CreateOptions.DEFAULT.withChunkBytes(4 * MIB))) {
        writer.write(data, 0, 2 * MIB);
        writer.flush();
        awaitStoredChunks(cluster, 2);
        assertThat(fs.layout("/f").chunks()).hasSize(1);
        writer.write(data, 2 * MIB, 4 * MIB);
        writer.flush();
        awaitStoredChunks(cluster, 3);
      }
      awaitStoredChunks(cluster, 2);
      assertThat(fs.layout("/f").chunks()).hasSize(2);
      assertThat(cluster.shell().run("events").mustBe(0).out()).containsOnlyOnce("spare=true");
      try (FileReader reader = fs.open("/f")) {
        ByteBuffer content = ByteBuffer.allocate(data.length);
        assertThat(reader.read(0, content)).isEqualTo(data.length);
        assertThat(content.array()).isEqualTo(data);
      }
    }
  }

  private static void awaitStoredChunks(InProcessCluster cluster, int count)
      throws InterruptedException {
    while (dataFiles(cluster.masterFolder().getParent().toFile()).distinct().count() != count) {
      Thread.sleep(10);
    }
  }

  /** Tolerates files that are deleted meanwhile. */
  private static Stream<String> dataFiles(File file) {
    File[] children = file.listFiles();
    return children == null
        ? Stream.of(file.getName()).filter(name -> name.endsWith(".data"))
        : Stream.of(children).flatMap(SpareChunksTest::dataFiles);
  }
}
