package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.fuse.Mount;
import io.leasefs.fuse.MountOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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
 * busy machine can only add requests, and the best of several attempts counts.
 */
@Tag("slow")
@Timeout(120)
class MountRequestsTest {
  private static final int OPERATIONS = 20;
  private static final int ATTEMPTS = 20;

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
    mount = Mount.open(config, mountPoint, MountOptions.of(root).withWriteBack(true));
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
        "echo text >f; ln -sf f link",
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

  /** The bounds are for each operation, after rounding. Other kinds of request have the bound 0. */
  private void assertAtMost(Map<String, Integer> bounds, String preparation, String operations)
      throws Exception {
    Map<String, Long> excessive = new TreeMap<>();
    for (int attempt = 0; attempt == 0 || (attempt < ATTEMPTS && !excessive.isEmpty()); attempt++) {
      excessive.clear();
      shell(preparation);
      Map<String, Long> before = mount.requestCounts();
      shell(operations);
      mount
          .requestCounts()
          .forEach(
              (kind, total) -> {
                long count = total - before.get(kind);
                if (Math.round((double) count / OPERATIONS) > bounds.getOrDefault(kind, 0)) {
                  excessive.put(kind, count);
                }
              });
    }
    assertThat(excessive).as("excessive requests for %d operations", OPERATIONS).isEmpty();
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
