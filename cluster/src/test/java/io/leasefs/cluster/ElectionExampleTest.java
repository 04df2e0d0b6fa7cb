package io.leasefs.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.Election;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the published example against three masters, and kills the leading one. */
@Tag("slow")
@Tag("nightly")
@Timeout(240)
class ElectionExampleTest {
  @Test
  void exampleLeadsAfterAHolderThatSurvivedAMasterElection(@TempDir Path directory)
      throws Exception {
    MiniConfig config =
        MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
            .withMasters(3)
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs client = cluster.connect()) {
      Election election = client.locks().election("scheduler");
      FencedLock held = election.campaign("test");
      cluster.leader().kill();
      assertThatThrownBy(
              () -> held.whenLost().get(LockOptions.DEFAULT.ttl().toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
      assertThat(election.leader().map(LockStatus::token)).contains(held.token());

      Process example =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  "../examples/LeaderElection.java",
                  cluster.leader().address().toString(),
                  "alice")
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      try {
        assertThat(example.inputReader().readLine()).isEqualTo("leader: test");
        election.resign();
        String line =
            example
                .inputReader()
                .lines()
                .filter(text -> !text.startsWith("leader:"))
                .findFirst()
                .orElseThrow();
        LockStatus leader = election.leader().orElseThrow();
        assertThat(leader.value()).isEqualTo("alice");
        assertThat(line).isEqualTo("wrote with token " + leader.token());
        example.destroy();
        example.waitFor();
        assertThat(election.leader()).isEmpty();
      } finally {
        example.destroyForcibly();
      }
    }
  }
}
