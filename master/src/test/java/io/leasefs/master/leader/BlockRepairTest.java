package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.RepairCommand;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.master.leader.World.FakeServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * A damaged copy is told who else has its bytes, and keeps its place while it may yet be mended.
 */
class BlockRepairTest {
  private final World world = World.with("cs1", "cs2", "cs3", "cs4");
  private final ChunkHandle chunk = world.closed("/f");
  private final List<Member> members = world.chunk(chunk).active().members();
  private final FakeServer faulty = world.server(members.get(1).server().name());

  private void rot(FakeServer server) {
    server.copy(chunk).state = ReplicaState.DAMAGED;
    server.copy(chunk).mendable = true;
  }

  @Test
  void replicaRepairedInTimeStaysAMember() {
    rot(faulty);
    world.pass(3 * SECOND);

    RepairCommand order =
        faulty.commands.stream()
            .filter(RepairCommand.class::isInstance)
            .map(RepairCommand.class::cast)
            .findFirst()
            .orElseThrow();
    assertThat(order.member()).isEqualTo(members.get(1));
    assertThat(order.sources())
        .extracting(Target::member)
        .containsExactly(members.get(0), members.get(2));
    assertThat(world.get(world.operator.why(chunk)))
        .anyMatch(wait -> wait.what().contains("repairing corrupt blocks on " + faulty.id));

    faulty.copy(chunk).state = ReplicaState.SEALED;
    world.pass(60 * SECOND);
    assertThat(world.chunk(chunk).active().members()).isEqualTo(members);
    assertThat(copies()).isZero();
  }

  @Test
  void replicaNotRepairedInTimeIsReplacedElsewhere() {
    rot(faulty);
    world.pass(20 * SECOND);
    assertThat(copies()).isZero();
    world.pass(60 * SECOND);
    assertThat(world.chunk(chunk).active().members())
        .extracting(Member::server)
        .hasSize(3)
        .doesNotContain(faulty.id);
  }

  @Test
  void replicaThatAFullDiskHasStoppedIsNotGivenUpToMakeRoom() {
    world.servers.values().stream()
        .filter(server -> !server.copies.containsKey(chunk))
        .forEach(FakeServer::kill);
    faulty.copy(chunk).state = ReplicaState.DAMAGED;
    faulty.copy(chunk).awaitsRoom = true;
    world.pass(60 * SECOND);
    assertThat(world.chunk(chunk).active().members()).isEqualTo(members);
  }

  /** The others are only believed to be whole: they may lack just what this one has. */
  @Test
  void copyThatCanBeReadIsNeverGivenUpToMakeRoomForAnother() {
    world.servers.values().stream()
        .filter(server -> !server.copies.containsKey(chunk))
        .forEach(FakeServer::kill);
    rot(faulty);
    world.pass(200 * SECOND);
    assertThat(world.chunk(chunk).active().members()).isEqualTo(members);
    assertThat(faulty.copies).containsKey(chunk);
  }

  /** As after a disk was restored from an old image: no other replica has blocks that match. */
  @Test
  void corruptReplicaWithOutdatedContentIsReplacedOnItsOwnServer() {
    world.servers.values().stream()
        .filter(server -> !server.copies.containsKey(chunk))
        .forEach(FakeServer::kill);
    rot(faulty);
    faulty.copy(chunk).seal = Optional.of(new ChunkSeal(99, 1, 1));
    world.pass(200 * SECOND);
    assertThat(world.chunk(chunk).active().members()).hasSize(3).doesNotContain(members.get(1));
  }

  private long copies() {
    return world.servers.values().stream()
            .filter(server -> server.copies.containsKey(chunk))
            .count()
        - members.size();
  }
}
