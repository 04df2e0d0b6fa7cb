package io.leasefs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real servers fail under streams whose chunks are so small that they nearly always have a spare.
 */
@Tag("slow")
@Tag("nightly")
@Timeout(600)
class StreamFailoverTest {
  private static final int MIB = 1 << 20;
  private static final int FILE_MIB = 50;
  private static final int WRITERS = 3;
  private static final int SPARES_BETWEEN_FAULTS = 10;
  private static final Duration TTL = Duration.ofSeconds(4);

  private final List<Future<?>> writers = new ArrayList<>();
  private volatile boolean done;

  @Test
  void streamsKeepEveryByteWhenServersAreKilledOrFrozen(@TempDir Path directory) throws Exception {
    MiniConfig config =
        MiniConfig.in(directory, 4, MiniConfig.leaseTtl(TTL.toNanos()), List.of())
            .withMasters(3)
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs fs = cluster.connect();
        ExecutorService pool = Executors.newFixedThreadPool(WRITERS)) {
      try {
        for (int i = 0; i < WRITERS; i++) {
          int firstFile = i;
          writers.add(pool.submit(() -> writeFiles(fs, firstFile)));
        }
        awaitSpares(cluster);
        for (ServerChild chunkServer : cluster.chunkServers().subList(0, 2)) {
          freezeAndKill(cluster, () -> chunkServer);
          freezeAndKill(cluster, cluster::leader);
        }
      } finally {
        done = true;
      }
      for (Future<?> writer : writers) {
        writer.get();
      }
      cluster.awaitHealthy(Duration.ofMinutes(2));
    }
  }

  private void freezeAndKill(MiniCluster cluster, Supplier<ServerChild> target) throws Exception {
    ServerChild frozen = target.get();
    frozen.freeze();
    Thread.sleep(TTL.plusSeconds(1));
    frozen.thaw();
    awaitSpares(cluster);

    ServerChild killed = target.get();
    killed.kill();
    cluster.restart(killed);
    awaitSpares(cluster);
  }

  private void awaitSpares(MiniCluster cluster) throws Exception {
    long goal = attachedSpares(cluster) + SPARES_BETWEEN_FAULTS;
    while (attachedSpares(cluster) < goal) {
      for (Future<?> writer : writers) {
        if (writer.isDone()) {
          writer.get();
        }
      }
      Thread.sleep(200);
    }
  }

  private static long attachedSpares(MiniCluster cluster) throws IOException {
    long count = 0;
    for (ServerChild master : cluster.masters()) {
      Path file = cluster.directory().resolve(master.name()).resolve("events.jsonl");
      try (Stream<String> events = Files.lines(file)) {
        count += events.filter(event -> event.contains("\"spare\":\"true\"")).count();
      }
    }
    return count;
  }

  private Void writeFiles(LeaseFs fs, int firstFile) throws IOException {
    for (int file = firstFile; !done; file += WRITERS) {
      String path = "/f" + file;
      try (FileWriter writer = fs.create(path, CreateOptions.DEFAULT.withChunkBytes(8 * MIB))) {
        for (int i = 0; i < FILE_MIB; i++) {
          writer.write(block(file, i));
        }
      }
      try (FileReader reader = fs.open(path)) {
        InputStream in = reader.stream();
        for (int i = 0; i < FILE_MIB; i++) {
          assertThat(Arrays.mismatch(in.readNBytes(MIB), block(file, i)))
              .as("first wrong byte in MiB %d of %s", i, path)
              .isEqualTo(-1);
        }
        assertThat(in.read()).as("end of %s", path).isEqualTo(-1);
      }
      fs.delete(path, false, true);
    }
    return null;
  }

  private static byte[] block(long file, int index) {
    byte[] block = new byte[MIB];
    new SplittableRandom(file * FILE_MIB + index).nextBytes(block);
    return block;
  }
}
