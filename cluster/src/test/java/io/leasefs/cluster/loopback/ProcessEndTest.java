package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How the program ends when its reader goes or its user presses Ctrl-C: real processes. */
@Timeout(60)
@Tag("slow")
@Tag("nightly")
class ProcessEndTest {
  private static InProcessCluster cluster;

  @TempDir Path local;
  private final List<Process> started = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void killLeftovers() {
    started.forEach(Process::destroyForcibly);
  }

  @Test
  void readerThatGoesEarlyEndsTheCommandQuietly() throws Exception {
    byte[] content = new byte[5 << 20];
    new Random(5).nextBytes(content);
    cluster.shell().pipe(content, "put", "-", "/big").mustBe(0);
    Process cat = program("cat", "/big");
    try (InputStream out = cat.getInputStream()) {
      assertThat(out.readNBytes(10)).isEqualTo(Arrays.copyOf(content, 10));
    }
    assertThat(cat.waitFor(40, TimeUnit.SECONDS)).isTrue();
    assertThat(stderr()).isEmpty();
    assertThat(cat.exitValue()).isEqualTo(141);
  }

  @Test
  void followerEndsWithItsReaderAlthoughItHasNothingToPrint() throws Exception {
    String cursor = local.resolve("cursor").toString();
    cluster.shell().run("mkdir", "/followed").mustBe(0);
    cluster.shell().run("changes", "/followed", "--save-cursor", cursor).mustBe(0);
    cluster.shell().run("mkdir", "/followed/new").mustBe(0);
    Process follower =
        program("changes", "/followed", "-f", "--since", Files.readString(Path.of(cursor)));
    try (BufferedReader lines = follower.inputReader()) {
      assertThat(lines.readLine()).endsWith(" /followed/new/");
    }
    assertThat(follower.waitFor(40, TimeUnit.SECONDS)).isTrue();
    assertThat(stderr()).isEmpty();
    assertThat(follower.exitValue()).isEqualTo(141);
  }

  @Test
  void fullDiskBehindStandardOutputIsTold() throws Exception {
    cluster.shell().pipe(new byte[100_000], "put", "-", "/content").mustBe(0);
    for (List<String> verb :
        List.of(
            List.of("cat", "/content"),
            List.of("ls", "/"),
            List.of("simulate", "--seed", "1", "--events", "10"),
            List.of("simulate", "--seed", "1", "--events", "10", "--trace"))) {
      List<String> all = new ArrayList<>(List.of("-m", cluster.masterAddress().toString()));
      all.addAll(verb);
      Process full =
          new ProcessBuilder(Programs.command(List.of(), all))
              .redirectOutput(Path.of("/dev/full").toFile())
              .redirectError(local.resolve("stderr").toFile())
              .start();
      started.add(full);
      assertThat(full.waitFor(40, TimeUnit.SECONDS)).isTrue();
      assertThat(stderr()).contains("standard output: ").contains("hint: ");
      assertThat(stderr().lines()).hasSize(2);
      assertThat(full.exitValue()).isEqualTo(1);
    }
  }

  @Test
  void interruptedPutOfAFolderSaysWhatItHasPut() throws Exception {
    Path many = Files.createDirectory(local.resolve("many"));
    for (int i = 1000; i < 13_000; i++) {
      Files.writeString(many.resolve("f%05d".formatted(i)), "x");
    }
    Process put = program("put", "-r", many.toString(), "/many");
    while (put.isAlive() && cluster.shell().run("stat", "/many/f01020").exit() != 0) {
      LockSupport.parkNanos(50_000_000);
    }
    put.destroy();
    assertThat(put.waitFor(40, TimeUnit.SECONDS)).isTrue();
    Matcher told =
        Pattern.compile("interrupted; (\\d+) files? \\w+ copied, and up to (\\d+) more")
            .matcher(stderr());
    assertThat(told.find()).as(stderr()).isTrue();
    assertThat(stderr()).contains("resume with: leasefs sync " + many + " /many");
    assertThat(put.exitValue()).isEqualTo(143);
    int known = Integer.parseInt(told.group(1));
    int unknown = Integer.parseInt(told.group(2));
    assertThat(cluster.shell().run("ls", "-1", "/many").outLines())
        .hasSizeBetween(known, known + unknown);
  }

