package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.gc.Removal;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Asks the gate for removals that a faulty component might want. The chunk is sealed, and has its
 * three replicas on cs1, cs2 and cs3.
 */
class RemovalGateTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private final ChunkHandle chunk = world.closed("/f");
  private final FakeServer cs1 = world.server("cs1");
  private final FakeServer cs2 = world.server("cs2");
  private final FakeServer cs3 = world.server("cs3");

  @BeforeEach
  void expectRefusals() {
    world.expectsRefusals = true;
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "DAMAGED",
        "INCOMPLETE",
        "MEMBER_BLOCKS_WRITES",
        "INCOMPLETE_BLOCKS_REPAIR",
        "EXCESS_BLOCKS_REBUILD"
      })
  void neededMemberIsKeptAndTheRefusalIsRecordedOnce(RemovalReason reason) {
    assertThat(deletes(reason, cs1)).isFalse();
    assertThat(deletes(reason, cs1)).isFalse();

    world.pass(5 * SECOND);
    assertThat(cs1.copies).containsKey(chunk);
    assertThat(refusals())
        .singleElement()
        .satisfies(event -> {
          assertThat(event.subject()).contains(cs1.id);
          assertThat(event.chunk()).contains(chunk);
          assertThat(event.fields()).containsEntry("reason", reason.label());
        });
  }

  @Test
  void lastIntactMemberIsKeptEvenIfItIsCalledDamaged() {
    damage(cs2);
    assertThat(admits(RemovalReason.DAMAGED, cs2)).isTrue();
    damage(cs3);
    assertThat(admits(RemovalReason.DAMAGED, cs1)).isFalse();
    assertThat(refusals()).hasSize(1);
  }

  @Test
  void silentServerDelaysARemovalWithoutARefusal() {
    assertThat(admits(RemovalReason.INCOMPLETE, cs1)).isTrue();
    cs2.freeze();
    world.pass(6 * SECOND);
    assertThat(admits(RemovalReason.INCOMPLETE, cs1)).isFalse();
    cs2.thaw();
    assertThat(admits(RemovalReason.INCOMPLETE, cs1)).isTrue();
    assertThat(refusals()).isEmpty();
  }

  @Test
  void removalThatLeavesOneReplicaWaitsForItsVerification() {
    world.servers.values().forEach(server -> server.answersVerify = false);
    assertThat(admits(RemovalReason.INCOMPLETE_BLOCKS_REPAIR, cs1)).isFalse();
    world.pass(SECOND);
    assertThat(admits(RemovalReason.INCOMPLETE_BLOCKS_REPAIR, cs1)).isFalse();

    world.servers.values().forEach(server -> server.answersVerify = true);
    world.pass(3 * SECOND);
    assertThat(admits(RemovalReason.INCOMPLETE_BLOCKS_REPAIR, cs1)).isTrue();
  }

  @Test
  void replicaOfALoggedChunkIsNotDeletedAsPurged() {
    var removal = new Removal.OfUnknownChunk(RemovalReason.PURGED, chunk, cs1.id);
    assertThat(admits(removal)).isFalse();
    assertThat(refusals()).hasSize(1);
  }

  @Test
  void orphanWithRepairableBlocksIsKeptBesideAnUnverifiedLastMember() {
    world.servers.values().forEach(server -> server.answersVerify = false);
    cs2.kill();
    world.pass(15 * SECOND);
    cs3.copy(chunk).replica = new ReplicaId(1);
    cs3.copy(chunk).mendable = true;
    damage(cs3);

    world.pass(20 * SECOND);
    assertThat(cs3.commands).noneMatch(Heartbeat.DeleteCommand.class::isInstance);
  }

  @Test
  void memberThatMayStillHaveBlocksIsKeptUntilTheLastOtherIsVerified() {
    world.servers.values().forEach(server -> server.answersVerify = false);
    cs2.kill();
    world.pass(15 * SECOND);
    damage(cs3);
    world.pass(5 * SECOND);
    assertThat(world.chunk(chunk).active().memberAt(cs3.id)).isPresent();

    cs1.answersVerify = true;
    world.pass(5 * SECOND);
    assertThat(cs3.copies).doesNotContainKey(chunk);
  }

  @Test
  void intactFormerReplicaThatHasDisplacedAMemberIsReadmitted() {
    for (FakeServer server : List.of(cs1, cs2)) {
      server.copy(chunk).mendable = true;
      damage(server);
    }
    cs3.copy(chunk).replica = new ReplicaId(1);
    cs3.sendInFull();

    world.pass(120 * SECOND);
    assertThat(world.chunk(chunk).active().memberAt(cs3.id).map(Member::replica))
        .contains(new ReplicaId(1));
    assertThat(refusals()).isEmpty();
  }

  @Test
  void orphanIsKeptWhileAReconfigurationIsPending() {
    cs1.freeze();
    cs2.freeze();
    long next = world.chunk(chunk).lastVersion() + 1;
    world.log.follow(
        new BeginReconfiguration(
            chunk, next, ReconfigurationReason.REOPEN, false, false, Optional.empty()));
    cs3.copy(chunk).replica = new ReplicaId(1);
    cs3.sendInFull();

    assertThat(world.chunk(chunk).pending()).isPresent();
    assertThat(cs3.copies).containsKey(chunk);
    assertThat(admits(RemovalReason.FORMER_REPLICA, cs3)).isFalse();
    assertThat(refusals()).isEmpty();
  }

  /** A data or parity chunk of a stripe has only one member too. */
  @Test
  void intactFormerReplicaThatHasDisplacedTheOnlyMemberIsReadmitted() {
    var single = new MasterApi.Attributes(Optional.of(1), Optional.empty(), Optional.empty());
    world.get(world.client.setAttributes(world.request(), FilePath.parse("/f"), single));
    world.pass(30 * SECOND);
    FakeServer holder =
        world.server(
            Iterables.getOnlyElement(world.chunk(chunk).active().members()).server().toString());
    holder.copy(chunk).replica = new ReplicaId(1);
    holder.sendInFull();

    world.pass(30 * SECOND);
    assertThat(world.chunk(chunk).active().members())
        .extracting(Member::replica)
        .containsExactly(new ReplicaId(1));
    assertThat(holder.copies).containsKey(chunk);
    assertThat(refusals()).isEmpty();
  }

  private void damage(FakeServer server) {
    server.makesCopies = false;
    server.copy(chunk).state = Heartbeat.ReplicaState.DAMAGED;
    server.sendInFull();
  }

  private boolean admits(RemovalReason reason, FakeServer server) {
    var member = new Member(server.id, server.disk, server.copy(chunk).replica);
    return admits(new Removal.OfReplica(reason, world.chunk(chunk), member));
  }

  private boolean admits(Removal removal) {
    return world.get(world.loop.ask(leader -> leader.removals.admits(removal)));
  }

  private boolean deletes(RemovalReason reason, FakeServer server) {
    var report = server.copy(chunk).report(server.disk);
    return world.get(
        world.loop.ask(
            leader -> leader.removals.delete(reason, world.chunk(chunk), server.id, report)));
  }

  private List<ClusterEvent> refusals() {
    return world.events.stream().filter(one -> one.kind() == EventKind.REMOVAL_REFUSED).toList();
  }
}
