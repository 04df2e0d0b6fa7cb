package io.leasefs.master.leader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FeatureLevelTest {
  private static final ClientId CLIENT = new ClientId(1, 1);
  private static final long SECOND = 1_000_000_000L;
  private static final ServerId M2 = new ServerId("m2");
  private static final ServerId M3 = new ServerId("m3");
  private static final Release RELEASE_0_6 = new Release("0.6.0", new FeatureLevel(3));
  private static final Release RELEASE_0_7 = new Release("0.7.0", FeatureLevel.OLDEST);

  private static final SmallFiles.Batch NEEDS_LEVEL_5 =
      new SmallFiles.Batch(
          List.of(new PathChange.RequirePermissions(0755, Acl.NONE).at(FilePath.ROOT)),
          List.of(),
          /* endSession= */ false);

  private final World world = World.at(FeatureLevel.OLDEST, "cs1", "cs2", "cs3");

  @Test
  void newClusterStartsAtTheNewestLevelUnlessAMasterIsOlder() {
    assertThat(World.with().state.featureLevel()).isEqualTo(FeatureLevel.NEWEST);

    World mixed = new World();
    mixed.log.peers.put(M2, Optional.of(RELEASE_0_7));
    mixed.log.lead();
    mixed.settle();
    assertThat(mixed.state.clusterId()).isPresent();
    assertThat(mixed.state.featureLevel()).isEqualTo(FeatureLevel.OLDEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void leaderRaisesAnOlderLevelBeforeItLogsOrServesAnything(int level) {
    World old = followerAt(level);
    old.log.lead();
    old.log.loseQuorum();
    old.pass(10 * SECOND);

    assertThat(old.log.appended)
        .containsExactly(
            new Operation.Barrier(), new Operation.RaiseFeatureLevel(FeatureLevel.OLDEST));
    assertThat(old.refusal(old.client.stat(FilePath.ROOT))).isEqualTo(ErrorCode.STARTING);
    assertThat(old.refusal(old.loop.register(old.server("cs1").registration())))
        .isEqualTo(ErrorCode.STARTING);

    old.log.regainQuorum();
    old.settle();
    old.get(old.client.mkdir(old.request(), FilePath.parse("/d"), false, 0755));
    assertThat(old.state.featureLevel()).isEqualTo(FeatureLevel.OLDEST);
  }

  @Test
  void leaderWaitsUntilAMajorityOfTheMastersCanApplyTheRaise() {
    World old = followerAt(3);
    old.log.peers.putAll(Map.of(M2, Optional.of(RELEASE_0_6), M3, Optional.empty()));
    old.log.lead();
    old.pass(10 * SECOND);

    assertThat(old.state.featureLevel()).isEqualTo(new FeatureLevel(3));
    assertThat(old.loop.role().ready()).isFalse();
    assertThat(UpgradePolicy.startObstacle(old.log.peers).orElseThrow())
        .contains("(masters too old: m2; masters unreachable: m3)");

    old.log.peers.put(M3, Optional.of(RELEASE_0_7));
    old.pass(SECOND);
    assertThat(old.state.featureLevel()).isEqualTo(FeatureLevel.OLDEST);
    assertThat(old.loop.role().ready()).isTrue();
  }

  @Test
  void masterThatCeasesToLeadDuringTheRaiseDoesNotServe() {
    World old = followerAt(3);
    old.log.lead();
    old.log.loseQuorum();
    old.pass(10 * SECOND);
    old.log.become(new OperationLog.Role(9, false, false, Optional.of(M2)));
    old.log.regainQuorum();
    old.pass(SECOND);

    assertThat(old.refusal(old.client.stat(FilePath.ROOT))).isEqualTo(ErrorCode.NOT_LEADER);
  }

  @Test
  void restoredBackupIsRaisedAndStaysReadOnly() {
    World old = followerAt(2);
    old.state.restores().markRestored();
    old.log.lead();
    old.pass(SECOND);

    assertThat(old.state.featureLevel()).isEqualTo(FeatureLevel.OLDEST);
    assertThat(old.loop.rollback()).isPresent();
  }

  @Test
  void checkpointKeepsItsFormatUntilTheUpgradeIsFinalized() throws IOException {
    assertLevel(FeatureLevel.OLDEST, 13);

    world.get(world.operator.finalizeUpgrade());
    assertLevel(FeatureLevel.NEWEST, 14);
  }

  @Test
  void finalizingAgainLogsNothingAndNeedsNoServer() {
    world.get(world.operator.finalizeUpgrade());
    world.server("cs1").kill();
    long applied = world.state.lastApplied();

    assertThat(world.get(world.operator.finalizeUpgrade())).isEqualTo(FeatureLevel.NEWEST);
    assertThat(world.state.lastApplied()).isEqualTo(applied);
  }

  @Test
  void refusalNamesTheServersThatAreTooOldOrUnreachable() {
    assertThat(world.get(world.operator.status()).canFinalize()).isTrue();
    world.log.peers.putAll(Map.of(M2, Optional.of(RELEASE_0_7), M3, Optional.empty()));
    world.server("cs1").release = RELEASE_0_7;
    world.server("cs2").kill();
    world.pass(2 * SECOND);

    assertThat(world.get(world.operator.status()).canFinalize()).isFalse();
    assertThatThrownBy(() -> world.get(world.operator.finalizeUpgrade()))
        .hasMessageEndingWith(
            "(masters too old: m2; masters unreachable: m3;"
                + " chunkservers too old: cs1; chunkservers unreachable: cs2)");
    assertThat(world.state.featureLevel()).isEqualTo(FeatureLevel.OLDEST);
  }

  @Test
  void chunkserverBeforeTheLastReleaseIsRefused() {
    World.FakeServer old = world.server("old");
    old.release = RELEASE_0_6;

    assertThatThrownBy(() -> world.get(world.loop.register(old.registration())))
        .hasMessageContaining("old is too old for the cluster's feature level 4");
  }

  @Test
  void olderChunkserverThatJoinedDuringFinalizingLosesItsSessionAndGetsNoOther() {
    World.FakeServer old = world.server("cs1");
    old.release = RELEASE_0_7;
    world.log.follow(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    world.pass(30 * SECOND);

    assertThat(world.state.server(old.id).orElseThrow().session()).isEmpty();
    assertThatThrownBy(() -> world.get(world.loop.register(old.registration())))
        .hasMessageContaining("cs1 is too old for the cluster's feature level");
  }

  @Test
  void aRefusedRequestIsNotAppliedWhenItIsRepeatedAfterFinalizing() {
    var id = world.request();
    Runnable send = () -> world.get(world.client.writeFiles(id, NEEDS_LEVEL_5));
    assertThatThrownBy(send::run).hasMessageContaining("'leasefs upgrade finalize'");
    world.get(world.operator.finalizeUpgrade());
    assertThatThrownBy(send::run).hasMessageContaining("'leasefs upgrade finalize'");

    world.log.lead();
    world.pass(SECOND);
    assertThatThrownBy(send::run)
        .cause()
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.reason()).isEqualTo(ErrorReason.UNSUPPORTED));
  }

  @Test
  void aStoredRefusalKeepsItsReasonInACheckpointThatOlderMastersCanRead() throws IOException {
    var id = world.request();
    assertThatThrownBy(() -> world.get(world.client.writeFiles(id, NEEDS_LEVEL_5)))
        .hasMessageContaining("'leasefs upgrade finalize'");

    var out = new ByteArrayOutputStream();
    Checkpoint.write(world.state, out);
    assertThat(out.toString(ISO_8859_1)).contains("feature level 5").doesNotContain("UNSUPPORTED");
    assertThat(Checkpoint.read(new ByteArrayInputStream(out.toByteArray())).result(id))
        .isPresent()
        .isEqualTo(world.state.result(id));
  }

  @Test
  void levelNeverFallsAndAnUnknownOneStopsTheMaster() {
    world.get(world.operator.finalizeUpgrade());
    world.log.follow(new Operation.RaiseFeatureLevel(FeatureLevel.OLDEST));
    assertThat(world.state.featureLevel()).isEqualTo(FeatureLevel.NEWEST);

    assertThatThrownBy(
            () -> world.log.follow(new Operation.RaiseFeatureLevel(new FeatureLevel(99))))
        .isInstanceOf(IllegalStateException.class);
  }

  /** A master that has replayed the log of an older release. */
  private static World followerAt(int level) {
    World old = new World();
    old.log.follow(new Operation.FoundCluster("c1", 0, new FeatureLevel(level)));
    return old;
  }

  private void assertLevel(FeatureLevel level, int checkpointFormat) throws IOException {
    var out = new ByteArrayOutputStream();
    Checkpoint.write(world.state, out);
    byte[] bytes = out.toByteArray();
    assertThat(ByteBuffer.wrap(bytes).getInt("LEASEFSC".length())).isEqualTo(checkpointFormat);
    assertThat(Checkpoint.read(new ByteArrayInputStream(bytes)).featureLevel()).isEqualTo(level);
    assertThat(
            world
                .get(world.client.greet(CLIENT, Locality.UNKNOWN, ClientDescription.UNKNOWN))
                .featureLevel())
        .isEqualTo(level);
  }
}
