package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.DeleteCommand;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.log.Operation.RemoveReplica;
import io.leasefs.master.log.OperationLog.Role;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Only cs1 has a good replica of a sealed chunk, and no other server is free for a copy. */
class OccupiedTargetsTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private final ChunkHandle chunk = world.closed("/f");
  private final FakeServer good = world.server("cs1");
  private final FakeServer other = world.server("cs2");

  @Test
  void intactFormerReplicaIsReadmittedWithoutARestart() {
    leaveFormerReplica();
    world.pass(90 * SECOND);

    assertThat(world.chunk(chunk).active().memberAt(other.id)).isPresent();
    assertThat(other.commands).noneMatch(DeleteCommand.class::isInstance);
  }

  @Test
  void formerReplicaThatCannotBeReadmittedIsReplacedAfterAVerification() {
    ReplicaId former = other.copy(chunk).replica;
    other.copy(chunk).accepted = 0;
    good.answersVerify = false;
    leaveFormerReplica();
    world.pass(90 * SECOND);
    assertThat(other.copy(chunk).replica).isEqualTo(former);

    good.answersVerify = true;
    world.pass(30 * SECOND);
    assertThat(world.chunk(chunk).active().memberAt(other.id).orElseThrow().replica())
        .isNotEqualTo(former);
  }

  @Test
  void membersThatLostTheSealAreReplacedAfterAVerification() {
    good.answersVerify = false;
    for (FakeServer server : List.of(other, world.server("cs3"))) {
      World.Copy copy = server.copy(chunk);
      copy.sealed = false;
      copy.seal = Optional.empty();
      copy.state = ReplicaState.OPEN;
      server.sendInFull();
    }
    world.pass(90 * SECOND);
    assertThat(world.log.appended).noneMatch(RemoveReplica.class::isInstance);

    good.answersVerify = true;
    world.pass(30 * SECOND);
    assertThat(world.chunk(chunk).active().members()).hasSize(3);
    assertThat(world.servers.values()).allMatch(server -> server.copy(chunk).seal.isPresent());
  }

  @Test
  void reopeningIsAbandonedSoThatAFormerReplicaIsReadmitted() {
    returnFormerReplicaDuringReopening();
    world.pass(90 * SECOND);

    assertThat(world.chunk(chunk).pending()).isEmpty();
    assertThat(world.chunk(chunk).active().memberAt(other.id)).isPresent();
    assertThat(other.commands).noneMatch(DeleteCommand.class::isInstance);
    var open = world.get(world.client.openForWrite(world.request(), FilePath.parse("/f"), 0));
    assertThat(open.last().orElseThrow().primary()).isPresent();
  }

  @Test
  void reopeningIsAbandonedSoThatAFormerReplicaIsReplaced() {
    ReplicaId former = other.copy(chunk).replica;
    other.copy(chunk).accepted = 0;
    returnFormerReplicaDuringReopening();
    world.pass(90 * SECOND);

    assertThat(world.chunk(chunk).pending()).isEmpty();
    assertThat(world.chunk(chunk).active().memberAt(other.id).orElseThrow().replica())
        .isNotEqualTo(former);
  }

  @Test
  void reopeningIsAbandonedSoThatTheLastWholeReplicaIsReadmitted() {
    returnFormerReplicaDuringReopening();
    good.kill();
    world.pass(90 * SECOND);

    assertThat(world.chunk(chunk).pending()).isEmpty();
    assertThat(world.chunk(chunk).active().memberAt(other.id)).isPresent();
  }

  /** The replica on cs2 is removed while cs2 is down. It returns after cs3 died in a reopening. */
  private void returnFormerReplicaDuringReopening() {
    other.kill();
    world.log.follow(new RemoveReplica(0, chunk, other.id, other.copy(chunk).replica));
    world.log.become(new Role(world.log.role().term() + 1, true, true, Optional.empty()));
    world.pass(5 * SECOND);
    FakeServer dying = world.server("cs3");
    dying.answersSeals = false;
    var _ = world.client.openForWrite(world.request(), FilePath.parse("/f"), 0);
    world.pass(SECOND / 2);
    dying.kill();
    world.pass(5 * SECOND);
    assertThat(world.chunk(chunk).pending()).isPresent();
    other.start();
  }

  /** Server cs3 dies, and an earlier leader has removed the replica on cs2 without deleting it. */
  private void leaveFormerReplica() {
    world.server("cs3").kill();
    world.log.follow(new RemoveReplica(0, chunk, other.id, other.copy(chunk).replica));
    world.log.become(new Role(world.log.role().term() + 1, true, true, Optional.empty()));
  }
}
