package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One chunk on three servers. */
class CorruptionAfterRestartTest {
  @AutoClose private final Script script = Script.withBadBlocks(1, 3);
  private final List<ChunkNode> nodes = script.world.chunkServers().nodes();
  private ChunkHandle chunk;

  @ParameterizedTest
  @CsvSource({"200000, 30", "300000, 30", "300000, 0"})
  void lossIsStillKnownAfterAllServersRestart(int length, int ageSeconds) {
    write(length, ageSeconds);
    corruptAndFind(nodes);
    assertKnownAsLost();

    restartAll();

    assertNeverIntact(nodes, 10 * SECOND);
    assertKnownAsLost();
  }

  @Test
  void replicaWithoutAnotherSourceIsKnownAsCorruptUntilItIsRepaired() {
    write(300_000, 30);
    nodes.subList(1, 3).forEach(node -> script.world.kill(node.host()));
    ChunkNode node = nodes.getFirst();
    corruptAndFind(List.of(node));
    script.world.kill(node.host());
    script.restart(node);
    assertNeverIntact(List.of(node), 2 * SECOND);
    assertThat(script.report(node, chunk).mendable()).isTrue();

    nodes.subList(1, 3).forEach(script::restart);
    script.pass(30 * SECOND);

    assertIntact();
  }

  @Test
  void replicasThatAreIntactAgainAtTheRestartAreKept() throws IOException {
    write(300_000, 30);
    var members = script.chunk().active().members();
    ChunkNode first = nodes.getFirst();
    var place = ReplicaProbe.firstByte(script.server(first), first.disk(), chunk).orElseThrow();
    corruptAndFind(nodes);
    for (ChunkNode node : nodes) {
      node.disk().flipBit(place.file(), place.offset(), 0);
    }

    restartAll();
    script.pass(10 * SECOND);

    assertIntact();
    assertThat(script.chunk().active().members()).isEqualTo(members);
  }

  @Test
  void lossIsStillKnownAfterADiskReturnsToService() {
    write(300_000, 30);
    corruptAndFind(nodes);
    ChunkNode node = nodes.getFirst();

    script.world.disks().timeOut(node);

    assertNeverIntact(List.of(node), 60 * SECOND);
    assertThat(node.stores().getFirst().health().failure()).isEmpty();
    assertKnownAsLost();
  }

  /** Looks after every event, because some later read may find the corruption again. */
  private void assertNeverIntact(List<ChunkNode> holders, long nanos) {
    long end = script.loop.now() + nanos;
    while (script.loop.now() < end) {
      script.steps(1);
      assertThat(holders).noneMatch(this::isTakenForIntact);
    }
  }

  private boolean isTakenForIntact(ChunkNode node) {
    return Optional.ofNullable(node.host().process())
        .map(process -> process.service(ChunkServer.class))
        .flatMap(server -> ReplicaProbe.find(server, chunk))
        .filter(copy -> copy.core().report().state() != ReplicaState.DAMAGED)
        .isPresent();
  }

  private void assertKnownAsLost() {
    assertThat(script.admin(admin -> admin.chunk(chunk)).replicas())
        .hasSize(3)
        .allMatch(replica -> replica.state() == ReplicaState.DAMAGED);
  }

  private void assertIntact() {
    assertThat(script.admin(AdminApi::status).damaged()).isZero();
    for (ChunkNode node : nodes) {
      assertThat(script.report(node, chunk).state()).isEqualTo(ReplicaState.SEALED);
      assertThat(node.disk().names()).doesNotContain("corrupt");
    }
  }

  private void corruptAndFind(List<ChunkNode> holders) {
    holders.forEach(node -> script.world.disks().corrupt(node, chunk, false));
    for (ChunkNode node : holders) {
      var _ = script.server(node).inspect(chunk, true);
    }
    script.pass(SECOND / 2);
  }

  private void restartAll() {
    nodes.forEach(node -> script.world.kill(node.host()));
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    nodes.forEach(script::restart);
  }

  /** An old replica is in a pack, and a new one still has its journal. */
  private void write(int length, int ageSeconds) {
    Script.Writer creator = script.writer(1, Script.FILE, 0);
    creator.close();
    creator.kill();
    byte[] content = new byte[length];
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
    script.until(20 * SECOND, "the seal", () -> script.chunk().isSealed());
    script.pass(ageSeconds * SECOND + SECOND / 10);
    chunk = script.chunk().handle();
  }
}
