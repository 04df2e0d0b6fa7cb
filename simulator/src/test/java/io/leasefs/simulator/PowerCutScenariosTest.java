package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.Durability;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The servers of a chunk lose power, and some servers or disks never return. */
class PowerCutScenariosTest {
  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void drainRecoversWhatWasSyncedAndTheServerMayReturnLater(int servers) {
    try (Script script = new Script(1, servers)) {
      ChunkNode dead = strand(script, 1).getFirst();
      script.pass(40 * SECOND);
      assertWaitsFor(script, dead);

      drain(script, dead);
      script.readWhole(FILE, ReadMode.DEFAULT, true);
      script.writer(2).appendAndWait(10 * SECOND);
      assertThat(script.chunk().active().memberAt(dead.id())).isEmpty();

      script.restart(dead);
      script.admin(admin -> admin.drain(dead.id(), true));
      awaitMembers(script, 3);
      script.atRest();
    }
  }

  @Test
  void oneSurvivorIsEnoughOnceBothOthersAreGivenUp() {
    try (Script script = new Script(1, 4)) {
      for (ChunkNode dead : strand(script, 2)) {
        assertWaitsFor(script, dead);
        drain(script, dead);
      }
      script.atRest();
    }
  }

  @Test
  void staleReplicaMakesRoomForACopyOfTheOnlySurvivor() {
    try (Script script = new Script(1, 3, Durability.REPLICATED, false)) {
      Writer writer = writeAndSync(script);
      ChunkNode stale = members(script).getLast();
      script.world.kill(stale.host());
      writer.appendAndWait(15 * SECOND);
      assertThat(members(script)).hasSize(2).doesNotContain(stale);
      sync(script);
      writer.kill();
      ChunkNode dead = members(script).getFirst();
      cutPower(script, List.of(dead, stale));
      script.pass(10 * SECOND);
      script.restart(stale);
      script.pass(5 * SECOND);
      assertWaitsFor(script, dead);
      assertThat(script.report(stale, script.chunk().handle()).accepted()).isEqualTo(1);

      drain(script, dead);

      script.until(15 * SECOND, "a new replica", () -> members(script).contains(stale));
      script.readWhole(FILE, ReadMode.DEFAULT, true);
      script.writer(2).appendAndWait(10 * SECOND);
    }
  }

  @Test
  void serverThatReturnsWithAnEmptyDiskNeedsNoOperator() {
    try (Script script = new Script(1, 3)) {
      ChunkNode dead = strand(script, 1).getFirst();
      script.world.disks().wipe(dead);
      script.restart(dead);
      script.atRest();
    }
  }

  @Test
  void drainFromBeforeThePowerCutGivesNothingUp() {
    try (Script script = new Script(1, 3)) {
      Writer writer = writeAndSync(script);
      ChunkNode dead = members(script).getLast();
      drain(script, dead);
      writer.kill();
      cutPower(script, List.of(dead));
      assertWaitsFor(script, dead);

      drain(script, dead);
      script.atRest();
    }
  }

  @Test
  void sealThatTwoOfThreeServersLostIsReplicatedAgain() {
    try (Script script = new Script(1, 3)) {
      script.pass(SECOND);
      Writer writer = script.writer(1);
      writer.appendAndWait(5 * SECOND);
      script.pass(6 * SECOND); // The background flush makes the replicas durable.
      List<ChunkNode> losers = script.secondaries(script.chunk());
      ChunkNode primary = script.primary(script.chunk());
      var _ = requireNonNull(writer.appender).seal();
      script.until(
          SECOND,
          "the commit of the seal",
          () -> script.report(primary, script.chunk().handle()).state() == ReplicaState.SEALED);
      losers.forEach(script.world.power()::cut);
      script.until(5 * SECOND, "the logged seal", () -> script.chunk().isSealed());
      losers.forEach(script::restart);
      script.pass(SECOND);
      ChunkStatus status = script.admin(admin -> admin.chunk(script.chunk().handle()));
      assertThat(status.replicas()).filteredOn(one -> one.state() == ReplicaState.OPEN).hasSize(2);

      script.pass(15 * SECOND);

      assertThat(findings(script)).isEmpty();
      script.atRest();
    }
  }

  /** Cuts the power while a synced file is open, and returns the servers that stay down. */
  private static List<ChunkNode> strand(Script script, int deadServers) {
    writeAndSync(script).kill();
    List<ChunkNode> dead = members(script).subList(0, deadServers);
    cutPower(script, dead);
    return dead;
  }

  private static Writer writeAndSync(Script script) {
    script.pass(SECOND);
    Writer writer = script.writer(1);
    writer.appendAndWait(5 * SECOND);
    sync(script);
    return writer;
  }

  private static void sync(Script script) {
    ChunkEntry chunk = script.chunk();
    for (ChunkNode node : members(script)) {
      var sync =
          script
              .server(node)
              .sync(chunk.handle(), chunk.active().version(), Optional.empty(), ChunkPosition.NONE);
      script.until(SECOND, "the sync", sync::isDone);
      assertThat(sync).isCompleted();
    }
  }

  private static void cutPower(Script script, List<ChunkNode> dead) {
    List<ChunkNode> nodes = script.world.chunkServers().nodes();
    nodes.forEach(script.world.power()::cut);
    nodes.stream().filter(node -> !dead.contains(node)).forEach(script::restart);
    script.pass(6 * SECOND);
  }

  private static void drain(Script script, ChunkNode node) {
    script.admin(admin -> admin.drain(node.id(), false));
    script.pass(500 * MILLI);
  }

  private static void assertWaitsFor(Script script, ChunkNode dead) {
    assertThat(findings(script))
        .extracting(Finding::what)
        .anyMatch(what -> what.contains("'leasefs node drain " + dead.id() + "'"));
  }

  private static List<Finding> findings(Script script) {
    return script.admin(admin -> admin.check(FILE, "", 10));
  }

  private static void awaitMembers(Script script, int count) {
    script.until(30 * SECOND, count + " members", () -> members(script).size() == count);
  }

  private static List<ChunkNode> members(Script script) {
    return script.chunk().active().members().stream()
        .map(member -> script.world.chunkServers().node(member.server()))
        .toList();
  }
}
