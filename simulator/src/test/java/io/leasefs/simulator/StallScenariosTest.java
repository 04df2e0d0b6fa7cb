package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.simulator.workload.ScriptedMount;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mount writes while all chunkservers are frozen. Leases last 10 s and timeouts 20 s. */
class StallScenariosTest {
  @AutoClose private final Script script = Script.withTtl(1, 3, 10 * SECOND);
  private final ScriptedMount mount = new ScriptedMount(script.world, script.clientHost(1).begin());
  private final FileStatus directory = await(mount.mkdir(new FilePath("/d")));

  @ParameterizedTest
  @CsvSource({"4, 10", "25, 10", "4, 1000000", "25, 1000000"})
  void writeWaitsForTheServers(int stalledSeconds, int bytes) {
    stall(stalledSeconds);
    assertWriteWaits(bytes);
  }

  @Test
  void newLeaderWaitsForServersThatItHasNeverHeardFrom() {
    stall(15);
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    assertWriteWaits(10);
  }

  @Test
  void writeTimesOutIfTheServersStayAway() {
    stall(4);
    assertThat(failureOfSave()).hasFieldOrPropertyWithValue("code", ErrorCode.TIMED_OUT);
  }

  @Test
  void serversThatWereShutDownAreNotAwaited() {
    script.world.chunkServers().nodes().forEach(script::stop);
    assertThat(failureOfSave()).hasFieldOrPropertyWithValue("code", ErrorCode.TOO_FEW_SERVERS);
  }

  private void stall(int seconds) {
    script.pass(2 * SECOND);
    script.world.chunkServers().nodes().forEach(node -> node.host().freeze());
    script.pass(seconds * SECOND);
  }

  private void assertWriteWaits(int bytes) {
    CompletableFuture<?> saved = save(bytes);
    CreateFile withChunk =
        new CreateFile(
            Script.FILE, true, 3, 1 << 20, script.swarm.durability(), 0644, true, Optional.empty());
    CompletableFuture<?> created =
        mount
            .router()
            .change("create", (master, id) -> master.create(id, withChunk, Locality.UNKNOWN));
    CompletableFuture<?> reserved =
        mount
            .router()
            .change(
                "reserve",
                (master, id) -> master.reserveChunks(id, 1, 3, List.of(), Locality.UNKNOWN));
    script.pass(5 * SECOND);
    assertThat(List.of(saved, created, reserved)).noneMatch(CompletableFuture::isDone);
    script.heal();
    await(CompletableFuture.allOf(saved, created, reserved));
    assertThat(await(mount.stat(directory, "f")).lengthBytes()).isEqualTo(bytes);
  }

  private Throwable failureOfSave() {
    return await(save(10).handle((_, failure) -> failure.getCause()));
  }

  private CompletableFuture<?> save(int bytes) {
    return mount
        .create(directory, "f", bytes)
        .thenCompose(file -> file.sync().thenCompose(_ -> file.release()));
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(60 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
