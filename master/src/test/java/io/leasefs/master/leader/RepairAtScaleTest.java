package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What happens to one server delays and rechecks only the chunks that depend on it. */
class RepairAtScaleTest {
  private final World world = World.with("cs1", "cs2", "cs3", "cs4", "cs5");
  private final FakeServer first = world.server("cs1");
  private final FakeServer second = world.server("cs2");

  RepairAtScaleTest() {
    world.checksInvariant = false;
    world.servers.values().forEach(server -> server.reportsSeldom = true);
    IntStream.range(0, 100).forEach(i -> world.writeSmallFiles(List.of("/a" + i, "/b" + i)));
    world.pass(2 * SECOND);
  }

  @Test
  void pendingReportHoldsBackOnlyTheChunksOfItsServer() {
    List<ChunkHandle> shared = chunksOf(first).stream().filter(chunksOf(second)::contains).toList();
    assertThat(shared).isNotEmpty().hasSizeLessThan(chunksOf(first).size());
    List<ChunkHandle> before = chunksOf(second);

    restartWithoutReport(second);
    drain(first);
    assertThat(chunksOf(first)).isEqualTo(shared);
    assertThat(chunksOf(second)).isEqualTo(before);
    assertThat(status().reportsIn()).isFalse();

    second.completesReport = true;
    world.pass(3 * SECOND);
    assertThat(chunksOf(first)).isEmpty();
  }

  @Test
  void heldChunksAreRepairedIfTheirServerDiesBeforeItHasReported() {
    restartWithoutReport(second);
    second.kill();
    world.pass(45 * SECOND);

    assertThat(chunksOf(second)).isEmpty();
    assertThat(status().underReplicated()).isZero();
  }

  @Test
  void heldChunksAreRepairedIfTheReportOmitsThem() {
    second.copies.clear();
    restartWithoutReport(second);
    second.completesReport = true;
    world.pass(15 * SECOND);

    assertThat(world.servers.values().stream().mapToInt(server -> server.copies.size()).sum())
        .isEqualTo(3 * 200);
  }

  @Test
  void changeOfAnUnrelatedServerRechecksNoDegradedChunk() {
    FakeServer empty = world.server("cs6");
    empty.start();
    first.kill();
    world.pass(15 * SECOND + SECOND / 2);
    long degraded = status().underReplicated();
    world.get(world.operator.drain(empty.id, false));

    long before = world.stateReads;
    assertThat(status().reportsIn()).isTrue();
    assertThat(world.stateReads - before).isLessThan(degraded);
  }

  private void restartWithoutReport(FakeServer server) {
    server.kill();
    server.completesReport = false;
    server.start();
    world.pass(2 * SECOND);
  }

  private void drain(FakeServer server) {
    world.get(world.operator.drain(server.id, false));
    world.pass(3 * SECOND);
  }

  private List<ChunkHandle> chunksOf(FakeServer server) {
    return world.state.chunksAfter(new ChunkHandle(0), 1_000).stream()
        .filter(entry -> entry.active().memberAt(server.id).isPresent())
        .map(ChunkEntry::handle)
        .toList();
  }

  private ClusterStatus status() {
    return world.get(world.operator.status());
  }
}
