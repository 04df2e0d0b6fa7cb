package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.edge.Disk;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.start.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A chunkserver with several data directories loses only the replicas of the one that breaks. */
@Tag("slow")
@Timeout(180)
class SeveralDirectoriesTest {
  private static final int FILES = 12;

  @TempDir Path root;

  private ServerProcess start(String master, String extra) throws Exception {
    return ChunkServerMain.within(
        List.of(
            "--name",
            "cs3",
            "--listen",
            "127.0.0.1:0",
            "--master",
            master,
            "--data",
            root.resolve("a").toString(),
            "--extra-data",
            extra));
  }

  private static byte[] content(int file) {
    byte[] bytes = new byte[300_000];
    new Random(file).nextBytes(bytes);
    return bytes;
  }

  /** Counts replicas with a data file. Lists names only, since the server may be removing files. */
  private long replicas(String directory) throws IOException {
    Disk disk = new LocalDisk(root.resolve(directory));
    long count = 0;
    for (String fan : disk.list("chunks")) {
      count += disk.list("chunks/" + fan).stream().filter(name -> name.endsWith(".data")).count();
    }
    return count;
  }

  @Test
  void replicasOfABrokenDirectoryAreRestoredOnTheOthers() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(2);
        LeaseFs client = cluster.client()) {
      String master = cluster.masterAddress().toString();
      String extra = root.resolve("b") + "," + root.resolve("c");
      try (var _ = start(master, extra)) {
        cluster.awaitNodes(3);
        for (int file = 0; file < FILES; file++) {
          try (FileWriter writer = client.create("/f" + file)) {
            writer.write(content(file));
          }
        }
        assertThat(List.of(replicas("a"), replicas("b"), replicas("c"))).doesNotContain(0L);

        Files.move(root.resolve("b"), root.resolve("b.lost"));
        Files.writeString(root.resolve("b"), "not a directory");
        while (replicas("a") + replicas("c") < FILES) {
          Thread.sleep(100);
        }
      }
      Files.writeString(root.resolve("a/disk"), "corrupt");

      try (var _ = start(master, extra)) {
        while (replicas("c") < FILES) {
          Thread.sleep(100);
        }
        cluster.shell().run("--timeout", "60s", "wait", "--for", "healthy").mustBe(0);
        cluster.stopChunkServer("cs1");
        cluster.stopChunkServer("cs2");
        for (int file = 0; file < FILES; file++) {
          try (FileReader reader = client.open("/f" + file)) {
            assertThat(reader.stream().readAllBytes()).isEqualTo(content(file));
          }
        }
      }
    }
  }

  @Test
  void overlappingDirectoriesAreRefusedBeforeAnythingIsCreated() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1)) {
      assertThatThrownBy(
              () -> start(cluster.masterAddress().toString(), root.resolve("a/inner").toString()))
          .hasMessageContaining("overlap");
      assertThat(root).isEmptyDirectory();
    }
  }
}
