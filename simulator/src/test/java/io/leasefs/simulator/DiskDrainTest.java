package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.DiskChange;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An operator replaces the disks of a running chunkserver. */
class DiskDrainTest {
  private static void change(Script script, ChunkNode node, DiskChange change, String path) {
    assertThat(attempt(script, node, change, path)).isCompleted();
  }

  private static CompletableFuture<Void> attempt(
      Script script, ChunkNode node, DiskChange change, String path) {
    CompletableFuture<Void> result = script.world.disks().change(node, change, path);
    script.until(5 * SECOND, change + " is answered", result::isDone);
    return result;
  }

  private static void appendAndClose(Script script) {
    Script.Writer writer = script.writer(1);
    var _ = writer.appendAndWait(5 * SECOND);
    writer.close();
    writer.kill();
  }

  @Test
  void replicasMoveWithinTheServerAndStayMembersThroughAPowerCutAndAppends() {
    try (Script script = new Script(1, 3)) {
      appendAndClose(script);
      ChunkEntry chunk = script.chunk();
      List<ChunkNode> nodes = script.world.chunkServers().nodes();
      ChunkNode last = nodes.getLast();
      assertThat(attempt(script, last, DiskChange.DRAIN, ChunkNode.FIRST_DISK))
          .isCompletedExceptionally();
      for (ChunkNode node : nodes) {
        change(script, node, DiskChange.ADD, SecondDisk.PATH);
        change(script, node, DiskChange.DRAIN, ChunkNode.FIRST_DISK);
      }
      script.world.power().cut(last);
      script.restart(last);
      script.pass(8 * SECOND);
      appendAndClose(script);

      assertThat(script.chunk().active().members()).hasSameElementsAs(chunk.active().members());
      assertThat(nodes)
          .map(node -> script.report(node, chunk.handle()).disk())
          .doesNotContainAnyElementsOf(
              chunk.active().members().stream().map(Member::disk).toList());
      assertThat(attempt(script, last, DiskChange.REMOVE, ChunkNode.FIRST_DISK))
          .as("the only directory in the settings")
          .isCompletedExceptionally();

      change(script, last, DiskChange.UNDRAIN, ChunkNode.FIRST_DISK);
      change(script, last, DiskChange.DRAIN, SecondDisk.PATH);
      assertThat(attempt(script, last, DiskChange.REMOVE, SecondDisk.PATH))
          .isCompletedExceptionally();
      script.pass(8 * SECOND);
      change(script, last, DiskChange.REMOVE, SecondDisk.PATH);
      script.world.kill(last.host());
      script.restart(last);
      script.pass(3 * SECOND);

      assertThat(script.world.state().read(view -> view.server(last.id())).orElseThrow().disks())
          .containsExactly(script.report(last, chunk.handle()).disk());
      script.atRest();
    }
  }

  @Test
  void anAddedDiskTakesNewChunksWithoutANewRegistration() {
    try (Script script = new Script(1, 3)) {
      ChunkNode node = script.world.chunkServers().nodes().getLast();
      script.pass(SECOND);
      change(script, node, DiskChange.ADD, SecondDisk.PATH);
      change(script, node, DiskChange.DRAIN, ChunkNode.FIRST_DISK);
      script.pass(2 * SECOND);

      appendAndClose(script);

      assertThat(script.chunk().active().memberAt(node.id()).orElseThrow().disk())
          .isNotIn(script.world.state().read(view -> view.server(node.id())).orElseThrow().disks());
      script.atRest();
    }
  }

  @Test
  void replicasMoveToAnotherServerIfTheOtherDiskHasNoRoom() {
    try (Script script = new Script(1, 4)) {
      appendAndClose(script);
      ChunkNode node =
          script.world.chunkServers().node(script.chunk().active().members().getFirst().server());
      node.disk().setTotalBytes(32 << 20);
      change(script, node, DiskChange.ADD, SecondDisk.PATH);

      change(script, node, DiskChange.DRAIN, ChunkNode.FIRST_DISK);

      script.until(
          30 * SECOND, "the disk is empty", () -> script.server(node).standing().chunks() == 0);
      assertThat(script.chunk().active().members())
          .hasSize(3)
          .noneMatch(member -> member.server().equals(node.id()));
      script.atRest();
    }
  }
}
