package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts real servers on a cluster directory written by the released version. The archive holds a
 * checkpoint, a log tail, a file in the trash and a file that was open when all servers were
 * killed, together with the expected contents.
 */
@Tag("slow")
class UpgradeTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path directory;
  private final Map<String, byte[]> expected = new TreeMap<>();

  @BeforeEach
  void unpack() throws IOException {
    try (var archive =
        new TarArchiveInputStream(
            new GzipCompressorInputStream(
                UpgradeTest.class.getResourceAsStream("/released/d52ed6d-cluster.tar.gz")),
            UTF_8.name())) {
      for (TarArchiveEntry entry; (entry = archive.getNextEntry()) != null; ) {
        String name = entry.getName();
        if (name.startsWith("expect/")) {
          if (entry.isFile()) {
            expected.put(name.substring("expect".length()), archive.readAllBytes());
          }
        } else if (entry.isDirectory()) {
          Files.createDirectories(directory.resolve(name));
        } else {
          Files.copy(archive, directory.resolve(name));
        }
      }
    }
    assertThat(expected).hasSize(26);
  }

  @Test
  void releasedDataIsReadableAndWritableAcrossACrash() throws IOException {
    try (MiniCluster cluster = MiniCluster.start(config())) {
      assertContents(cluster);
      killDuringMigration(cluster);
      assertContents(cluster);
      try (LeaseFs files = cluster.connect()) {
        assertThat(files.restore("/trashed").lengthBytes()).isEqualTo(21);
        for (String path : List.of("/tree/a/b/f1", "/tree/empty", "/tree/three-chunks", "/open")) {
          byte[] more = "appended after the upgrade\n".getBytes(UTF_8);
          try (FileWriter writer = files.append(path)) {
            writer.write(more, 0, more.length);
          }
          expected.merge(path, more, Bytes::concat);
        }
      }
      cluster.servers().forEach(ServerChild::kill);
      cluster.restartAll();
      assertContents(cluster);
    }
  }

  @Test
  void releasedMasterGrowsToThreeAndCanBeReplaced() throws IOException {
    try (MiniCluster cluster = MiniCluster.start(config().withMasters(3));
        LeaseFs files = cluster.connect()) {
      MastersApi masters = files.admin().masters();
      LeaseFs.join(masters.remove(new ServerId("master1")));
      cluster.master().kill();
      assertContents(cluster);
      files.mkdir("/without-the-first");
      assertThat(LeaseFs.join(masters.list()))
          .extracting(master -> master.id().name())
          .containsExactly("master2", "master3");
    }
  }

  /** Kills everything as soon as a chunkserver starts to pack, then lets the migration finish. */
  private void killDuringMigration(MiniCluster cluster) throws IOException {
    Disk disk = new LocalDisk(cluster.folder().resolve("cs1"));
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (disk.list("packs").isEmpty()) {
      pause(deadline, 1);
    }
    cluster.servers().forEach(ServerChild::kill);
    cluster.restartAll();
    // The chunk of the open file may keep its journal.
    while (journals(disk) > 1) {
      pause(deadline, 200);
    }
  }

  private static long journals(Disk disk) throws IOException {
    long count = 0;
    for (String name : disk.list("chunks")) {
      count +=
          disk.list("chunks/" + name).stream().filter(file -> file.endsWith(".journal")).count();
    }
    return count;
  }

  private static void pause(long deadline, long millis) {
    assertThat(System.nanoTime()).as("the migration makes progress").isLessThan(deadline);
    LockSupport.parkNanos(millis * 1_000_000);
  }

  private MiniConfig config() {
    return MiniConfig.in(
            directory.resolve("data"), 3, List.of("--trash-expiry", "36500d"), List.of())
        .withJvmFlags("-XX:TieredStopAtLevel=1");
  }

  private void assertContents(MiniCluster cluster) throws IOException {
    cluster.awaitHealthy(LIMIT);
    try (LeaseFs files = cluster.connect()) {
      for (Map.Entry<String, byte[]> file : expected.entrySet()) {
        try (FileReader reader = files.open(file.getKey())) {
          assertThat(reader.stream().readAllBytes()).as(file.getKey()).isEqualTo(file.getValue());
        }
      }
    }
  }
}
