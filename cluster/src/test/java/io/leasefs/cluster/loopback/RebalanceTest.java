package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.command.Waiting;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerId;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A fifth chunkserver joins four that hold data; all are real processes. */
@Tag("slow")
@Tag("nightly")
class RebalanceTest {
  private static final int FILES = 100;

  @Test
  void aFifthServerReachesTheMeanUsage(@TempDir Path directory) throws Exception {
    MiniConfig config =
        MiniConfig.in(directory, 5, List.of(), List.of()).withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs client = cluster.connect()) {
      Shell shell =
          new Shell(
              Map.of(
                  "LEASEFS_MASTER",
                  cluster.masterAddress().toString(),
                  "HOME",
                  directory.toString()));
      ServerId fifth = new ServerId("cs5");
      LeaseFs.join(client.admin().drain(fifth, false));
      for (int i = 0; i < FILES; i++) {
        try (var out = client.newOutputStream("/f" + i)) {
          out.write(content(i));
        }
      }
      LeaseFs.join(client.admin().drain(fifth, true));
      new Waiting("reports", 30_000_000_000L).until(() -> reported(client).size() == 3 * FILES);

      assertThat(shell.run("rebalance", "--dry-run").mustBe(0).out())
          .contains("would move", "within the threshold");
      assertThat(usage(client)).doesNotContainKey(fifth);

      shell.run("rebalance", "--rate", "1KiB", "--no-wait").mustBe(0);
      shell.run("rebalance", "--dry-run").mustFail(4, "already running");
      shell.run("rebalance", "--threshold", "0").mustFail(2, "--threshold");
      shell.run("rebalance", "--rate", "0").mustFail(2, "rate");
      assertThat(shell.run("rebalance", "--stop").mustBe(0).out())
          .containsPattern("stopped: moved [01] replica");

      assertThat(shell.run("rebalance").mustBe(0).out()).contains("within the threshold");
      new Waiting("deletion of the moved replicas", 30_000_000_000L)
          .until(() -> reported(client).size() == 3 * FILES);
      Map<ServerId, Long> usage = usage(client);
      long mean = usage.values().stream().mapToLong(Long::longValue).sum() / 5;
      assertThat(usage.values())
          .hasSize(5)
          .allSatisfy(bytes -> assertThat(bytes).isBetween(mean * 9 / 10, mean * 11 / 10));
      for (int i = 0; i < FILES; i++) {
        List<Location> locations = chunk(client, i).locations();
        assertThat(locations).hasSize(3);
        assertThat(locations.stream().map(Location::rack).distinct()).hasSizeGreaterThan(1);
        try (var in = client.newInputStream("/f" + i)) {
          assertThat(in.readAllBytes()).isEqualTo(content(i));
        }
      }
      assertThat(shell.run("rebalance").mustBe(0).out()).contains("moved 0 replicas");
    }
  }

  /** Some files are small enough for packs, and some are not. */
  private static byte[] content(int file) {
    byte[] bytes = new byte[100_000 + file % 10 * 25_000];
    new Random(file).nextBytes(bytes);
    return bytes;
  }

  private static ChunkLayout chunk(LeaseFs client, int file) {
    return client.layout("/f" + file).chunks().getFirst();
  }

  /** The sealed replicas that the chunkservers say they store. */
  private static List<AdminApi.KnownReplica> reported(LeaseFs client) {
    return IntStream.range(0, FILES)
        .mapToObj(file -> LeaseFs.join(client.admin().chunk(chunk(client, file).handle())))
        .flatMap(status -> status.replicas().stream())
        .filter(replica -> replica.state() == Heartbeat.ReplicaState.SEALED)
        .toList();
  }

  private static Map<ServerId, Long> usage(LeaseFs client) {
    return reported(client).stream()
        .collect(
            Collectors.toMap(
                AdminApi.KnownReplica::server, AdminApi.KnownReplica::lengthBytes, Long::sum));
  }
}
