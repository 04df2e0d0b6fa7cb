package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.Durability;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A chunk is read by its logged seal, so losing the seal would lose its synced bytes too. */
class SealDurabilityTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void firstSealAfterASyncSurvivesAPowerCut(long seed) {
    try (Script script = new Script(seed, 3)) {
      script.pass(SECOND);
      Writer writer = script.writer(1);
      writer.appendAndWait(5 * SECOND);
      for (ChunkNode node : script.world.chunkServers().nodes()) {
        var sync =
            script
                .server(node)
                .sync(script.chunk().handle(), 1, Optional.empty(), ChunkPosition.NONE);
        script.until(SECOND, "the sync", sync::isDone);
      }

      appendAndSealBeforeAPowerCut(script, writer);

      script.readWhole(FILE, ReadMode.DEFAULT, true);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void sealOfAReopenedChunkSurvivesAPowerCut(long seed) {
    try (Script script = new Script(seed, 3)) {
      script.pass(SECOND);
      Writer first = script.writer(1);
      first.appendAndWait(5 * SECOND);
      first.close();
      script.pass(6 * SECOND);

      appendAndSealBeforeAPowerCut(script, script.writer(2));

      script.readWhole(FILE, ReadMode.DEFAULT, true);
    }
  }

  /** A journal that returned would take the place of the pack record that the stripe relies on. */
  @Test
  void deletedJournalOfAStripeMemberDoesNotReturnAfterAPowerCut() {
    try (Script script = new Script(1, 3, Durability.SYNCED, false)) {
      Writer writer = script.writer(1);
      writer.appendAndWait(5 * SECOND);
      writer.close();
      ChunkEntry chunk = script.chunk();
      ChunkNode node = script.world.chunkServers().nodes().getFirst();
      String journal = new ChunkNames(chunk.handle()).journal();
      script.until(10 * SECOND, "the replica is packed", () -> !node.disk().exists(journal));

      var sync = script.server(node).syncForPeer(chunk.handle(), 1, script.chunk().seal());
      script.until(SECOND, "the sync", sync::isDone);

      assertThat(sync).isCompleted();
      for (long seed = 0; seed < 20; seed++) {
        SimulatedDisk copy = node.disk().fork(seed);
        copy.cutPower();
        assertThat(copy.exists(journal)).isFalse();
      }
    }
  }

  /** The primary does not start again. */
  private static void appendAndSealBeforeAPowerCut(Script script, Writer writer) {
    script.until(5 * SECOND, "the append", writer.append(100_000)::isAcknowledged);
    ChunkEntry chunk = script.chunk();
    List<ChunkNode> survivors = script.secondaries(chunk);
    script.until(SECOND, "the seal", requireNonNull(writer.appender).seal()::isDone);
    survivors.forEach(script.world.power()::cut);
    script.until(5 * SECOND, "the logged seal", () -> script.chunk().isSealed());
    script.world.power().cut(script.primary(chunk));
    survivors.forEach(script::restart);
  }
}
