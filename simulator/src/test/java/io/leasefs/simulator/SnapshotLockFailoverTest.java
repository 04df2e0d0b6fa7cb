package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.SnapshotLockRules;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A lock among three masters, whose clocks all differ. */
class SnapshotLockFailoverTest {
  private static final long YEAR_MILLIS = 365L * 86_400_000;

  @AutoClose private final Script script = Script.withThreeMasters(1, 3);
  private final ClientStack client = new ClientStack(script.world, script.clientHost(1).begin());

  @Test
  void aLockOutlastsItsLeaderAndAJumpOfAllClocksAndThenEnds() {
    script.world.checks().observe(new SnapshotLockRules(script.loop, true));
    assertThat(send((master, id) -> master.createSnapshot(id, FilePath.ROOT, "s"))).isCompleted();
    assertThat(send((master, id) -> master.lockSnapshot(id, FilePath.ROOT, "s", 30_000)))
        .isCompleted();

    script.pass(15 * SECOND);
    script.world.hosts().forEach(host -> host.setWallStep(YEAR_MILLIS));
    script.world.kill(script.world.masters().leader());
    script.pass(14 * SECOND);
    assertThat(delete().exceptionNow()).hasMessageContaining("is locked for another");

    script.pass(12 * SECOND);
    assertThat(delete()).isCompleted();
  }

  private CompletableFuture<Void> delete() {
    return send((master, id) -> master.deleteSnapshot(id, FilePath.ROOT, "s"));
  }

  private <T> CompletableFuture<T> send(
      BiFunction<MasterApi, RequestId, CompletableFuture<T>> call) {
    CompletableFuture<T> reply = client.router.change("a request", call);
    script.until(10 * SECOND, "the reply", reply::isDone);
    return reply;
  }
}
