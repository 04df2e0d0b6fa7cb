package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RangeLocks;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.LockRange;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WhyCommandTest {
  @AutoClose private static InProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(1, "--replication", "1");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void beginsWithALockForWhichAProgramMayBeWaiting(int length) {
    String path = "/locked-" + length;
    cluster.shell().pipe(new byte[length], "put", "-", path).mustBe(0);
    assertThat(why(path).getFirst()).startsWith("nothing is blocked");

    try (LeaseFs fs = cluster.client();
        RangeLocks locks = fs.locks().openRanges(LockOptions.DEFAULT)) {
      LockRange all = new LockRange(1, 1, LockRange.Mode.EXCLUSIVE, 0, Long.MAX_VALUE);
      assertThat(locks.trySet(Delegating.lockName("flock", fs.stat(path).id()), all)).isEmpty();

      List<String> lines = why(path);
      assertThat(lines.getFirst()).contains(" has locked 1 range", "may be waiting");
      assertThat(lines).hasSize(2).noneMatch(line -> line.contains("nothing is blocked"));
    }
  }

  private static List<String> why(String path) {
    return cluster.shell().run("why", path).mustBe(0).outLines();
  }
}
