package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_EVICTING;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DELEGATIONS;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_LEASES;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_WRITERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.MetadataState;
import io.leasefs.proto.v1.EvictionStageProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Evictions against the whole control loop, in stepped time. */
class ClientEvictorTest {
  private static final ClientKey KEY = new ClientKey(7);

  private World world = World.at(FeatureLevel.NEWEST);

  private EvictionStageProto evict() {
    return world.get(world.operator.evictClient(Clients.eviction(KEY).build())).getStage();
  }

  private SessionId openLocks(Optional<ClientKey> client) {
    return world.get(world.client.openLockSession("job", 30 * SECOND, false, client));
  }

  private CompletableFuture<?> mkdir(RequestId id, String path) {
    return world.client.mkdir(id, FilePath.parse(path), false, 0755);
  }

  private MetadataState restarted() throws IOException {
    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(world.state, checkpoint);
    return Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray()));
  }

  @Test
  void lockIsNotRenewedAndLastsItsTtlUnderTwoLeaders() throws IOException {
    SessionId locks = openLocks(Optional.of(KEY));
    SessionId others = openLocks(Optional.of(new ClientKey(8)));
    assertThat(evict()).isEqualTo(EVICTION_STAGE_LEASES);
    world.pass(20 * SECOND);
    world.log.lead();
    assertThat(world.refusal(world.client.renewLockSession(locks, Optional.empty())))
        .isEqualTo(ErrorCode.UNKNOWN_SESSION);
    world.get(world.client.renewLockSession(others, Optional.empty()));
    assertThat(restarted().evicted().unfinished()).containsExactly(KEY);
    assertThat(restarted().locks().sessionsOf(KEY)).containsExactly(locks);

    world.pass(10 * SECOND);
    assertThat(evict()).isEqualTo(EVICTION_STAGE_LEASES);
    world.pass(8 * SECOND);
    assertThat(restarted().evicted().isFinished(KEY)).isTrue();
    assertThat(evict()).isEqualTo(EVICTION_STAGE_DONE);
    assertThat(world.events.stream().map(ClusterEvent::kind).filter(EventKind::concernsEviction))
        .containsExactly(EventKind.CLIENT_EVICTING, EventKind.CLIENT_EVICTED);
  }

  @Test
  void renewalTellsWhoseLockSessionItIs() {
    SessionId locks = openLocks(Optional.empty());
    world.get(world.client.renewLockSession(locks, Optional.of(KEY)));
    assertThat(world.state.locks().sessionsOf(KEY)).containsExactly(locks);
  }

  @Test
  void changesAreAcceptedUntilTheDelegationSessionExpires() {
    var session = world.get(world.client.openDelegationSession(world.clientId, "mount")).leases();
    assertThat(evict()).isEqualTo(EVICTION_STAGE_DELEGATIONS);
    world.pass(9 * SECOND);
    assertThat(world.get(world.client.renewCacheSession(session, 0, Optional.empty())))
        .isEqualTo(Caching.Renewal.ENDED);
    RequestId inTime = world.request();
    world.get(mkdir(inTime, "/in-time"));

    world.pass(2 * SECOND);
    assertThat(evict()).isEqualTo(EVICTION_STAGE_DONE);
    world.get(mkdir(inTime, "/in-time"));
    assertThat(world.refusal(mkdir(world.request(), "/late"))).isEqualTo(ErrorCode.FENCED);
    assertThat(world.refusal(world.client.openDelegationSession(world.clientId, "mount")))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void requestThatReachesTheLogAfterTheEvictionIsRefused() {
    evict();
    var call =
        new Operation.ClientCall(
            new RequestId(new ClientId(7, 99), 1, 1, 0), SECOND, 0, Optional.empty(), false, false);
    world.log.follow(
        new Operation.ChangePath(
            call, FilePath.parse("/late"), new PathChange.Mkdir(false, 0755), 0));
    world.log.follow(
        new Operation.OpenLockSession("job", SECOND, false, Optional.empty(), Optional.of(KEY)));

    assertThat(world.state.exists(FilePath.parse("/late"))).isFalse();
    assertThat(world.state.sessions()).isEmpty();
    assertThat(world.state.locks().sessions()).isEmpty();
  }

  @Test
  void exclusiveOpeningLastsUntilItsSessionExpires() {
    FilePath path = FilePath.parse("/f");
    var create =
        new MasterApi.CreateFile(
            path, false, 1, 0, Durability.REPLICATED, 0644, false, Optional.empty());
    var made = world.get(world.client.create(world.request(), create, Locality.UNKNOWN));
    world.get(
        world.client.close(
            world.request(),
            made.status().id(),
            made.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));
    var open = world.get(world.client.openExclusive(world.request(), path));
    evict();
    world.pass(world.settings.clientTtlNanos() - SECOND);
    assertThat(evict()).isEqualTo(EVICTION_STAGE_WRITERS);
    assertThat(world.get(world.operator.getClient(KEY)).getStatus().getState())
        .isEqualTo(CLIENT_STATE_EVICTING);
    assertThat(world.refusal(world.client.renew(world.clientId, open.session(), Optional.empty())))
        .isEqualTo(ErrorCode.FENCED);
    assertThat(world.refusal(mkdir(world.request(), "/d"))).isEqualTo(ErrorCode.FENCED);

    world.pass(4 * SECOND);
    assertThat(evict()).isEqualTo(EVICTION_STAGE_DONE);
  }

  @Test
  void grantToAServerThatMayNotKnowOfTheEvictionCarriesAllLiveSessions() {
    world = World.at(FeatureLevel.NEWEST, "a");
    world.get(world.operator.evictClient(Clients.eviction(new ClientKey(8)).build()));
    world.create("/f", 1);
    world.pass(SECOND);

    assertThat(world.server("a").responses)
        .filteredOn(response -> !response.grants().isEmpty())
        .isNotEmpty()
        .allSatisfy(response ->
            assertThat(response.sessionChanges().map(SessionChanges::since)).contains(0L));
  }

  @Test
  void fileThatWasClosedIsSettledAlsoAfterARestart() throws IOException {
    world = World.at(FeatureLevel.NEWEST, "a");
    var open = world.create("/f", 1);
    var another = new RequestId(new ClientId(9, 1), 1, 1, 0);
    world.get(world.client.openForWrite(another, FilePath.parse("/f"), 0));
    world.get(
        world.client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));

    assertThat(restarted().evicted().chunksLeftOpen(KEY)).hasSize(1);
    assertThat(restarted().evicted().chunksLeftOpen(new ClientKey(8))).isEmpty();
  }

  @Test
  void fileThatWasInUseBeforeTheUpgradeIsSettledForEveryClient() throws IOException {
    world = World.at(new FeatureLevel(3), "a");
    world.create("/f", 1);
    world.log.follow(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));

    assertThat(restarted().evicted().chunksLeftOpen(new ClientKey(8))).hasSize(1);
  }

  @Test
  void evictionOutlastsARestore() {
    openLocks(Optional.of(KEY));
    evict();
    world.log.follow(new Operation.MarkRestored());
    world.log.lead();
    world.pass(world.terms.grantorValidityNanos());
    world.get(world.operator.raiseGeneration());
    world.pass(2 * SECOND);

    assertThat(evict()).isEqualTo(EVICTION_STAGE_DONE);
    assertThat(world.refusal(mkdir(world.request(), "/d"))).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void onlyTheNewestEvictionsAreRemembered() {
    world.checksInvariant = false;
    for (long client = 0; client <= 10_000; client++) {
      world.log.follow(new Operation.BeginEviction(new ClientKey(client)));
      world.log.follow(new Operation.FinishEviction(new ClientKey(client)));
    }
    assertThat(world.state.evicted().contains(new ClientKey(0))).isFalse();
    assertThat(world.state.evicted().contains(new ClientKey(1))).isTrue();
  }
}