  @Test
  void interruptedPutLeavesNothingBehind() throws Exception {
    cluster.shell().run("mkdir", "/interrupted").mustBe(0);
    Process put = program("put", "-", "/interrupted/file");
    try (OutputStream in = put.getOutputStream()) {
      in.write(new byte[3 << 20]); // more than pipes and buffers hold: the put has begun
      in.flush();
      Process kill = new ProcessBuilder("kill", "-INT", Long.toString(put.pid())).start();
      assertThat(kill.waitFor()).isZero();
      assertThat(put.waitFor(40, TimeUnit.SECONDS)).isTrue();
      assertThat(put.exitValue()).isEqualTo(130);
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("Broken pipe"); // of the close: its reader has gone
    }
    cluster.shell().run("stat", "/interrupted/file").mustFail(3, "/interrupted/file");
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (cluster.shell().run("rmdir", "/interrupted").exit() != 0) {
      assertThat(System.nanoTime()).as("the hidden sibling goes").isLessThan(deadline);
      LockSupport.parkNanos(50_000_000);
    }
  }

  @Test
  void chunkserverOfAnotherClusterEndsWithCodeTwoAndOneLine() throws Exception {
    Process server =
        start(
            List.of(
                "chunkserver",
                "--name",
                "stranger",
                "--data",
                local.resolve("data").toString(),
                "--listen",
                "127.0.0.1:0",
                "--master",
                cluster.masterAddress().toString(),
                "--cluster-id",
                "another"));
    assertThat(server.waitFor(40, TimeUnit.SECONDS)).isTrue();
    assertThat(stderr().lines().filter(line -> line.startsWith("leasefs: ")))
        .singleElement()
        .asString()
        .startsWith("leasefs: chunkserver: stranger belongs to cluster another, not to ");
    assertThat(server.exitValue()).isEqualTo(2);
  }

  @Test
  void masterWhoseCheckpointIsCutSaysSoWithoutAStackTrace() throws Exception {
    String any = "127.0.0.1:0";
    Path data = local.resolve("data");
    List<String> master =
        List.of("master", "--id", "1", "--data", data.toString(), "--listen", any, "--admin", any);
    Process first = start(master);
    assertThat(first.inputReader().readLine()).startsWith("ready ");
    first.destroy();
    assertThat(first.waitFor(40, TimeUnit.SECONDS)).isTrue();
    try (Stream<Path> files = Files.walk(data)) {
      Path checkpoints = files.filter(file -> file.endsWith("sm")).findAny().orElseThrow();
      try (Stream<Path> inside = Files.list(checkpoints)) {
        Path checkpoint = inside.sorted().findFirst().orElse(checkpoints.resolve("snapshot.1_0"));
        Files.write(checkpoint, new byte[0]);
      }
    }
    assertThat(start(master).waitFor()).isEqualTo(7);
    assertThat(stderr()).doesNotContain("\tat ", "read: null").contains("cannot be read: ");
  }

  @Test
  void interruptedAppendSaysWhatIsInTheFile() throws Exception {
    Process append = program("append", "--create", "-", "/appended");
    append.getOutputStream().write(new byte[5]);
    append.getOutputStream().flush();
    while (append.isAlive() && cluster.shell().run("test", "-s", "/appended").exit() != 0) {
      LockSupport.parkNanos(50_000_000);
    }
    assertThat(append.toHandle().destroy()).isTrue();

    assertThat(append.waitFor()).isEqualTo(143);
    assertThat(stderr()).contains("interrupted", "0..4 ", "any from 5 on not in the file");
  }

  @Test
  void interruptedGetRemovesItsPartialFile() throws Exception {
    cluster.shell().pipe(new byte[8 << 20], "put", "-p", "-", "/download/file").mustBe(0);
    Path target = Files.createDirectory(local.resolve("download"));
    try {
      for (String node : cluster.names()) {
        cluster.shell().run("fault", "delay", node, "clients", "2s", "--yes").mustBe(0);
      }
      Process get = program("get", "-r", "/download", local.toString());
      while (get.isAlive() && MoreFiles.listFiles(target).isEmpty()) {
        LockSupport.parkNanos(10_000_000);
      }
      get.destroy();
      assertThat(get.waitFor()).isEqualTo(143);
    } finally {
      cluster.shell().run("fault", "heal").mustBe(0);
    }
    assertThat(target).isEmptyDirectory();
    assertThat(stderr()).contains("interrupted", "leasefs sync --get /download");
  }

  private String stderr() throws IOException {
    return Files.readString(local.resolve("stderr"));
  }

  private Process program(String... arguments) throws IOException {
    List<String> all = new ArrayList<>(List.of("-m", cluster.masterAddress().toString()));
    all.addAll(List.of(arguments));
    return start(all);
  }

  private Process start(List<String> arguments) throws IOException {
    List<String> command = Programs.command(List.of(), arguments);
    Process process =
        new ProcessBuilder(command).redirectError(local.resolve("stderr").toFile()).start();
    started.add(process);
    return process;
  }
}
