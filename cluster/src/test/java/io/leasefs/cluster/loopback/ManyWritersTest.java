package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.LeaseFsMain;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One client process with a small heap overloads a default mini-cluster. */
@Tag("slow")
@Tag("nightly")
@Timeout(600)
class ManyWritersTest {
  private static final int WRITERS = 1_000;

  /** Too large for the small-file path. Together the files are larger than the client's heap. */
  private static final int FILE_BYTES = Integer.getInteger("leasefs.writerKiB", 320) << 10;

  private static final int WRITE_BYTES = 16 << 10;

  @TempDir Path directory;

  @Test
  void thousandConcurrentWritersFitASmallHeap() throws Exception {
    try (MiniCluster cluster =
        MiniCluster.start(MiniConfig.in(directory.resolve("cluster"), 3, List.of(), List.of()))) {
      List<String> command =
          Programs.command(
              List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError"),
              List.of(cluster.masterAddress().toString(), Integer.toString(FILE_BYTES)));
      command.set(command.indexOf(LeaseFsMain.class.getName()), Writers.class.getName());
      command.set(command.indexOf("-cp") + 1, System.getProperty("java.class.path"));
      Path log = directory.resolve("writers.log");
      Process writers =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        int exit = writers.waitFor();
        assertThat(exit).as(Files.readString(log)).isZero();
      } finally {
        writers.destroyForcibly();
      }
      assertThat(cluster.ended()).isEmpty();
      assertContent(cluster);
    }
  }

  @Test
  void thousandOpenFilesSurviveTheLossOfAServer() throws Exception {
    try (MiniCluster cluster =
            MiniCluster.start(MiniConfig.in(directory, 3, List.of(), List.of()));
        LeaseFs files = cluster.connect();
        ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      List<FileWriter> writers = new ArrayList<>();
      for (int file = 0; file < WRITERS; file++) {
        writers.add(files.create("/f" + file));
        append(writers.getLast(), 1);
      }

      cluster.chunkServers().getLast().kill();
      List<Future<?>> results = new ArrayList<>();
      writers.forEach(writer -> results.add(threads.submit(() -> append(writer, 2))));
      for (Future<?> result : results) {
        result.get();
      }

      for (int file = 0; file < WRITERS; file++) {
        writers.get(file).close();
        try (var reader = files.open("/f" + file)) {
          assertThat(reader.stream().readAllBytes()).containsExactly(1, 2);
        }
      }
    }
  }

  private static void append(FileWriter writer, int value) {
    writer.write(value);
    writer.flush();
  }

  private static void assertContent(MiniCluster cluster) throws IOException {
    try (LeaseFs files = cluster.connect()) {
      for (int file = 0; file < WRITERS; file++) {
        assertThat(files.stat("/f" + file).lengthBytes()).isEqualTo(FILE_BYTES);
      }
      for (int file = 0; file < WRITERS; file += 37) {
        byte[] expected = new byte[FILE_BYTES];
        new SplittableRandom(file).nextBytes(expected);
        try (var reader = files.open("/f" + file)) {
          assertThat(reader.stream().readAllBytes()).isEqualTo(expected);
        }
      }
    }
  }

  /** The client process. Its arguments are the master's address and the size of each file. */
  static final class Writers {
    private Writers() {}

    public static void main(String[] arguments) throws Exception {
      int fileBytes = Integer.parseInt(arguments[1]);
      CyclicBarrier allOpen = new CyclicBarrier(WRITERS);
      try (LeaseFs files = LeaseFs.connect(LeaseFsConfig.of(arguments[0]));
          ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
        List<Future<?>> results = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
          int file = i;
          results.add(threads.submit(() -> write(files, file, fileBytes, allOpen)));
        }
        for (Future<?> result : results) {
          result.get();
        }
      }
    }

    private static long write(LeaseFs files, int file, int fileBytes, CyclicBarrier allOpen)
        throws Exception {
      SplittableRandom random = new SplittableRandom(file);
      byte[] buffer = new byte[WRITE_BYTES];
      try (FileWriter writer = files.create("/f" + file, CreateOptions.DEFAULT)) {
        allOpen.await();
        while (writer.written() < fileBytes) {
          random.nextBytes(buffer);
          writer.write(buffer);
        }
        return writer.written();
      }
    }
  }
}
