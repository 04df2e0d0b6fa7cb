package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.Mount;
import io.leasefs.fuse.MountOptions;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.fuse.kernel.LocalAccounts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real mounts in this JVM. They need root and libfuse. */
@Tag("slow")
@Timeout(120)
class MountTest {
  @TempDir Path directory;

  @BeforeAll
  static void requireFuse() {
    try {
      FuseSession.prepare().close();
    } catch (LeaseFsException missing) {
      abort(missing.getMessage());
    }
    assumeTrue(LocalAccounts.USERS.ownId() == 0);
  }

  @Test
  void closingABusyMountFlushesAndFreesItWithoutTouchingItsSuccessor() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(3)) {
      for (int round = 0; round < 3; round++) {
        Path file = directory.resolve("f" + round);
        Mount first = open(cluster, Duration.ofSeconds(30));
        Process writer = writeAndStayOpen(file);
        first.unmount();
        try (Mount second = open(cluster, Duration.ofSeconds(30))) {
          first.close();
          assertThat(first.isMounted()).isFalse();
          assertThat(second.isMounted()).isTrue();
          assertThat(file).hasContent("text");
        } finally {
          writer.destroyForcibly().waitFor();
        }
      }
    }
    assertFreed();
  }

  @Test
  void outageFailsTheFlushButNotTheUnmount() throws Exception {
    Mount mount;
    Process writer;
    try (InProcessCluster cluster = InProcessCluster.start(3)) {
      mount = open(cluster, Duration.ofSeconds(3));
      writer = writeAndStayOpen(directory.resolve("f"));
      mount.flush();
    }
    try (mount) {
      send(writer, "lost");
      mount.unmount();
      assertThat(directory).isEmptyDirectory();
      assertThatThrownBy(mount::flush).isInstanceOf(LeaseFsException.class);
    } finally {
      writer.destroyForcibly().waitFor();
    }
    assertFreed();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void removingATreeCanBeUndoneUnlessTheTrashIsSkipped(boolean writeBack, boolean skipTrash)
      throws Exception {
    MountOptions options = TestMountOptions.of("/", writeBack, skipTrash);
    try (InProcessCluster cluster = InProcessCluster.start(3);
        LeaseFs fs = LeaseFs.connect(LeaseFsConfig.of(List.of(cluster.masterAddress())));
        Mount mount =
            Mount.open(LeaseFsConfig.of(List.of(cluster.masterAddress())), directory, options)) {
      shell(
          "mkdir -p t/d; chmod 710 t/d; echo one >t/d/f; ln t/d/f t/g; ln -s g t/s; mkfifo t/p;"
              + " echo two >t/open; exec 3<t/open; rm -r t; test $(cat <&3) = two");
      mount.flush();
      List<String> removed = fs.trash().stream().map(entry -> entry.path().text()).toList();
      if (skipTrash) {
        assertThat(removed).isEmpty();
        return;
      }
      assertThat(removed)
          .containsExactlyInAnyOrder("/t", "/t/d", "/t/d/f", "/t/g", "/t/s", "/t/p", "/t/open");
      removed.forEach(fs::restore); // The newest comes first, and so each directory is there.
      shell(
          "test $(cat t/s) = one; test $(cat t/open) = two; test -p t/p; test t/g -ef t/d/f;"
              + " test $(stat -c %h t/g) = 2; test $(stat -c %a t/d) = 710");
    }
  }

  private void shell(String script) throws Exception {
    Process shell =
        new ProcessBuilder("sh", "-exc", "cd \"$0\"; " + script, directory.toString())
            .redirectErrorStream(true)
            .start();
    String output = shell.inputReader().readAllAsString();
    assertThat(shell.waitFor()).as(output).isZero();
  }

  private Mount open(InProcessCluster cluster, Duration timeout) throws IOException {
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress())).withTimeout(timeout);
    return Mount.open(config, directory, TestMountOptions.withWriteBack("/"));
  }

  /** tee writes to its files in order, so the echo follows the write. */
  private static Process writeAndStayOpen(Path file) throws IOException {
    Process writer = new ProcessBuilder("tee", file.toString(), "/dev/stderr").start();
    send(writer, "text");
    return writer;
  }

  private static void send(Process writer, String text) throws IOException {
    writer.outputWriter().append(text).flush();
    assertThat(writer.getErrorStream().readNBytes(text.length())).asString().isEqualTo(text);
  }

  private static void assertFreed() throws Exception {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith("fuse-")) {
        thread.join();
      }
    }
    for (File descriptor : Objects.requireNonNull(new File("/proc/self/fd").listFiles())) {
      assertThat(descriptor.getCanonicalPath()).isNotEqualTo("/dev/fuse");
    }
  }
}
