package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskReturnTest {
  private static final long SECOND = 1_000_000_000L;

  @ParameterizedTest
  @CsvSource({"1,true", "1,false", "3,true", "3,false"})
  void replicasAndWritesReturnWithTheDisks(int disks, boolean closed) {
    try (Script script = new Script(1, 3)) {
      Script.Writer writer = script.writer(1);
      var _ = writer.appendAndWait(5 * SECOND);
      if (closed) {
        writer.close();
        writer.kill();
        script.pass(8 * SECOND);
      }
      List<ChunkNode> nodes = script.world.chunkServers().nodes();
      for (ChunkNode node : nodes.subList(0, disks)) {
        script.world.disks().timeOut(node);
        script.pass(2 * SECOND);
      }
      script.pass(25 * SECOND);

      assertThat(script.chunk().active().members()).hasSize(3);
      var _ = (closed ? script.writer(1) : writer).appendAndWait(10 * SECOND);
      assertThat(nodes).allMatch(node -> script.server(node).standing().chunks() > 0);
      script.atRest();
    }
  }

  /** The server confirms the deletion without touching the disk, as if a crash had undone it. */
  @Test
  void replicaThatWasDeletedWhileItsDiskWasOutReturnsAndCanBeReadmitted() {
    try (Script script = new Script(1, 4)) {
      storePackedChunk(script);
      Member former = script.chunk().active().members().getFirst();
      ChunkNode node = script.world.chunkServers().node(former.server());
      script.world.masters().drain(node, /* undo= */ false);
      script.until(5 * SECOND, "the replica is moved", () -> !isMember(script, former));
      script.world.disks().timeOut(node);
      script.pass(SECOND);
      script.world.masters().drain(node, /* undo= */ true);
      for (Member other : script.chunk().active().members().subList(0, 2)) {
        script.world.kill(script.world.chunkServers().node(other.server()).host());
      }

      script.until(30 * SECOND, "the replica is readmitted", () -> isMember(script, former));
      var _ = script.writer(1).appendAndWait(10 * SECOND);
    }
  }

  @Test
  void deletingAnOldReplicaSparesTheMemberOnADiskThatIsOut() {
    try (Script script = new Script(1, 3)) {
      storePackedChunk(script);
      Member old = script.chunk().active().members().getFirst();
      ChunkNode node = script.world.chunkServers().node(old.server());
      var added = script.world.disks().change(node, DiskChange.ADD, SecondDisk.PATH);
      script.until(SECOND, "the disk is added", added::isDone);
      ChunkStore first = node.stores().getFirst();
      ChunkStore second = node.stores().getLast();
      ChunkHandle chunk = script.chunk().handle();
      script.world.disks().timeOut(node, List.of(first));
      script.until(3 * SECOND, "the old replica is replaced", () -> !isMember(script, old));
      script.pass(SECOND);
      storePackedChunk(script);
      script.world.disks().timeOut(node, List.of(second));

      script.until(30 * SECOND, "the old replica is deleted", () -> first.packed(chunk) == null);
      script.pass(SECOND);

      assertThat(second.health().failure()).isPresent();
      assertThat(second.packed(chunk)).isNotNull();
    }
  }

  /** The server keeps the replica whose disk returns first, which is not the one in the log. */
  @Test
  void lastReplicaIsReadmittedInPlaceOfTheMemberOnItsServer() {
    try (Script script = new Script(1, 3)) {
      storePackedChunk(script);
      Member old = script.chunk().active().members().getFirst();
      ChunkNode node = script.world.chunkServers().node(old.server());
      var added = script.world.disks().change(node, DiskChange.ADD, SecondDisk.PATH);
      script.until(SECOND, "the disk is added", added::isDone);
      script.world.disks().timeOut(node, List.of(node.stores().getFirst()));
      script.until(3 * SECOND, "the old replica is replaced", () -> !isMember(script, old));
      script.pass(2 * SECOND);
      assertThat(script.chunk().active().memberAt(old.server())).isPresent();
      script.world.disks().timeOut(node, List.of(node.stores().getLast()));
      List<ChunkNode> others =
          script.world.chunkServers().nodes().stream().filter(one -> one != node).toList();
      others.forEach(other -> script.world.kill(other.host()));

      script.until(60 * SECOND, "the old replica is readmitted", () -> isMember(script, old));

      others.forEach(script.world.chunkServers()::restart);
      var _ = script.writer(1).appendAndWait(20 * SECOND);
      script.atRest();
    }
  }

  /** The master orders a copy to this server while it is still checking that disk. */
  @Test
  void copySparesTheReplicaOnADiskThatWasOpenedLate() {
    try (Script script = new Script(1, 3)) {
      ChunkNode node = script.world.chunkServers().nodes().getFirst();
      change(script, node, DiskChange.ADD, SecondDisk.PATH);
      change(script, node, DiskChange.DRAIN, ChunkNode.FIRST_DISK);
      script.pass(2 * SECOND);
      Script.Writer writer = script.writer(1);
      var _ = writer.appendAndWait(5 * SECOND);
      writer.close();
      script.until(5 * SECOND, "the seal", () -> script.chunk().isSealed());
      change(script, node, DiskChange.UNDRAIN, ChunkNode.FIRST_DISK);
      script.pass(SECOND / 2);
      Member member = script.chunk().active().memberAt(node.id()).orElseThrow();
      script.world.kill(node.host());
      script
          .world
          .disks()
          .breakDisk(node, member.disk(), EnumSet.allOf(SimulatedDisk.Operation.class));
      script.world.chunkServers().restart(node);
      script.world.disks().repair(node);

      script.until(10 * SECOND, "the disk is opened", () -> node.stores().size() == 2);
      script.world.disks().breakDisk(node, member.disk(), Set.of(SimulatedDisk.Operation.WRITE));

      script.until(10 * SECOND, "the member is dropped", () -> !isMember(script, member));
      script.pass(SECOND);

      assertThat(node.stores().getLast().contains(script.chunk().handle())).isTrue();
      script.world.disks().repair(node);
      script.until(
          60 * SECOND, "three members", () -> script.chunk().active().members().size() == 3);
    }
  }

  private static void change(Script script, ChunkNode node, DiskChange change, String path) {
    var changed = script.world.disks().change(node, change, path);
    script.until(SECOND, "the disk is changed", changed::isDone);
  }

  /** The errors end before the server tests the disk, so the disk stays in service. */
  @Test
  void lastReplicaServesAgainAfterBriefReadErrors() {
    try (Script script = new Script(1, 3)) {
      storePackedChunk(script);
      ChunkHandle chunk = script.chunk().handle();
      List<ChunkNode> nodes = script.world.chunkServers().nodes();
      ChunkNode node = nodes.getFirst();
      ChunkStore disk = node.stores().getFirst();
      nodes.subList(1, 3).forEach(other -> script.world.kill(other.host()));
      script.world.disks().breakDisk(node, disk.diskId(), Set.of(SimulatedDisk.Operation.READ));
      var inspected = script.server(node).inspect(chunk, /* verify= */ true);
      script.until(SECOND, "the read fails", inspected::isDone);
      script.world.disks().repair(node);
      script.pass(2 * SECOND);
      assertThat(disk.health().failure()).isEmpty();
      assertThat(isCondemned(script, node, chunk)).isTrue();

      script.until(20 * SECOND, "it is intact", () -> !isCondemned(script, node, chunk));

      nodes.subList(1, 3).forEach(script.world.chunkServers()::restart);
      var _ = script.writer(1).appendAndWait(20 * SECOND);
      script.atRest();
    }
  }

  /** A write fails while the replica promises a version, and the disk stays in service. */
  @Test
  void lastReplicaServesAgainAfterBriefWriteErrors() {
    try (Script script = new Script(1, 3)) {
      storePackedChunk(script);
      ChunkHandle chunk = script.chunk().handle();
      List<ChunkNode> nodes = script.world.chunkServers().nodes();
      ChunkNode node = nodes.getFirst();
      ChunkStore disk = node.stores().getFirst();
      PlainClient client = new PlainClient(script.world, script.clientHost(2).begin());
      var _ =
          client.openEditor(Script.FILE).thenCompose(file -> file.write(0, ByteBuffer.allocate(1)));
      script.until(5 * SECOND, "the replica has files", () -> disk.chunk(chunk).isPresent());
      nodes.subList(1, 3).forEach(other -> script.world.kill(other.host()));
      script.world.kill(script.clientHost(2));
      script.world.disks().breakDisk(node, disk.diskId(), Set.of(SimulatedDisk.Operation.WRITE));
      script.until(
          SECOND, "a write fails", () -> disk.chunk(chunk).orElseThrow().queue().isFailed());
      script.world.disks().repair(node);
      script.pass(2 * SECOND);
      assertThat(disk.health().failure()).isEmpty();
      assertThat(isCondemned(script, node, chunk)).isTrue();

      script.until(20 * SECOND, "it is intact", () -> !isCondemned(script, node, chunk));
    }
  }

  private static boolean isCondemned(Script script, ChunkNode node, ChunkHandle chunk) {
    return script.report(node, chunk).condemned();
  }

  private static void storePackedChunk(Script script) {
    Script.Writer writer = script.writer(1);
    var _ = writer.appendAndWait(5 * SECOND);
    writer.close();
    writer.kill();
    script.pass(5 * SECOND);
  }

  private static boolean isMember(Script script, Member replica) {
    return script.chunk().active().members().stream().anyMatch(replica::isSameReplica);
  }
}
