package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The server with a file's only replica runs out of a resource; nothing is lost or marked. */
@Tag("slow")
@Tag("nightly")
@Timeout(200)
class ResourceLimitsTest {
  @TempDir Path directory;
  private Path data;
  private Processes processes;
  private InProcessCluster cluster;
  private LeaseFs files;
  private final byte[] record = new byte[100_000];

  @BeforeEach
  void startMaster() throws Exception {
    new Random(1).nextBytes(record);
    data = Files.createDirectory(directory.resolve("data"));
    processes = new Processes(directory);
    cluster = InProcessCluster.start(0);
    files = LeaseFs.connect(LeaseFsConfig.of(List.of(cluster.masterAddress())));
  }

  @AfterEach
  void stop() {
    processes.close();
    files.close();
    cluster.close();
  }

  @Test
  void survivesALowDescriptorLimitAndHavingNoneLeft() throws Exception {
    String pid = Long.toString(startChunkserver("prlimit", "--nofile=256").pid());
    List<RecordAppender> open = new ArrayList<>();
    for (int i = 0; i < 130; i++) {
      open.add(createWithOneRecord("/f" + i));
    }
    assertThat(processes.log("cs")).doesNotContain("Too many open files");

    assertThat(Processes.succeeds("prlimit", "--pid", pid, "--nofile=8:256")).isTrue();
    var pending = open.stream().map(file -> file.appendAsync(ByteBuffer.wrap(record))).toList();
    processes.awaitLog("cs", "Too many open files");
    assertThat(Processes.succeeds("prlimit", "--pid", pid, "--nofile=256:256")).isTrue();
    pending.forEach(CompletableFuture::join);

    open.forEach(RecordAppender::close);
    for (int i = 0; i < open.size(); i++) {
      assertRecords("/f" + i, 2);
    }
  }

  @Test
  void survivesAFullDiskUnderAGermanLocale() throws Exception {
    assumeTrue(
        Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo"))
            && Processes.succeeds(
                "localedef", "-i", "de_DE", "-f", "UTF-8", directory + "/de_DE.UTF-8"),
        "needs the locales package");
    assumeTrue(
        Processes.succeeds("unshare", "-rm", "mount", "-t", "tmpfs", "none", data.toString()),
        "needs user namespaces");
    Process server =
        startChunkserver(
            "unshare",
            "-rm",
            "sh",
            "-c",
            "mount -t tmpfs -o size=200m none \"$0\" && exec \"$@\"",
            data.toString(),
            "env",
            "LOCPATH=" + directory,
            "LC_ALL=de_DE.UTF-8",
            "LANGUAGE=de");
    Path filler = Path.of("/proc/" + server.pid() + "/root" + data, "filler");
    try (RecordAppender records = createWithOneRecord("/log")) {
      int[] count = {1};
      // The server refuses writes once it has noticed that space is low; retry if it was faster.
      processes.await(
          "a write finds the disk full",
          () -> {
            long free = filler.getParent().toFile().getUsableSpace();
            assertThat(free).isBetween(1L, 200L << 20);
            assertThat(
                    Processes.succeeds(
                        "fallocate", "-l", Long.toString(free - 32_768), filler.toString()))
                .isTrue();
            CompletableFuture<?> pending = records.appendAsync(ByteBuffer.wrap(record));
            count[0]++;
            Thread.sleep(1_000);
            Files.delete(filler);
            pending.get();
            return processes.log("cs").contains(".data: Auf dem Gerät ist kein Speicherplatz");
          });
      assertRecords("/log", count[0]);
    }
  }

  private Process startChunkserver(String... wrapper) throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "LC_ALL=C.UTF-8"));
    command.addAll(List.of(wrapper));
    Process server =
        processes.start(
            "cs",
            command,
            List.of(),
            List.of(
                "chunkserver",
                "--name",
                "cs1",
                "--listen",
                "127.0.0.1:0",
                "--master",
                cluster.masterAddress().toString(),
                "--data",
                data.toString(),
                "--end-with-input"));
    processes.await(
        "the server is live", () -> LeaseFs.join(files.admin().status()).nodesLive() == 1);
    return server;
  }

  private RecordAppender createWithOneRecord(String path) {
    files.touch(path, CreateOptions.DEFAULT.withReplication(1).withChunkBytes(4 << 20), 0);
    RecordAppender records = files.recordAppender(path);
    records.append(record);
    return records;
  }

  private void assertRecords(String path, int count) throws IOException {
    try (InputStream in = files.newInputStream(path)) {
      for (int i = 0; i < count; i++) {
        assertThat(in.readNBytes(record.length)).as(path).isEqualTo(record);
      }
      assertThat(in.read()).isEqualTo(-1);
    }
  }
}
