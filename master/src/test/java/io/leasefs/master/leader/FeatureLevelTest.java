package io.leasefs.master.leader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.proto.v1.OperationProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeatureLevelTest {
  private static final ClientId CLIENT = new ClientId(1, 1);
  private static final long SECOND = 1_000_000_000L;
  private static final FeatureLevel LEVEL_2 = new FeatureLevel(2);
  private static final Release RELEASE_0_5 = new Release("0.1.0-SNAPSHOT", LEVEL_2);

  private final World world = World.at(FeatureLevel.AUTOMATIC, "cs1", "cs2", "cs3");

  @Test
  void newClusterStartsAtTheNewestLevelUnlessAMasterIsOlder() {
    assertThat(World.with().state.featureLevel()).isEqualTo(FeatureLevel.NEWEST);

    World mixed = new World();
    mixed.log.hasOlderMember = true;
    mixed.log.lead();
    mixed.settle();
    assertThat(mixed.state.clusterId()).isPresent();
    assertThat(mixed.state.featureLevel()).isEqualTo(FeatureLevel.INITIAL);
  }

  @Test
  void newClusterStartsAtTheHighestLevelThatEveryRunningMasterSupports() {
    Map<ServerId, Optional<Release>> peers =
        Map.of(new ServerId("m2"), Optional.of(RELEASE_0_5), new ServerId("m3"), Optional.empty());

    assertThat(UpgradePolicy.initialLevel(FeatureLevel.NEWEST, peers)).isEqualTo(LEVEL_2);
    assertThat(UpgradePolicy.initialLevel(FeatureLevel.AUTOMATIC, peers))
        .isEqualTo(FeatureLevel.INITIAL);
  }

  @Test
  void chunkserverOfLevelTwoServesThatLevelAndPreventsFinalizing() {
    World atTwo = World.at(LEVEL_2, "cs1");
    World.FakeServer old = atTwo.server("cs1");
    old.release = RELEASE_0_5;
    atTwo.pass(30 * SECOND);

    assertThat(atTwo.state.server(old.id).orElseThrow().session()).isPresent();
    assertThatThrownBy(() -> atTwo.get(atTwo.operator.finalizeUpgrade()))
        .hasMessageEndingWith("to 5 (chunkservers too old: cs1)");
    assertThat(atTwo.state.featureLevel()).isEqualTo(LEVEL_2);
  }

  @ParameterizedTest
  @CsvSource({"1, ADD_CHUNK", "2, ADD_CHUNK", "3, REFUSE_REQUEST"})
  void aRefusalHasItsOwnTagFromLevelThree(int level, OperationProto.OperationCase tag)
      throws IOException {
    World at = World.at(new FeatureLevel(level), "cs1");
    at.get(at.client.mkdir(at.request(), FilePath.parse("/d"), false, 0755));
    RequestId id = at.request();
    var invalid =
        new PathChange.SetAttributes(Optional.of(1000), Optional.empty(), Optional.empty());
    var batch = new SmallFiles.Batch(List.of(invalid.at(FilePath.ROOT)), List.of(), false);

    assertThatThrownBy(() -> at.get(at.client.writeFiles(id, batch))).hasMessageContaining("1000");

    byte[] logged = OperationCodec.encode(at.log.appended.getLast());
    assertThat(OperationProto.parseFrom(logged).getOperationCase()).isEqualTo(tag);
    assertThat(OperationCodec.decode(logged))
        .isInstanceOfSatisfying(
            Operation.RefuseRequest.class,
            refusal -> assertThat(at.state.result(id)).contains(refusal.result()));
  }

  @Test
  void checkpointKeepsItsFormatUntilTheUpgradeIsFinalized() throws IOException {
    world.get(world.client.mkdir(world.request(), FilePath.parse("/d"), false, 0755));
    assertLevel(FeatureLevel.AUTOMATIC, 10);

    world.log.follow(new Operation.RaiseFeatureLevel(LEVEL_2));
    assertLevel(LEVEL_2, 11);

    world.log.follow(new Operation.RaiseFeatureLevel(new FeatureLevel(3)));
    assertLevel(new FeatureLevel(3), 12);

    world.log.follow(new Operation.RaiseFeatureLevel(new FeatureLevel(4)));
    assertLevel(new FeatureLevel(4), 13);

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
    world.log.hasOlderMember = true;
    world.server("cs1").release = Release.UNKNOWN;
    world.server("cs2").kill();
    world.pass(2 * SECOND);

    assertThatThrownBy(() -> world.get(world.operator.finalizeUpgrade()))
        .hasMessageEndingWith(
            "(masters too old: m2; chunkservers too old: cs1; chunkservers unreachable: cs2)");
    assertThat(world.state.featureLevel()).isEqualTo(FeatureLevel.INITIAL);
  }

  @Test
  void levelOneNeedsAMajorityOfTheMastersAndFinalizingNeedsAll() {
    ServerId down = new ServerId("m3");
    Map<ServerId, Optional<Release>> peers =
        Map.of(new ServerId("m2"), Optional.of(Release.CURRENT), down, Optional.empty());

    assertThat(UpgradePolicy.mayRaiseAutomatically(peers)).isTrue();
    assertThat(UpgradePolicy.mayRaiseAutomatically(Map.of(down, Optional.empty()))).isFalse();
    assertThat(UpgradePolicy.refusal(FeatureLevel.NEWEST, peers, Map.of()).orElseThrow())
        .hasMessageEndingWith("(masters unreachable: m3)");
  }

  @Test
  void olderChunkserverThatJoinedDuringFinalizingLosesItsSessionAndGetsNoOther() {
    World.FakeServer old = world.server("cs1");
    old.release = Release.UNKNOWN;
    world.log.follow(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    world.pass(30 * SECOND);

    assertThat(world.state.server(old.id).orElseThrow().session()).isEmpty();
    assertThatThrownBy(() -> world.get(world.loop.register(old.registration())))
        .hasMessageContaining("cs1 is too old for the cluster's feature level");
  }

  @Test
  void missingFeatureIsUnsupportedAndNamesTheCommand() {
    world.log.hasOlderMember = true;

    assertThatThrownBy(() -> world.get(world.client.openDelegationSession(CLIENT, "mount")))
        .cause()
        .hasMessageContaining("'leasefs upgrade finalize'")
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.reason()).isEqualTo(ErrorReason.UNSUPPORTED));
  }

  @Test
  void theConditionOnPermissionsIsNotLoggedBeforeFinalizing() {
    PathChange condition = new PathChange.RequirePermissions(0755, Acl.NONE);
    var batch = new SmallFiles.Batch(List.of(condition.at(FilePath.ROOT)), List.of(), false);

    assertThatThrownBy(() -> world.get(world.client.writeFiles(world.request(), batch)))
        .hasMessageContaining("'leasefs upgrade finalize'");
  }

  @Test
  void theConditionOnUseIsNotLoggedBeforeFinalizing() {
    var batch =
        new SmallFiles.Batch(
            List.of(new PathChange.RequireUnused().at(FilePath.ROOT)), List.of(), false);

    assertThatThrownBy(() -> world.get(world.client.writeFiles(world.request(), batch)))
        .hasMessageContaining("'leasefs upgrade finalize'");
    world.get(world.operator.finalizeUpgrade());
    assertThat(world.get(world.client.writeFiles(world.request(), batch)).outcomes())
        .singleElement()
        .isNotInstanceOf(SmallFiles.Failed.class);
  }

  @Test
  void aRefusedRequestIsNotAppliedWhenItIsRepeatedAfterFinalizing() {
    var id = world.request();
    Runnable send =
        () -> world.get(world.client.setSnapshotSchedule(id, FilePath.ROOT, Optional.empty()));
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
    assertThatThrownBy(
            () -> world.get(world.client.setSnapshotSchedule(id, FilePath.ROOT, Optional.empty())))
        .hasMessageContaining("'leasefs upgrade finalize'");

    var out = new ByteArrayOutputStream();
    Checkpoint.write(world.state, out);
    assertThat(out.toString(ISO_8859_1)).contains("feature level 2").doesNotContain("UNSUPPORTED");
    assertThat(Checkpoint.read(new ByteArrayInputStream(out.toByteArray())).result(id))
        .isPresent()
        .isEqualTo(world.state.result(id));
  }

  @Test
  void anOlderMasterRejectsTheEntryOfARefusal() throws IOException {
    var id = world.request();
    var refusal =
        new Operation.RefuseRequest(
            new Operation.ClientCall(id, SECOND),
            new OperationResult.Rejected(ErrorCode.INVALID_ARGUMENT, "refused"),
            false);
    var entry = OperationProto.parseFrom(OperationCodec.encode(refusal)).toBuilder();
    entry.getAddChunkBuilder().clearRefusal();

    world.log.follow(OperationCodec.decode(entry.build().toByteArray()));
    assertThat(world.state.result(id))
        .contains(
            new OperationResult.Rejected(
                ErrorCode.NOT_FOUND, "file " + new FileId(Long.MAX_VALUE) + ": no such file"));
  }

  @Test
  void clonesKeepOwnersOnlyAfterFinalizing() {
    FilePath source = FilePath.parse("/source");
    FilePath target = FilePath.parse("/target");
    world.get(world.client.mkdir(world.request(), source, false, 0755));
    Function<RequestId, FileStatus> clone =
        id -> world.get(world.client.cloneTree(id, source, target, CloneMode.PRESERVE));
    RequestId early = world.request();
    assertThatThrownBy(() -> clone.apply(early)).hasMessageContaining("'leasefs upgrade finalize'");
    world.get(world.operator.finalizeUpgrade());
    assertThatThrownBy(() -> clone.apply(early)).hasMessageContaining("'leasefs upgrade finalize'");
    assertThat(clone.apply(world.request()).path()).isEqualTo(target);
  }

  @Test
  void levelNeverFallsAndAnUnknownOneStopsTheMaster() {
    world.get(world.operator.finalizeUpgrade());
    world.log.follow(new Operation.RaiseFeatureLevel(FeatureLevel.AUTOMATIC));
    assertThat(world.state.featureLevel()).isEqualTo(FeatureLevel.NEWEST);

    assertThatThrownBy(
            () -> world.log.follow(new Operation.RaiseFeatureLevel(new FeatureLevel(99))))
        .isInstanceOf(IllegalStateException.class);
  }

  private void assertLevel(FeatureLevel level, int checkpointFormat) throws IOException {
    var out = new ByteArrayOutputStream();
    Checkpoint.write(world.state, out);
    byte[] bytes = out.toByteArray();
    assertThat(ByteBuffer.wrap(bytes).getInt("LEASEFSC".length())).isEqualTo(checkpointFormat);
    assertThat(Checkpoint.read(new ByteArrayInputStream(bytes)).featureLevel()).isEqualTo(level);
    assertThat(world.get(world.client.greet(CLIENT)).featureLevel()).isEqualTo(level);
  }
}
