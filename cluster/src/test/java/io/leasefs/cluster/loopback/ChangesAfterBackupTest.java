package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.common.primitives.Bytes;
import com.google.gson.JsonElement;
import io.leasefs.client.FencedLock;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores a backup after its files have been changed, moved and deleted on real chunkservers. */
@Tag("slow")
@Timeout(300)
class ChangesAfterBackupTest {
  private static final byte[] LARGE = noise(2_500_000);
  private static final byte[] FIRST = "first ".getBytes(UTF_8);
  private static final byte[] SECOND = "second".getBytes(UTF_8);

  @TempDir Path local;
  private InProcessCluster cluster;
  private Shell shell;

  @BeforeEach
  void start() throws Exception {
    cluster = InProcessCluster.start(3);
    shell = cluster.shell();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void everyFileIsReadableOrReported() throws Exception {
    for (String path : List.of("/truncated", "/regrown", "/overwritten", "/deleted")) {
      shell.pipe(LARGE, "put", "-", path).mustBe(0);
    }
    for (String path : List.of("/appended", "/joined", "/rewritten", "/private", "/target")) {
      shell.pipe(FIRST, "put", "-", path).mustBe(0);
    }
    long token;
    try (LeaseFs files = cluster.client()) {
      try (FileWriter kept = files.create("/open");
          FileWriter deleted = files.create("/open-deleted")) {
        for (FileWriter writer : List.of(kept, deleted)) {
          writer.write(FIRST);
          writer.flush();
        }
        shell.run("masters", "backup", local.resolve("backup").toString()).mustBe(0);
        kept.write(SECOND);
      }
      files.concat("/private", List.of("/joined"));
      files.concat("/target", List.of("/rewritten"));
      files.truncate("/truncated", 500_000);
      files.truncate("/regrown", 100);
      token = token(files);
    }
    for (String path : List.of("/appended", "/private", "/regrown")) {
      shell.pipe(SECOND, "append", "-", path).mustBe(0);
    }
    shell.pipe(SECOND, "write", "--offset", "6", "-", "/target").mustBe(0);
    shell.pipe(SECOND, "write", "--offset", "0", "-", "/overwritten").mustBe(0);
    shell.run("rm", "--skip-trash", "--yes", "/deleted", "/open-deleted").mustBe(0);
    // Draining moves every replica to a server that the backup does not know.
    for (String server : List.of("cs4", "cs5", "cs6")) {
      cluster.startChunkServer(server);
    }
    cluster.awaitNodes(6);
    for (String server : List.of("cs1", "cs2", "cs3")) {
      shell.run("--timeout", "90s", "node", "drain", "--wait", server).mustBe(0);
    }
    await(() -> replicaCount(List.of("cs1", "cs2", "cs3")) == 0);

    cluster.stopMaster();
    Files.move(cluster.masterFolder(), cluster.folder("lost"));
    cluster.startMaster("--restore", local.resolve("backup").toString());
    shell.run("mkdir", "/early").mustFail(7, "restored from a backup");
    cluster.stopMaster();
    cluster.startMaster();
    shell.run("mkdir", "/early").mustFail(7, "restored from a backup");
    shell.run("masters", "raise-generation", "--yes").mustBe(0);

    assertContent("/appended", Bytes.concat(FIRST, SECOND));
    assertContent("/open", Bytes.concat(FIRST, SECOND));
    assertContent("/joined", FIRST);
    assertContent("/private", FIRST);
    Set<String> damaged = Set.of("/deleted", "/open-deleted", "/rewritten");
    await(() -> reported().equals(Sets.union(damaged, Set.of("/overwritten"))));
    shell.run("fsck", "--accept-mixed", "/overwritten").mustBe(0);
    assertThat(reported()).isEqualTo(damaged);
    assertContent("/truncated", Arrays.copyOf(LARGE, 500_000));
    assertContent("/regrown", Bytes.concat(Arrays.copyOf(LARGE, 100), SECOND));
    assertContent("/overwritten", Bytes.concat(SECOND, Arrays.copyOfRange(LARGE, 6, LARGE.length)));
    assertThat(shell.run("--timeout", "1s", "cat", "/rewritten").outBytes()).isEmpty();
    try (LeaseFs files = cluster.client()) {
      assertThat(token(files)).isGreaterThan(token);
      files.truncate("/truncated", 1000);
      files.truncate("/deleted", 1000);
      files.truncate("/open-deleted", 0);
    }
    shell.pipe(SECOND, "append", "-", "/open-deleted").mustBe(0);
    assertContent("/open-deleted", SECOND);
    assertContent("/truncated", Arrays.copyOf(LARGE, 1000));
    shell.run("rm", "--skip-trash", "--yes", "/deleted", "/rewritten").mustBe(0);
    shell.run("--timeout", "60s", "wait", "--for", "healthy").mustBe(0);
  }

  private void assertContent(String path, byte[] expected) {
    assertThat(shell.run("cat", path).mustBe(0).outBytes()).as(path).isEqualTo(expected);
  }

  private Set<String> reported() {
    return shell.run("fsck", "--json").json().get(0).getAsJsonArray().asList().stream()
        .map(JsonElement::getAsJsonObject)
        .filter(finding -> !finding.get("severity").getAsString().equals("pending"))
        .map(finding -> finding.get("path").getAsString())
        .collect(Collectors.toSet());
  }

  private long replicaCount(List<String> servers) {
    try (LeaseFs files = cluster.client()) {
      return files.admin().nodes().join().stream()
          .filter(node -> servers.contains(node.server().name()))
          .mapToLong(node -> node.replicas())
          .sum();
    }
  }

  private static long token(LeaseFs files) {
    try (FencedLock lock = files.locks().acquire("job")) {
      return lock.token();
    }
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(200);
    }
  }

  private static byte[] noise(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }
}
