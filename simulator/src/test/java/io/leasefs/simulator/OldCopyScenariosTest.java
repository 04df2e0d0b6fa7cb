package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A member of an open chunk restarts, and nothing but another member shows what it has lost. */
@NullMarked
class OldCopyScenariosTest {
  @AutoClose private final Script script = new Script(1, 5);
  private final Script.Writer writer = script.writer(1);

  @Test
  void oldCopyWaitsForAnIntactMember() {
    writer.appendAndWait(5 * SECOND);
    ChunkEntry chunk = script.chunk();
    ChunkNode stale = script.primary(chunk);
    List<ChunkNode> intact = script.secondaries(chunk);
    script.pass(6 * SECOND); // until the disk has the record
    SimulatedDisk.Image copy = stale.disk().image();
    writer.appendAndWait(5 * SECOND);
    intact.forEach(node -> script.world.kill(node.host()));
    script.world.kill(stale.host());
    stale.disk().restore(copy);
    script.world.checks().lostDisk(stale.id());

    script.restart(stale);
    script.pass(10 * SECOND);
    assertThat(script.chunk(chunk.handle()).active().version()).isOne();

    script.restart(intact.getFirst());
    writer.appendAndWait(10 * SECOND);
    script.restart(intact.getLast());
    script.atRest();
  }

  @Test
  void restartedMemberContinuesAloneOnceTheOthersAreDrained() {
    writer.appendAndWait(5 * SECOND);
    ChunkEntry chunk = script.chunk();
    List<ChunkNode> dead = script.secondaries(chunk);
    dead.forEach(node -> script.world.kill(node.host()));
    script.world.kill(script.primary(chunk).host());
    script.restart(script.primary(chunk));
    script.pass(10 * SECOND);

    dead.forEach(node -> script.world.masters().drain(node, /* undo= */ false));

    writer.appendAndWait(10 * SECOND);
  }

  @Test
  void idleChunkGetsBackAReplicaThatItsFirstVersionHasLost() throws IOException {
    writer.appendAndWait(5 * SECOND);
    ChunkEntry chunk = script.chunk();
    ChunkNode member = script.secondaries(chunk).getFirst();
    script.until(90 * SECOND, "the release of the lease", () -> script.chunk().lease().isEmpty());
    script.world.kill(member.host());
    SimulatedDisk disk = member.disk();
    for (String name : disk.names()) {
      if (name.endsWith(".journal")) {
        disk.delete(name);
      }
    }
    script.world.checks().lostDisk(member.id());
    script.restart(member);

    script.until(
        10 * SECOND,
        "three replicas in a new version",
        () ->
            script.chunk().active().version() > 1 && script.chunk().active().members().size() == 3);
    script.atRest();
  }

  @Test
  void idleChunkWithTwoMembersSurvivesARestartAndThenALoss() {
    try (Script pair = new Script(1, 2)) {
      Script.Writer idle = pair.writer(1);
      idle.appendAndWait(5 * SECOND);
      ChunkNode primary = pair.primary(pair.chunk());
      ChunkNode secondary = pair.secondaries(pair.chunk()).getFirst();
      pair.until(90 * SECOND, "the release of the lease", () -> pair.chunk().lease().isEmpty());
      pair.world.kill(secondary.host());
      pair.restart(secondary);
      pair.pass(2 * SECOND);

      pair.world.kill(primary.host());
      pair.restart(pair.world.chunkServers().add());

      idle.appendAndWait(15 * SECOND);
    }
  }
}
