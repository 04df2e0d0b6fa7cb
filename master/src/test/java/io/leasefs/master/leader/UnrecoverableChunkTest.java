package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.DeleteCommand;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.leader.World.FakeServer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An open chunk whose reachable replicas all lack committed data. */
class UnrecoverableChunkTest {
  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void isUnavailableUntilAReplicaWithTheDataAnswers() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(World.SECOND);
    world.servers.values().forEach(FakeServer::kill);
    world.servers.values().forEach(server -> server.copy(chunk).certainty = Certainty.UNCERTAIN);
    World.Copy complete = world.server("cs1").copy(chunk);
    complete.lastSerial = 8;
    complete.committedSerial = 8;
    complete.state = ReplicaState.DAMAGED;
    complete.certainty = Certainty.DAMAGED;
    world.servers.values().forEach(FakeServer::start);
    world.pass(20 * World.SECOND);

    assertThat(severities()).contains(Severity.UNAVAILABLE);

    world.server("cs1").kill();
    complete.state = ReplicaState.OPEN;
    complete.certainty = Certainty.CERTAIN;
    world.server("cs1").start();
    world.pass(20 * World.SECOND);

    assertThat(severities()).doesNotContain(Severity.UNAVAILABLE);
  }

  @Test
  void damagedMemberIsReplacedOnlyFromAnUncertainSeedWithAllItsRecords() {
    assertThat(replacesEightRecordsFrom(8)).isTrue();
    assertThat(replacesEightRecordsFrom(5)).isFalse();
  }

  private static boolean replacesEightRecordsFrom(long seedSerial) {
    World two = World.with("cs1", "cs2");
    ChunkHandle chunk = two.create("/f", 2).last().orElseThrow().handle();
    two.pass(World.SECOND);
    two.servers.values().forEach(FakeServer::kill);
    World.Copy damaged = two.server("cs1").copy(chunk);
    damaged.lastSerial = 8;
    damaged.state = ReplicaState.DAMAGED;
    damaged.certainty = Certainty.DAMAGED;
    World.Copy seed = two.server("cs2").copy(chunk);
    seed.lastSerial = seedSerial;
    seed.certainty = Certainty.UNCERTAIN;
    two.servers.values().forEach(FakeServer::start);
    two.pass(30 * World.SECOND);
    return two.server("cs1").commands.stream()
        .anyMatch(one -> one instanceof CopyCommand || one instanceof DeleteCommand);
  }

  @Test
  void deletedChunkDoesNotKeepItsOnlyServerFromBeingRemoved() {
    ChunkHandle chunk = world.create("/f", 1).last().orElseThrow().handle();
    world.pass(World.SECOND);
    FakeServer dead =
        world.server(world.chunk(chunk).active().members().getFirst().server().name());
    dead.kill();
    world.get(world.operator.drain(dead.id, false));
    world.pass(30 * World.SECOND);
    assertThat(world.chunk(chunk).isSealed()).isFalse();

    world.get(world.client.delete(world.request(), FilePath.parse("/f"), false, true));
    world.pass(30 * World.SECOND);
    world.get(world.operator.removeNode(dead.id));

    assertThat(world.get(world.operator.nodes())).hasSize(2);
  }

  private List<Severity> severities() {
    return world.get(world.operator.check(FilePath.ROOT, "", 10)).stream()
        .map(Finding::severity)
        .toList();
  }
}
