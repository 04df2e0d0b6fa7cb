package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.EXCLUSIVE;
import static io.leasefs.cluster.loopback.KernelStandIn.ME;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.api.SmallFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every way of writing stores a file of up to 1 MiB in one piece, if the cluster allows that. */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class WholeFileLimitTest {
  private static final int MOST = SmallFiles.MAX_PUT_BYTES;
  private static final int PIECE = 128 << 10;
  private static final List<String> CONTENTS =
      List.of(text(SmallFiles.MAX_FILE_BYTES + 1), text(300_000), text(700_001), text(MOST));
  private static final String CHANGES = "WriteFiles|Create.*|Open.*|Close.*|Add.*|Locate.*";

  private static InProcessCluster current;
  private static InProcessCluster unfinalized;

  @TempDir private Path local;

  /** An open file may need one more request, which tells followers that it is written. */
  enum Way {
    STREAM(2),
    PUT(2),
    HANDLE(3),
    COMMAND(1),
    MOUNT(2);

    final int changesPerFile;

    Way(int changesPerFile) {
      this.changesPerFile = changesPerFile;
    }
  }

  @BeforeAll
  static void start() throws Exception {
    current = InProcessCluster.start(1, "--replication", "1");
    unfinalized = InProcessCluster.start(1, "--replication", "1", "--initial-feature-level", "4");
  }

  @AfterAll
  static void stop() {
    current.close();
    unfinalized.close();
  }

  @ParameterizedTest
  @EnumSource
  void filesNeedNoLeaseAndCanBeChangedLater(Way way) throws IOException {
    try (LeaseFs fs = current.client()) {
      // The remainder is for releasing the reservation and ending the session.
      assertThat(write(current, fs, way)).isBetween(1, way.changesPerFile * CONTENTS.size() + 3);
      for (int i = 0; i < CONTENTS.size(); i++) {
        String path = "/" + way + "/" + i;
        assertThat(current.shell().run("lease", "timeline", path).out())
            .contains("recorded no lease");
        try (FileWriter writer = fs.append(path)) {
          writer.write('+');
        }
        try (var channel = fs.newByteChannel(path)) {
          channel.write(US_ASCII.encode("-"));
        }
        assertHolds(fs, path, "-" + CONTENTS.get(i).substring(1) + "+");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void filesAreStreamedUntilTheUpgradeIsFinalized(Way way) throws IOException {
    try (LeaseFs fs = unfinalized.client()) {
      int _ = write(unfinalized, fs, way);
      for (int i = 0; i < CONTENTS.size(); i++) {
        assertHolds(fs, "/" + way + "/" + i, CONTENTS.get(i));
      }
    }
  }

  @Test
  void holesAreKept() throws IOException {
    Path file = local.resolve("uploaded");
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.seek(MOST - 1);
      sparse.write('x');
    }
    try (LeaseFs fs = current.client();
        var mount = new KernelStandIn(current)) {
      long dir = delegated(fs, mount, "holes");
      OpenFile open = mount.create(dir, "mounted", EXCLUSIVE);
      mount.write(open, MOST - 1, "x");
      mount.close(open);
      current.shell().run("put", file.toString(), "/holes/uploaded").mustBe(0);
      for (String path : List.of("/holes/mounted", "/holes/uploaded")) {
        assertThat(fs.stat(path).isSparse()).as(path).isTrue();
        assertHolds(fs, path, "\0".repeat(MOST - 1) + "x");
      }
    }
  }

  @Test
  void filesThatOutgrowAMountsMemorySideBySideStayWhole() throws IOException {
    String content = text(MOST + PIECE);
    try (LeaseFs fs = current.client();
        var mount = new KernelStandIn(current)) {
      long dir = delegated(fs, mount, "wide");
      List<OpenFile> files =
          IntStream.range(0, 6).mapToObj(i -> mount.create(dir, "" + i, EXCLUSIVE)).toList();
      writeInPieces(mount, files, content);
      for (int i = 0; i < files.size(); i++) {
        assertHolds(fs, "/wide/" + i, content);
      }
    }
  }

  /** Writes the contents into a new directory, and returns the number of changes at the master. */
  private int write(InProcessCluster cluster, LeaseFs fs, Way way) throws IOException {
    try (var mount = new KernelStandIn(cluster)) {
      long dir = way == Way.MOUNT ? delegated(fs, mount, way.name()) : ROOT;
      if (way != Way.MOUNT) {
        fs.mkdir("/" + way);
      }
      int before = changes(cluster);
      for (int i = 0; i < CONTENTS.size(); i++) {
        String path = "/" + way + "/" + i;
        byte[] bytes = CONTENTS.get(i).getBytes(US_ASCII);
        switch (way) {
          case STREAM -> {
            try (FileWriter writer = fs.create(path)) {
              writer.write(bytes);
            }
          }
          case PUT -> {
            try (AtomicPut put = fs.put(path, CreateOptions.DEFAULT, false)) {
              put.writer().write(bytes);
              var _ = put.commit();
            }
          }
          case HANDLE -> {
            try (FileHandle handle = fs.handles().create(path, CreateOptions.DEFAULT)) {
              handle.write(0, ByteBuffer.wrap(bytes));
            }
          }
          case COMMAND -> Files.write(local.resolve("" + i), bytes);
          case MOUNT ->
              writeInPieces(mount, List.of(mount.create(dir, "" + i, EXCLUSIVE)), CONTENTS.get(i));
        }
      }
      if (way == Way.COMMAND) {
        cluster.shell().run("sync", local.toString(), "/" + way).mustBe(0);
      }
      return changes(cluster) - before;
    }
  }

  private static void writeInPieces(KernelStandIn mount, List<OpenFile> files, String content) {
    for (int at = 0; at < content.length(); at += PIECE) {
      for (OpenFile file : files) {
        mount.write(file, at, content.substring(at, Math.min(at + PIECE, content.length())));
      }
    }
    files.forEach(mount::close);
  }

  private static long delegated(LeaseFs fs, KernelStandIn mount, String name) {
    fs.mkdir("/" + name);
    long dir = mount.fs.lookUp(ROOT, name).inode();
    while (mount.delegations.directories().isEmpty()) {
      mount.fs.makeDirectory(ME, dir, "first", 0755);
      mount.fs.remove(dir, "first", 0).join();
    }
    return dir;
  }

  private static int changes(InProcessCluster cluster) {
    return cluster.masterMetrics().get("leasefs.rpc.calls").meters().stream()
        .filter(meter -> String.valueOf(meter.getId().getTag("method")).matches(CHANGES))
        .mapToInt(meter -> (int) meter.measure().iterator().next().getValue())
        .sum();
  }

  private static void assertHolds(LeaseFs fs, String path, String content) throws IOException {
    try (var in = fs.newInputStream(path)) {
      assertThat(in.readAllBytes()).as(path).isEqualTo(content.getBytes(US_ASCII));
    }
  }

  private static String text(int length) {
    return new String(new Random(length).ints(length, 'a', 'z').toArray(), 0, length);
  }
}
