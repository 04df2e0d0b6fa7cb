package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Leases that an operator or a failure moves, and the outages that the events then show. */
class LeaseMoveTest {
  private final World world = World.with("cs1", "cs2", "cs3", "cs4");
  private final ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();

  @BeforeEach
  void letTheGrantArrive() {
    world.pass(3 * SECOND + 400 * MILLIS);
  }

  private ServerId holder() {
    return world.chunk(chunk).lease().orElseThrow().server();
  }

  private List<ServerId> members() {
    return world.chunk(chunk).active().members().stream().map(Member::server).toList();
  }

  private CompletableFuture<Void> move(Optional<ServerId> to) {
    return world.operator.moveLease(chunk, world.chunk(chunk).active().version(), to);
  }

  private List<Long> outages() {
    LeaseHistory history = new LeaseHistory();
    return world.events.stream()
        .flatMap(event -> history.add(event).stream())
        .map(LeaseHistory.Outage::millis)
        .toList();
  }

  @Test
  void transferReachesEachReplicaWithoutWaitingForExpiry() {
    for (ServerId next : members().reversed()) {
      ServerId old = holder();
      world.get(move(Optional.of(next)));
      world.pass(200 * MILLIS);

      assertThat(holder()).isEqualTo(next);
      assertThat(world.server(next.name()).isValid(chunk)).isTrue();
      assertThat(world.server(old.name()).isValid(chunk)).isFalse();
      assertThat(members()).hasSize(3);
    }
    assertThat(outages()).hasSize(3).allMatch(millis -> millis <= 200);
  }

  @Test
  void revocationChoosesAnotherReplicaAndItsRetryDoesNothing() {
    ServerId old = holder();
    for (int attempt = 0; attempt < 2; attempt++) {
      world.get(world.operator.moveLease(chunk, 1, Optional.empty()));
      world.pass(SECOND);

      assertThat(holder()).isNotEqualTo(old);
      assertThat(world.chunk(chunk).lastVersion()).isEqualTo(2);
    }
  }

  @Test
  void onlyReplicaGetsANewLease() {
    ChunkHandle single = world.create("/single", 1).last().orElseThrow().handle();
    world.pass(SECOND);
    world.get(world.operator.moveLease(single, 1, Optional.empty()));
    world.pass(SECOND);

    assertThat(world.chunk(single).lease().orElseThrow().version()).isEqualTo(2);
  }

  @Test
  void transferFromADeadHolderWaitsForExpiry() {
    ServerId next = members().getLast();
    world.server(holder().name()).kill();
    world.get(move(Optional.of(next)));

    world.pass(9 * SECOND);
    assertThat(world.chunk(chunk).active().version()).isEqualTo(1);
    world.pass(2 * SECOND);
    assertThat(holder()).isEqualTo(next);
  }

  @Test
  void chunkIsUnavailableOnlyOnceItHasWaitedASecondForTheLease() {
    ServerId next = members().getLast();
    world.server(holder().name()).kill();
    world.servers.values().forEach(server -> server.answersRecover = false);
    world.get(move(Optional.of(next)));
    world.pass(3 * SECOND);
    world.servers.values().forEach(server -> server.answersRecover = true);
    while (world.server(next.name()).copy(chunk).accepted == 1) {
      world.pass(10 * MILLIS);
    }

    world.pass(800 * MILLIS);
    assertThat(unavailableEvents()).isZero();
    world.pass(400 * MILLIS);
    assertThat(unavailableEvents()).isOne();
  }

  private long unavailableEvents() {
    return world.events.stream()
        .filter(event -> event.kind() == EventKind.CHUNK_UNAVAILABLE)
        .count();
  }

  @Test
  void unsuitableSuccessorIsRefusedAndTheLeaseStays() {
    ServerId outsider =
        world.servers.keySet().stream()
            .map(ServerId::new)
            .filter(id -> !members().contains(id))
            .findAny()
            .orElseThrow();
    ServerId dead = members().getLast();
    world.server(dead.name()).kill();

    assertThat(world.refusal(move(Optional.of(new ServerId("cs9")))))
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(world.refusal(move(Optional.of(outsider)))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(world.refusal(move(Optional.of(dead)))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(world.chunk(chunk).lease().orElseThrow().revoked()).isFalse();
  }

  @Test
  void outageRunsFromTheKillToTheNextGrant() {
    long killed = world.now;
    world.server(holder().name()).kill();
    while (world.chunk(chunk).active().version() == 1 && world.now < killed + 20 * SECOND) {
      world.pass(10 * MILLIS);
    }

    long waited = (world.now - killed) / MILLIS;
    assertThat(outages()).hasSize(1);
    assertThat(outages().getFirst()).isBetween(waited - 20, waited);
  }

  @Test
  void transferWaitsForASlowSuccessor() {
    World.FakeServer next = world.server(members().getLast().name());
    next.answersSeals = false;
    world.get(move(Optional.of(next.id)));
    world.pass(300 * MILLIS);
    next.answersSeals = true;
    world.pass(2 * SECOND);

    assertThat(holder()).isEqualTo(next.id);
    assertThat(members()).hasSize(3);
  }
}
