package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MaintenanceTest {
  private static final ServerId CS1 = new ServerId("cs1");
  private World world = World.with("cs1", "cs2", "cs3", "cs4");

  @Test
  void leasesAndNewChunksAvoidTheServer() {
    ChunkHandle open = world.create("/open", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    ServerId primary = world.chunk(open).active().primary().orElseThrow();
    maintain(60, primary);
    world.pass(3 * SECOND);
    assertThat(world.chunk(open).active().primary().orElseThrow()).isNotEqualTo(primary);
    for (int i = 0; i < 5; i++) {
      assertThat(holders(world.closed("/f" + i))).hasSize(3).doesNotContain(primary);
    }
  }

  @Test
  void writesContinueWithAllServersInMaintenance() {
    world.servers.values().forEach(server -> maintain(60, server.id));
    assertThat(holders(world.closed("/f"))).hasSize(3);
  }

  @Test
  void writesGoToServersInMaintenanceWhenTheOthersAreFull() {
    ServerId cs2 = new ServerId("cs2");
    maintain(60, CS1);
    maintain(60, cs2);
    world.server("cs3").freeBytes = 0;
    world.pass(2 * SECOND);

    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();

    assertThat(holders(chunk)).containsExactlyInAnyOrder(CS1, cs2, new ServerId("cs4"));
  }

  @Test
  void repairWaitsForTheSameDeadlineUnderANewLeader() {
    ChunkHandle chunk = world.closed("/f");
    ServerId away = stopOne(chunk);
    world.pass(100 * SECOND);
    world.log.lead();
    world.pass(90 * SECOND);
    assertThat(holders(chunk)).hasSize(3).contains(away);
    assertThat(world.get(world.operator.status()).nodesInMaintenance()).isEqualTo(1);
    world.pass(20 * SECOND);
    assertThat(holders(chunk)).hasSize(3).doesNotContain(away);
    assertThat(world.get(world.operator.status()).nodesInMaintenance()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "0, -1", "1, 0", "-1, 0"})
  void wrongClockOfEitherLeaderDoesNotMoveTheEnd(long firstErrorDays, long secondErrorDays) {
    ChunkHandle chunk = world.closed("/f");
    world.wallErrorMillis = firstErrorDays * 86_400_000;
    world.pass(2 * SECOND);
    ServerId away = stopOne(chunk);
    world.pass(100 * SECOND);

    world.wallErrorMillis = secondErrorDays * 86_400_000;
    world.log.lead();

    world.pass(90 * SECOND);
    assertThat(holders(chunk)).hasSize(3).contains(away);
    world.pass(20 * SECOND);
    assertThat(holders(chunk)).hasSize(3).doesNotContain(away);
  }

  @Test
  void endingItStartsTheRepair() {
    ChunkHandle chunk = world.closed("/f");
    ServerId away = stopOne(chunk);
    world.pass(60 * SECOND);
    maintain(0, away);
    world.pass(10 * SECOND);
    assertThat(holders(chunk)).hasSize(3).doesNotContain(away);
  }

  @Test
  void lastReplicaIsCopiedAnyway() {
    ChunkHandle chunk = world.closed("/f");
    for (ServerId away : holders(chunk).subList(0, 2)) {
      maintain(200, away);
      world.server(away.name()).kill();
    }
    world.pass(20 * SECOND);
    assertThat(holders(chunk)).hasSize(4);
  }

  @Test
  void checkpointKeepsIt() throws IOException {
    maintain(60, CS1);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Checkpoint.write(world.state, bytes);
    assertThat(Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray())).maintenance())
        .containsOnlyKeys(CS1)
        .isEqualTo(world.state.maintenance());
  }

  private ServerId stopOne(ChunkHandle chunk) {
    ServerId server = holders(chunk).getFirst();
    maintain(200, server);
    world.server(server.name()).kill();
    return server;
  }

  private void maintain(long seconds, ServerId server) {
    world.get(world.operator.setMaintenance(List.of(server), seconds * 1000));
  }

  private List<ServerId> holders(ChunkHandle chunk) {
    return world.chunk(chunk).active().members().stream().map(Member::server).toList();
  }
}
