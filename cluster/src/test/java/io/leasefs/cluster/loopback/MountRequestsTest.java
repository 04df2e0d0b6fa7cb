package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.meta.LentNames;
import io.leasefs.fuse.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bounds the kernel's requests for common operations on a real mount. Cached names expire, so a
 * busy machine can only add requests, and the best attempt counts. If the machine is too busy to
 * finish attempts before names expire, only the other kinds of request are checked.
 */
@Tag("slow")
@Timeout(120)
class MountRequestsTest {
  private static final int OPERATIONS = 20;
  private static final int QUICK_ATTEMPTS = 40;
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  /** The requests that follow when cached names and attributes expire. */
  private static final Set<String> AFTER_EXPIRY = Set.of("LOOKUP", "GETATTR", "GETXATTR", "FORGET");

  @AutoClose private static InProcessCluster cluster;

  @TempDir Path mountPoint;
  @TempDir Path local;
  private Mount mount;

  @BeforeAll
  static void startCluster() throws Exception {
    MountTest.requireFuse();
    cluster = InProcessCluster.start(3);
  }

  @BeforeEach
  void mountANewDirectory() throws Exception {
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    String root = "/" + UUID.randomUUID();
    try (LeaseFs client = LeaseFs.connect(config)) {
      client.mkdirs(root + "/a/b/c");
    }
    mount = Mount.open(config, mountPoint, TestMountOptions.withWriteBack(root));
    shell("cd $LOCAL; for i in $(seq $N); do echo text >f$i; done; tar -cf files.tar f*");
  }

  @AfterEach
  void unmount() {
    mount.close();
  }

  /** Older kernels fetch a directory's attributes again after each change in it. */
  @Test
  void unpackingAFile() throws Exception {
    assertAtMost(
        Map.of(
            "LOOKUP",
            1,
            "CREATE",
            1,
            "WRITE",
            1,
            "GETXATTR",
            2,
            "SETATTR",
            3,
            "GETATTR",
            1,
            "FLUSH",
            1,
            "RELEASE",
            1),
        "rm -f f*",
        "tar -xf $LOCAL/files.tar");
  }

  @Test
  void removingAListedFile() throws Exception {
    assertAtMost(
        Map.of("UNLINK", 1, "FORGET", 1, "GETATTR", 1),
        "tar -xf $LOCAL/files.tar; sleep 0.1",
        "rm f*");
  }

  @Test
  void listingAFileWithItsAttributes() throws Exception {
    assertAtMost(Map.of(), "tar -xf $LOCAL/files.tar; sleep 0.1", "stat -c %s f*");
  }

  @Test
  void writing() throws Exception {
    assertAtMost(Map.of("WRITE", 1), "rm -f f", "dd if=/dev/zero of=f bs=4k count=$N");
  }

  @Test
  void readingACachedFileThroughASymbolicLink() throws Exception {
    assertAtMost(
        Map.of("OPEN", 1, "FLUSH", 1, "RELEASE", 1),
        "rm -f f; echo text >f; ln -sf f link",
        "cat $(yes link | head -n $N)");
  }

  @Test
  void findingAMissingNameUnderCacheLeases() throws Exception {
    assertAtMost(Map.of(), "true", "for i in $(seq $N); do test ! -e a/b/c/missing; done");
  }

  @Test
  void findingAMissingNameUnderADelegation() throws Exception {
    assertAtMost(
        Map.of(), "touch f g; sleep 0.1", "for i in $(seq $N); do test ! -e a/b/c/missing; done");
  }

  @Test
  void incrementalBackupFromAMountOfOneSnapshotOpensOnlyChangedFiles() throws Exception {
    shell("echo same >a/same; ln a/same a/b/link; echo old >a/edited; touch -d @5 a/edited");
    // tar compares the change times with its own start, by a clock that can lag by some ticks.
    shell("sleep 0.1");
    assertThat(opensOfBackup()).isEqualTo(3);
    shell("echo new 1<>a/edited; touch -d @5 a/edited");
    assertThat(opensOfBackup()).isEqualTo(1);
    shell("test $(tar -xOf $LOCAL/backup.tar ./a/edited) = new");
  }

  private long opensOfBackup() throws Exception {
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    String root = mount.root().text();
    Path point = Files.createDirectories(local.resolve("snapshot"));
    try (LeaseFs client = LeaseFs.connect(config)) {
      client.snapshots().create(root, "s");
      try (Mount snapshot = Mount.open(config, point, TestMountOptions.of(root + "/.snapshot/s"))) {
        shell(
            """
            list() { find $1/a -printf '%P %i %n %T@ %C@\\n' | sort; }
            test "$(list .)" = "$(list $LOCAL/snapshot)"
            test ! a/same -ef .snapshot/s/a/same
            tar -g $LOCAL/state --no-check-device -cf $LOCAL/backup.tar -C $LOCAL/snapshot .
            """);
        return snapshot.requestCounts().getOrDefault("OPEN", 0L);
      } finally {
        client.snapshots().delete(root, "s");
      }
    }
  }

  /** The bounds are for each operation, after rounding. Other kinds of request have the bound 0. */
  private void assertAtMost(Map<String, Integer> bounds, String preparation, String operations)
      throws Exception {
    Map<String, Long> fewest = new TreeMap<>();
    Map<String, Long> excessive;
    int quickAttempts = 0;
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    do {
      shell(preparation);
      Map<String, Long> before = mount.requestCounts();
      long begun = System.nanoTime();
      shell(operations);
      quickAttempts += System.nanoTime() - begun < LentNames.LOAN_NANOS ? 1 : 0;
      Map<String, Long> counts = new TreeMap<>(mount.requestCounts());
      counts.replaceAll((kind, total) -> total - before.get(kind));
      counts.forEach((kind, count) -> fewest.merge(kind, count, Math::min));
      excessive = above(bounds, counts);
    } while (!excessive.isEmpty() && System.nanoTime() - deadline < 0);
    if (quickAttempts < QUICK_ATTEMPTS) {
      fewest.keySet().removeAll(AFTER_EXPIRY);
      excessive = above(bounds, fewest);
    }
    assertThat(excessive).as("excessive requests for %d operations", OPERATIONS).isEmpty();
  }

  private static Map<String, Long> above(Map<String, Integer> bounds, Map<String, Long> counts) {
    Map<String, Long> excessive = new TreeMap<>();
    counts.forEach((kind, count) -> {
      if (Math.round((double) count / OPERATIONS) > bounds.getOrDefault(kind, 0)) {
        excessive.put(kind, count);
      }
    });
    return excessive;
  }

  private void shell(String commands) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", "cd $MOUNT; " + commands).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "MOUNT",
                mountPoint.toString(),
                "LOCAL",
                local.toString(),
                "N",
                Integer.toString(OPERATIONS)));
    Process process = builder.start();
    List<String> output = process.inputReader().readAllLines();
    assertThat(process.waitFor()).as("%s: %s", commands, output).isZero();
  }
}
