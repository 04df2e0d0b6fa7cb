package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.leader.World.Copy;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** After a power cut, no member may report the logged seal, so none can be copied. */
class UnconfirmedSealTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private ChunkEntry sealed;

  @BeforeEach
  void sealAChunk() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(75 * SECOND); // The writer's session expires.
    sealed = world.chunk(chunk);
    assertThat(sealed.isSealed()).isTrue();
  }

  @Test
  void memberThatLacksOnlyTheChecksumIsStillReminded() {
    assertThat(lateCommandsAfterPowerCut(_ -> {})).contains(reminder());
  }

  @Test
  void memberThatLacksOnlyTheCommitPointIsStillReminded() {
    assertThat(lateCommandsAfterPowerCut(UnconfirmedSealTest::forgetCommit)).contains(reminder());
  }

  @Test
  void memberThatLostRecordsIsNotRemindedForEver() {
    assertThat(lateCommandsAfterPowerCut(UnconfirmedSealTest::loseRecord))
        .doesNotContain(reminder());
  }

  @Test
  void chunkIsUnavailableIfEveryMemberLostRecords() {
    cutPower(UnconfirmedSealTest::loseRecord);

    ClusterStatus status = world.get(world.operator.status());
    assertThat(status.unavailable()).isOne();
    assertThat(status.underReplicated()).isOne();
  }

  @Test
  void chunkIsAvailableIfItsMembersHaveEveryRecord() {
    cutPower(UnconfirmedSealTest::forgetCommit);

    assertThat(world.get(world.operator.status()).unavailable()).isZero();
  }

  @Test
  void memberThatLostRecordsIsMissingDuringAReopening() {
    world.servers.values().forEach(server -> server.answersRecover = false);
    Copy lossy = world.server("cs1").copy(sealed.handle());
    world.server("cs1").kill();
    lossy.seal = Optional.empty();
    lossy.sealed = false;
    lossy.state = Heartbeat.ReplicaState.OPEN;
    loseRecord(lossy);
    world.server("cs1").start();
    world.pass(SECOND / 2);
    var _ = world.client.openForWrite(world.request(), FilePath.parse("/f"), 0);
    world.pass(3 * world.terms.ttlNanos());

    assertThat(world.chunk(sealed.handle()).pending()).isPresent();
    assertThat(world.get(world.operator.status()).underReplicated()).isOne();
  }

  private static void loseRecord(Copy copy) {
    forgetCommit(copy);
    copy.lastSerial = copy.committedSerial;
  }

  private static void forgetCommit(Copy copy) {
    copy.state = Heartbeat.ReplicaState.OPEN;
    copy.committedSerial--;
  }

  /**
   * What one member is told long after its grace period, if all have missed the first reminders.
   */
  private List<Heartbeat.Command> lateCommandsAfterPowerCut(Consumer<Copy> loss) {
    cutPower(loss);
    FakeServer member = world.server("cs1");
    member.commands.clear();
    world.pass(world.terms.ttlNanos());
    return member.commands;
  }

  /** Restarts every member without its seal, and lets the grace period end. */
  private void cutPower(Consumer<Copy> loss) {
    for (FakeServer server : world.servers.values()) {
      server.kill();
      server.reportsSeldom = true;
      server.copy(sealed.handle()).seal = Optional.empty();
      loss.accept(server.copy(sealed.handle()));
      server.start();
    }
    world.pass(3 * world.terms.ttlNanos());
  }

  private Heartbeat.Command reminder() {
    return new Heartbeat.SettledCommand(
        sealed.handle(), sealed.active().version(), sealed.committedSerial());
  }
}
