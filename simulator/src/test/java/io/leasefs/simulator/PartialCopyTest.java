package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.ClientId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Two of a chunk's three servers are dead, and the third has a bad sector in block 1. */
class PartialCopyTest {
  private static final long SECOND = 1_000_000_000;
  private final Script script = Script.withBadBlocks(1, 5);
  private byte[] content;
  private String data;
  private List<ChunkNode> dead;

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void partialCopiesOutlastARestartAndAreCompletedFromAServerThatReturns() throws IOException {
    damage(300_000);
    for (ChunkNode node : live()) {
      script.world.power().cut(node);
    }
    live().forEach(script::restart);
    script.pass(20 * SECOND);
    assertThat(script.chunk().active().members()).hasSize(5);
    script.restart(dead.getFirst());
    script.pass(40 * SECOND);
    assertThat(members()).hasSize(3);
    for (ChunkNode node : members()) {
      assertThat(node.disk().bytes(data)).isEqualTo(content);
      assertThat(node.disk().names()).noneMatch(name -> name.endsWith(".partial"));
    }
  }

  @Test
  void aPackedChunkIsCopiedTooAndLeavesDeadServersOnceTheyAreDrained() throws IOException {
    damage(200_000);
    dead.forEach(node -> script.world.masters().drain(node, false));
    script.pass(5 * SECOND);
    assertThat(members()).isEqualTo(live());
    Arrays.fill(content, Frame.PIECE, 2 * Frame.PIECE, (byte) 0);
    for (ChunkNode node : live()) {
      assertThat(node.disk().bytes(data)).isEqualTo(content);
    }
  }

  @Test
  void aDrainedReplicaCompletesTheCopiesEvenIfItReturnedUnderAnEarlierLeader() throws IOException {
    damage(300_000);
    dead.forEach(node -> script.world.masters().drain(node, false));
    script.until(5 * SECOND, "the dead members are removed", () -> members().size() == 3);
    script.world.chunkServers().restart(dead.getFirst());
    script.until(5 * SECOND, "it has a session", () -> script.liveServers() == 4);
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    script.pass(40 * SECOND);
    assertThat(members()).hasSize(3);
    for (ChunkNode node : members()) {
      assertThat(node.disk().bytes(data)).isEqualTo(content);
    }
  }

  @Test
  void aDeadServerIsRemovedWithoutADrain() throws IOException {
    damage(200_000);
    script.pass(10 * SECOND);
    script.admin(admin -> admin.removeNode(dead.getFirst().id()));
    assertThat(members()).hasSize(4).containsAll(live()).contains(dead.getLast());
  }

  private void damage(int length) throws IOException {
    write(length);
    script.pass(30 * SECOND);
    data = new ChunkNames(script.chunk().handle()).data();
    SimulatedDisk disk = members().getFirst().disk();
    String file =
        disk.exists(data)
            ? data
            : disk.names().stream()
                .filter(name -> name.endsWith(".pack"))
                .findFirst()
                .orElseThrow();
    disk.breakSector(file, 100_000);
    dead = members().subList(1, 3);
    dead.forEach(node -> script.world.kill(node.host()));
    script.until(60 * SECOND, "two partial copies", () -> members().size() == 5);
  }

  private void write(int length) {
    Script.Writer creator = script.writer(1, Script.FILE, 0);
    creator.close();
    creator.kill();
    content = new byte[length];
    new Random(1).nextBytes(content);
    SimulatedProcess process = script.clientHost(2).begin();
    var edges = new ClientEdges(process, process, process, script.world.clientNetwork(process));
    var router =
        new MasterRouter(
            script.world.masters().addresses(),
            new ClientId(1, 1),
            edges,
            RetryPolicy.DEFAULT,
            10 * SECOND);
    var written =
        AsyncEditor.open(edges, router, Script.FILE, 0, 10 * SECOND)
            .thenCompose(editor ->
                editor.write(0, ByteBuffer.wrap(content)).thenCompose(_ -> editor.close()));
    script.until(20 * SECOND, "the write", written::isDone);
    assertThat(written).isCompleted();
  }

  private List<ChunkNode> members() {
    return script.world.chunkServers().nodes().stream()
        .filter(node -> script.chunk().active().memberAt(node.id()).isPresent())
        .toList();
  }

  private List<ChunkNode> live() {
    return script.world.chunkServers().nodes().stream()
        .filter(node -> !dead.contains(node))
        .toList();
  }
}
