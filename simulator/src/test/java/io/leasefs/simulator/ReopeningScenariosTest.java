package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two of three replicas fail around the reopening of a sealed chunk, and no server is free. */
@NullMarked
class ReopeningScenariosTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void lastReplicaIsReadAndCopiedAfterItStartedTheReopening(long seed) {
    try (Script script = new Script(seed, 3, Durability.SYNCED, false)) {
      written(script).close();
      script.pass(SECOND);
      ChunkHandle chunk = script.chunk().handle();
      var _ = openEditor(script);
      script.until(SECOND, "a version start", () -> script.told("REPLICA_STARTED_VERSION") > 0);
      List<ChunkNode> others =
          script.world.chunkServers().nodes().stream()
              .filter(node -> script.report(node, chunk).accepted() == 1)
              .toList();
      assertThat(others).hasSize(2);
      others.forEach(script.world.disks()::wipe);
      script.world.kill(script.clientHost(2));

      script.readWhole(FILE, ReadMode.DEFAULT, true);

      script.heal();
      awaitRepair(script, chunk);
      script.writer(3).appendAndWait(10 * SECOND);
      script.atRest();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void fileTakesAppendsAfterTwoReplicasLostTheSeal(long seed) {
    try (Script script = new Script(seed, 3, Durability.REPLICATED, false)) {
      Writer writer = written(script);
      script.pass(3 * SECOND);
      ChunkHandle chunk = script.chunk().handle();
      List<ChunkNode> secondaries = script.secondaries(script.chunk());
      ChunkNode primary = script.primary(script.chunk());
      var _ = requireNonNull(writer.appender).close(Optional.empty(), false);
      script.until(SECOND, "the seal", () -> script.report(primary, chunk).seal().isPresent());
      secondaries.forEach(script.world.power()::cut);
      writer.kill();
      script.pass(50 * MILLI);
      script.heal();
      script.pass(2 * SECOND);

      script.writer(2).appendAndWait(15 * SECOND);
      awaitRepair(script, chunk);
      script.atRest();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void truncatedChunkIsTrimmedAfterTwoReplicasAreLost(long seed) {
    try (Script script = new Script(seed, 3, Durability.SYNCED, false)) {
      written(script).close();
      ChunkHandle chunk = script.chunk().handle();
      var _ = openEditor(script).thenCompose(editor -> editor.truncate(100));
      script.until(
          5 * SECOND, "the truncation", () -> script.chunk().fixedLength().orElse(0) == 100);
      script.world.chunkServers().nodes().subList(0, 2).forEach(script.world.disks()::wipe);
      script.heal();

      script.until(15 * SECOND, "the trim", () -> !script.chunk().hasFixedLength());
      assertThat(script.chunk().loggedLength()).hasValue(100);
      awaitRepair(script, chunk);
    }
  }

  private static Writer written(Script script) {
    script.pass(SECOND); // until the master knows of all disks
    Writer writer = script.writer(1);
    writer.appendAndWait(5 * SECOND);
    return writer;
  }

  private static CompletableFuture<AsyncEditor> openEditor(Script script) {
    SimulatedProcess process = script.clientHost(2).begin();
    ClientEdges edges =
        new ClientEdges(process, process, process, script.world.clientNetwork(process));
    MasterRouter router =
        new MasterRouter(
            script.world.masters().addresses(),
            new ClientId(1, 2),
            edges,
            RetryPolicy.DEFAULT,
            20 * SECOND);
    return AsyncEditor.open(edges, router, FILE, 0, 20 * SECOND);
  }

  private static void awaitRepair(Script script, ChunkHandle chunk) {
    script.until(
        30 * SECOND,
        "three equal replicas",
        () -> {
          ChunkEntry entry = script.chunk(chunk);
          return entry.pending().isEmpty()
              && entry.active().members().size() == 3
              && script.world.checks().convergence.difference(chunk, entry.active().members())
                  == null;
        });
  }
}
