package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.workload.ScriptedMount;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an fsync of a small file costs under a delegation, and what it guarantees. */
class FsyncRoundTripsTest {
  private final Script script = new Script(1, 3);
  private final ScriptedMount mount = mount(1);
  private final FileStatus directory = await(mount.mkdir(new FilePath("/d")));

  @AfterEach
  void stop() {
    script.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sqliteCommitTakesSevenRoundTrips(boolean underQuota) {
    if (underQuota) {
      Quota quota = new Quota(1L << 30, 10_000);
      await(
          mount
              .router()
              .change("quota", (master, id) -> master.setQuota(id, directory.path(), quota)));
    }
    obtainDelegation();
    Descriptor database = await(mount.create(directory, "db", 8192));
    commit(database);
    List<String> roundTrips = mount.recordRoundTrips();

    commit(database);

    assertThat(roundTrips)
        .containsExactly(
            "storeChunks",
            "writeFiles",
            "storeChunks",
            "writeFiles",
            "storeChunks",
            "writeFiles",
            "writeFiles");
  }

  /** The calls of SQLite with a rollback journal. */
  private void commit(Descriptor database) {
    Descriptor journal = await(mount.create(directory, "db-journal", 8720));
    await(journal.sync());
    await(mount.sync(directory));
    await(journal.write(0, ByteBuffer.allocate(12)));
    await(journal.sync());
    await(database.write(0, ByteBuffer.allocate(8192)));
    await(database.sync());
    await(journal.release());
    await(mount.remove(directory, "db-journal"));
    await(mount.sync(directory)); // Without write-back, the removal waits for this.
  }

  /** The larger file travels along a chain. */
  @ParameterizedTest
  @ValueSource(ints = {10_000, 250_000})
  void syncedFileSurvivesAPowerFailureOnEveryServer(int bytes) {
    obtainDelegation();
    await(await(mount.create(directory, "f", bytes)).sync());
    var nodes = script.world.chunkServers().nodes();
    ChunkEntry chunk = script.chunk();

    nodes.forEach(script.world.power()::cut);
    nodes.forEach(script::restart);
    script.pass(10 * SECOND);

    ScriptedMount other = mount(2);
    assertThat(await(other.read(await(other.stat(directory, "f")))).remaining()).isEqualTo(bytes);
    assertThat(script.chunk(chunk.handle()).active().members())
        .as("no replica was rebuilt")
        .isEqualTo(chunk.active().members());
  }

  /** A request is refused while an earlier change is still being applied. */
  private void obtainDelegation() {
    for (int i = 0; i < 3; i++) {
      await(mount.create(directory, "early" + i, 1).thenCompose(Descriptor::release));
      script.pass(SECOND / 2);
    }
    assertThat(mount.delegated()).containsExactly(directory.path());
  }

  private ScriptedMount mount(int host) {
    return new ScriptedMount(script.world, script.clientHost(host).begin());
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(40 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
