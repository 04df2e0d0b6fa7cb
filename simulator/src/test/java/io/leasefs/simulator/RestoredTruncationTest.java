package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A backup holds a pending truncation, and the restore finds only a later copy of that chunk. */
class RestoredTruncationTest {
  private static final FilePath DIRECTORY = FilePath.ROOT.child("d");
  private static final FilePath FILE = DIRECTORY.child("f");

  @AutoClose private final Script script = new Script(1, 3);
  private final SimulatedWorld world = script.world;

  @Test
  void copyIsTrimmedAndMayShowLessThanItHadAcknowledged() {
    PlainClient client = newClient();
    await(client.mkdirs(DIRECTORY));
    await(client.put(FILE, ByteBuffer.allocate(3_000)));
    AsyncEditor editor = await(client.openEditor(FILE));
    CompletableFuture<Void> truncated = editor.truncate(1_000);
    script.until(
        SECOND, "the cut is logged", () -> !world.state().read(StateView::fixedChunks).isEmpty());
    var backup = new MasterBackup(world.state(), world.checks().newestTerm(), script.loop.steps());
    await(truncated);
    await(client.router.change("snapshot", (to, id) -> to.createSnapshot(id, DIRECTORY, "s")));
    await(editor.write(0, ByteBuffer.allocate(5_000)));
    await(editor.close());
    await(client.deleteTree(SnapshotApi.path(DIRECTORY, "s")));
    script.pass(20 * SECOND);

    world.masters().restore(backup);
    client = newClient();
    script.pass(2 * world.terms().grantorValidityNanos());
    await(client.router.askAdmin("raise the generation", 0, AdminApi::raiseGeneration));
    script.pass(20 * SECOND);
    await(await(client.openEditor(FILE)).write(1_000, ByteBuffer.allocate(10)));

    assertThat(await(client.read(FILE)).remaining()).isEqualTo(1_010);
    assertThat(script.loop.coverage().reached()).containsKey("ADOPTED_CHUNK_IS_TRIMMED");
    assertThat(script.loop.coverage().exempted()).containsKey("I8.truncated");
  }

  private PlainClient newClient() {
    world.kill(script.clientHost(1));
    return new PlainClient(world, script.clientHost(1).begin());
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(30 * SECOND, "the call ends", call::isDone);
    return call.join();
  }
}
