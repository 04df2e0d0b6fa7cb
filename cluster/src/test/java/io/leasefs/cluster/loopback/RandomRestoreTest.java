package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@link RandomRestores} as an ordinary user, on three secure masters. A failure prints its
 * seed and steps. To repeat it, give the nightly test {@code -Drestore.seed=N -Drestore.runs=1}.
 */
@Tag("slow")
@Timeout(600)
class RandomRestoreTest {
  private static final Identity USER = new Identity("alice", Role.USER, List.of("alice"));
  private static final int STEPS = 150;

  private static MiniCluster cluster;
  private static int runs;

  @TempDir Path home;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    MountTest.requireFuse();
    List<String> flags = new ArrayList<>(MiniConfig.leaseTtl(Duration.ofSeconds(5).toNanos()));
    flags.addAll(List.of("--replication", "1", "--console-access", "write"));
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 1, flags, List.of())
                .withMasters(3)
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void restoreIsExactOrNamesWhatIsNot() throws IOException {
    assertThat(run(1)).isGreaterThan(50);
  }

  @Tag("nightly")
  @ParameterizedTest
  @MethodSource("seeds")
  void withManySeeds(long seed) throws IOException {
    assertThat(run(seed)).isPositive();
  }

  static LongStream seeds() {
    String ci = System.getenv("LEASEFS_CI_SEED");
    long first =
        Long.getLong(
            "restore.seed", ci == null ? Instant.now().getEpochSecond() : Long.parseLong(ci));
    return LongStream.range(first, first + Integer.getInteger("restore.runs", 24));
  }

  private long run(long seed) throws IOException {
    String root = "/run" + ++runs;
    try (LeaseFs admin = cluster.connect()) {
      for (String directory : List.of(root, root + ".to")) {
        admin.mkdir(directory);
        admin.setOwner(directory, USER.name(), USER.name());
      }
    }
    try (Interfaces interfaces = new Interfaces(cluster, USER, home);
        LeaseFs fs = interfaces.connect()) {
      return new RandomRestores(interfaces, fs, root, seed).run(STEPS, RandomRestoreTest::failOver);
    }
  }

  /**
   * The master that the last call has killed comes back only now, so that a single run needs no
   * restart.
   */
  private static void failOver() {
    cluster.masters().stream().filter(master -> !master.isAlive()).forEach(cluster::restart);
    cluster.leader().kill();
  }
}
