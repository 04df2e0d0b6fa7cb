package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.MasterApi.AddedChunk;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How the leader takes snapshots, and keeps, copies and frees shared chunks. */
class SnapshotScenariosTest {
  private static final FilePath DIR = FilePath.parse("/d");
  private static final FilePath FILE = FilePath.parse("/d/f");
  private static final FilePath KEPT = FilePath.parse("/d/.snapshot/s/f");

  private World world = World.with("cs1", "cs2", "cs3", "cs4");

  @Test
  void writerWaitsForItsNextChunkUntilEveryChunkIsSealed() {
    OpenFile fast = open("/d/f");
    ChunkHandle slow = handle(open("/d/g"));
    FakeServer frozen = primary(slow);
    frozen.freeze();
    CompletableFuture<FileStatus> snapshot = world.client.createSnapshot(world.request(), DIR, "s");
    world.pass(10 * MILLIS);
    CompletableFuture<AddedChunk> next =
        world.client.addChunk(
            new RequestId(world.clientId, 50, 1, 0),
            fast.status().id(),
            0,
            Optional.empty(),
            0,
            Locality.UNKNOWN);
    world.pass(10 * MILLIS);
    assertThat(next).isNotDone();

    frozen.thaw();
    world.get(snapshot);
    assertThat(world.get(next).layout().index()).isEqualTo(1);
    assertThat(chunks(KEPT)).containsExactly(handle(fast));
  }

  @Test
  void writersThatWereHeldBackGetAsLongBeforeTheNextSnapshot() {
    FakeServer frozen = primary(handle(open("/d/f")));
    frozen.freeze();
    CompletableFuture<FileStatus> first =
        world.client.createSnapshot(unacknowledging(50), DIR, "s");
    world.pass(10 * MILLIS);
    CompletableFuture<FileStatus> held =
        world.client.mkdir(unacknowledging(51), DIR.child("a"), false, 0755);
    CompletableFuture<FileStatus> second =
        world.client.createSnapshot(unacknowledging(52), FilePath.ROOT, "s");
    world.pass(190 * MILLIS);
    assertThat(held).isNotDone();

    frozen.thaw();
    world.get(first);
    world.get(held);
    world.pass(100 * MILLIS);
    assertThat(second).isNotDone();
    assertThat(world.state.exists(world.get(second).path().child("d").child("a"))).isTrue();
  }

  @Test
  void scheduleFollowsItsDirectoryAndLeavesItsSnapshotsWhenRemoved() {
    FilePath moved = FilePath.parse("/e");
    world.get(world.client.mkdir(world.request(), DIR, false, 0755));
    world.get(
        world.client.setSnapshotSchedule(
            world.request(), DIR, Optional.of(new SnapshotSchedule(2_000, 6_000))));
    world.pass(3_000 * MILLIS);
    String first = world.get(world.client.listSnapshots(DIR, false, "", 9)).getFirst().name();
    world.get(world.client.rename(world.request(), DIR, moved, false));
    world.pass(12_000 * MILLIS);
    world.get(world.client.setSnapshotSchedule(world.request(), moved, Optional.empty()));
    var kept = world.get(world.client.listSnapshots(moved, false, "", 9));
    // The oldest has reached its age by the time of day, but not yet by the elapsed time.
    assertThat(kept).hasSize(4).noneMatch(one -> one.name().equals(first));
    world.pass(12_000 * MILLIS);
    assertThat(world.get(world.client.listSnapshots(moved, false, "", 9))).isEqualTo(kept);
  }

  @Test
  void scheduleKeepsItsNewestSnapshotWhileAQuotaRefusesMore() {
    schedule(2_000, 4_000);
    world.pass(3 * SECOND);
    world.get(world.client.setQuota(world.request(), DIR, Quota.NONE.withMaxRetainedBytes(0)));
    List<String> before = snapshotNames();
    assertThat(before).hasSize(2);

    world.pass(10 * SECOND);
    assertThat(snapshotNames()).containsExactly(before.getLast());

    world.get(world.client.setQuota(world.request(), DIR, Quota.NONE.withMaxRetainedBytes(100)));
    world.pass(5 * SECOND);
    assertThat(snapshotNames()).isNotEmpty().doesNotContainAnyElementsOf(before);
  }

  @Test
  void newLeaderContinuesAScheduleWithoutRepeatingOrCatchingUp() {
    schedule(20_000, 40_000);
    world.pass(2 * SECOND);
    List<String> first = snapshotNames();
    assertThat(first).hasSize(1);

    world.log.lead();
    world.pass(5 * SECOND);
    assertThat(snapshotNames()).isEqualTo(first);

    world.log.become(
        new OperationLog.Role(world.log.role().term() + 1, false, false, Optional.empty()));
    long end = world.state.lastApplied();
    world.pass(60 * SECOND);
    assertThat(world.state.lastApplied()).isEqualTo(end);

    world.log.lead();
    world.pass(5 * SECOND);
    // The time without a leader does not count towards the age of the first.
    assertThat(snapshotNames()).hasSize(2).containsAll(first);
    world.pass(35 * SECOND);
    assertThat(snapshotNames()).isNotEmpty().doesNotContainAnyElementsOf(first);
  }

  private void schedule(long intervalMillis, long expiryMillis) {
    world.writeSmallFiles(List.of(FILE.text()));
    world.get(
        world.client.setSnapshotSchedule(
            world.request(), DIR, Optional.of(new SnapshotSchedule(intervalMillis, expiryMillis))));
  }

  private List<String> snapshotNames() {
    return world.get(world.client.listSnapshots(DIR, false, "", 9)).stream()
        .map(one -> one.name())
        .sorted()
        .toList();
  }

  @Test
  void snapshotThatHeldNobodyBackDoesNotDelayTheNext() {
    FakeServer frozen = primary(handle(open("/d/f")));
    frozen.freeze();
    CompletableFuture<FileStatus> first = world.client.createSnapshot(world.request(), DIR, "s");
    world.pass(200 * MILLIS);
    frozen.thaw();
    world.get(first);
    CompletableFuture<FileStatus> second = world.client.createSnapshot(world.request(), DIR, "t");
    world.pass(10 * MILLIS);
    assertThat(second).isCompleted();
  }

  private RequestId unacknowledging(long sequence) {
    return new RequestId(world.clientId, sequence, 1, 0);
  }

  @Test
  void deadPrimaryDoesNotDelayASnapshotUntilItsLeaseEnds() {
    primary(handle(open("/d/f"))).kill();
    long start = world.now;
    snapshot();
    assertThat(world.now - start).isLessThan(world.terms.ttlNanos() / 2);
    assertThat(world.get(world.client.stat(KEPT)).lengthBytes()).isEqualTo(100);
  }

  @Test
  void chunkThatCannotBeSealedFailsTheSnapshotAndReleasesTheTree() {
    open("/d/f");
    world.servers.values().forEach(FakeServer::kill);
    CompletableFuture<FileStatus> snapshot = world.client.createSnapshot(world.request(), DIR, "s");
    world.pass(15 * SECOND);
    assertThat(world.refusal(snapshot)).isEqualTo(ErrorCode.TOO_FEW_SERVERS);
    world.get(world.client.mkdir(world.request(), DIR.child("sub"), false, 0755));
  }

  @Test
  void newLeaderDropsAnUnfinishedCopyAndTheRetryTakesItAgain() {
    world.writeSmallFiles(
        IntStream.range(0, 2 * World.COPY_SLICE).mapToObj(i -> "/d/" + i).toList());
    RequestId id = world.request();
    world.log.loseQuorum();
    CompletableFuture<FileStatus> first = world.client.createSnapshot(id, DIR, "s");
    world.settle();
    world.log.commitNext();
    assertThat(world.state.snapshots().hasStagedCopy()).isTrue();
    world.log.regainQuorum();
    world.log.lead();
    world.pass(SECOND);
    assertThat(world.refusal(first).reaction()).isEqualTo(ErrorCode.Reaction.RETRY);
    assertThat(world.state.snapshots().hasStagedCopy()).isFalse();

    FileStatus taken = world.get(world.client.createSnapshot(id, DIR, "s"));
    assertThat(world.get(world.client.createSnapshot(id, DIR, "s"))).isEqualTo(taken);
    assertThat(world.state.usage(taken.path()).files()).isEqualTo(2 * World.COPY_SLICE);
  }

  @Test
  void overwriteMakesEachMemberCopyItsOwnReplica() {
    OpenFile open = open("/d/f");
    snapshot();
    ChunkLayout copy = overwrite(open);
    assertThat(copy.handle()).isNotEqualTo(handle(open));
    assertThat(copy.primary()).isPresent();
    assertThat(chunks(KEPT)).containsExactly(handle(open));
    assertThat(world.chunk(handle(open)).isSealed()).isTrue();
    assertThat(copy.configuration().members())
        .hasSize(3)
        .allSatisfy(member ->
            assertThat(world.server(member.server().name()).commands)
                .filteredOn(CopyCommand.class::isInstance)
                .map(CopyCommand.class::cast)
                .isNotEmpty()
                .allMatch(command -> command.source().server().equals(member.server())));
  }

  @Test
  void copyOnWriteUsesOtherServersWhenMembersAreFull() {
    OpenFile open = open("/d/f");
    snapshot();
    List<FakeServer> full = replicas(handle(open)).subList(0, 2);
    fill(full);
    ChunkLayout copy = overwrite(open);
    assertThat(copy.handle()).isNotEqualTo(handle(open));
    assertThat(copy.primary()).isPresent();
    assertThat(replicas(copy.handle())).hasSize(2).doesNotContainAnyElementsOf(full);
  }

  @Test
  void copyOnWriteAvoidsTheServersThatFailedToMakeIt() {
    OpenFile open = open("/d/f");
    snapshot();
    replicas(handle(open)).stream().skip(1).forEach(server -> server.makesCopies = false);
    overwrite(open);
    assertThat(why(handle(open))).contains("waits for a copy on write");
    world.pass(12 * SECOND);
    assertThat(why(handle(open))).contains("did not finish");
    assertThat(overwrite(open).handle()).isNotEqualTo(handle(open));
    assertThat(why(handle(open))).isEmpty();
  }

  @Test
  void copyOnWriteTimesOutOnlyWithoutProgress() {
    OpenFile open = open("/d/f");
    snapshot();
    for (FakeServer server : replicas(handle(open))) {
      server.makesCopies = false;
      server.reportsProgress = true;
    }
    overwrite(open);
    world.pass(40 * SECOND);
    assertThat(why(handle(open))).contains("waits for a copy on write");

    replicas(handle(open)).forEach(server -> server.reportsProgress = false);
    world.pass(13 * SECOND);
    assertThat(why(handle(open))).contains("did not finish");
  }

  @Test
  void copyOnWriteWithoutRoomAnywhereSaysSo() {
    OpenFile open = open("/d/f");
    FileId file = open.status().id();
    snapshot();
    fill(List.copyOf(world.servers.values()));
    assertThat(world.refusal(world.client.locateWrite(file, open.openNumber(), 0)))
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(world.refusal(world.client.truncate(world.request(), file, 60, false)))
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(why(handle(open))).contains("room");
    world.get(world.client.truncate(world.request(), file, 0, false));
  }

  @Test
  void copyOnWriteWaitsIfOnlySilentServersHaveRoom() {
    OpenFile open = open("/d/f");
    FileId file = open.status().id();
    snapshot();
    List<FakeServer> full = replicas(handle(open)).subList(0, 2);
    fill(full);
    world.servers.values().stream().filter(one -> !full.contains(one)).forEach(FakeServer::kill);
    assertThat(overwrite(open).primary()).isEmpty();
    assertThat(world.refusal(world.client.truncate(world.request(), file, 60, false)).reaction())
        .isEqualTo(ErrorCode.Reaction.RETRY);
  }

  private void fill(List<FakeServer> servers) {
    servers.forEach(server -> server.freeBytes = 0);
    world.pass(3 * SECOND);
  }

  private String why(ChunkHandle chunk) {
    return String.join(
        "; ", world.get(world.operator.why(chunk)).stream().map(Wait::what).toList());
  }

  @Test
  void chunkThatOccursTwiceIsNamedAtThePositionThatWasAskedFor() {
    OpenFile open = doubled();
    AddedChunk next =
        world.get(
            world.client.addChunk(
                world.request(), open.status().id(), 0, Optional.empty(), 0, Locality.UNKNOWN));
    assertThat(next.layout().index()).isEqualTo(1);
    assertThat(next.layout().fileOffset()).isEqualTo(100);
  }

  @Test
  void exclusiveWriterIsGivenTheLastPositionOfARepeatedChunk() {
    close(doubled());
    OpenFile open = world.get(world.client.openExclusive(world.request(), FILE));
    assertThat(open.last().orElseThrow().index()).isEqualTo(1);
    assertThat(open.last().orElseThrow().fileOffset()).isEqualTo(100);
  }

  /** Opens a file that was concatenated with its own clone. */
  private OpenFile doubled() {
    close(open("/d/f"));
    FilePath clone = FilePath.parse("/clone");
    world.get(world.client.cloneTree(world.request(), FILE, clone, CloneMode.CREATE));
    world.get(world.client.concat(world.request(), FILE, List.of(clone)));
    return world.get(world.client.openForWrite(world.request(), FILE, 0));
  }

  @Test
  void appendersSealOfAReplacedChunkDoesNotSealTheCopy() {
    OpenFile open = open("/d/f");
    snapshot();
    ChunkHandle copy = overwrite(open).handle();
    AddedChunk next =
        world.get(
            world.client.addChunk(
                world.request(),
                open.status().id(),
                0,
                Optional.of(new ChunkSeal(99, 100, 5)),
                0,
                Locality.UNKNOWN));
    assertThat(next.layout().handle()).isEqualTo(copy);
    assertThat(world.chunk(copy).isSealed()).isFalse();
  }

  /** An appender whose answer was lost computes its record's offset from this layout. */
  @Test
  void chunkThatIsTruncatedAwayKeepsItsOffsetWhenAnEarlierChunkIsShortened() {
    OpenFile open = open("/d/f");
    FileId file = open.status().id();
    var seal = Optional.of(new ChunkSeal(1, 100, 5));
    ChunkHandle second =
        world
            .get(world.client.addChunk(world.request(), file, 0, seal, 0, Locality.UNKNOWN))
            .layout()
            .handle();
    world.pass(SECOND);
    replicas(second).forEach(server -> server.copy(second).length = 100);
    snapshot();

    world.get(world.client.truncate(world.request(), file, 60, false));

    assertThat(chunks(FILE)).doesNotContain(second);
    assertThat(world.get(world.client.chunkLayout(second, 1, 0)).fileOffset()).isEqualTo(100);
  }

  @Test
  void copyOfOtherContentDoesNotReplaceASharedChunk() {
    OpenFile open = open("/d/f");
    snapshot();
    world.servers.values().forEach(server -> server.makesCopies = false);
    var _ = world.client.locateWrite(open.status().id(), open.openNumber(), 0);
    world.settle();
    ChunkHandle copy = world.state.reservedCopies().iterator().next();
    List<ServerId> servers = replicas(handle(open)).stream().map(server -> server.id).toList();
    ChunkSeal current = world.chunk(handle(open)).seal().orElseThrow();
    ChunkSeal older =
        new ChunkSeal(current.serial() - 1, current.lengthBytes(), current.checksum() + 1);

    for (ChunkSeal copied : List.of(older, current)) {
      world.log.follow(
          new Operation.ReplaceChunk(
              open.status().id(), 0, handle(open), copied, copy, servers, false));
      assertThat(chunks(FILE)).containsExactly(copied.equals(current) ? copy : handle(open));
    }
  }

  @Test
  void truncateFreesACopyThatWasLoggedJustBeforeIt() {
    OpenFile open = open("/d/f");
    FileId file = open.status().id();
    snapshot();
    world.servers.values().forEach(server -> server.makesCopies = false);
    var _ = world.client.locateWrite(file, open.openNumber(), 0);
    world.settle();
    world.log.loseQuorum();
    world.servers.values().forEach(server -> server.makesCopies = true);
    for (int i = 0;
        i < 500 && !(world.log.appended.getLast() instanceof Operation.ReplaceChunk);
        i++) {
      world.pass(10 * MILLIS);
    }
    ChunkHandle copy = ((Operation.ReplaceChunk) world.log.appended.getLast()).copy();
    CompletableFuture<Void> truncated =
        world.client.truncate(world.request(), file, 0, /* skipTrash= */ true);
    world.settle();
    world.log.commitNext();
    world.pass(2 * SECOND);
    assertThat(chunks(FILE)).containsExactly(copy);
    assertThat(replicas(copy)).hasSize(3);

    world.log.regainQuorum();
    world.get(truncated);
    world.pass(5 * SECOND);

    assertThat(replicas(copy)).isEmpty();
    assertThat(replicas(handle(open))).hasSize(3);
  }

  /** A client takes NOT_FOUND to mean that its write was applied before a truncation. */
  @Test
  void replacedChunkOutlivesItsSnapshotWhileAWriterAsksForIt() {
    OpenFile open = open("/d/f");
    snapshot();
    overwrite(open);
    world.get(world.client.deleteSnapshot(world.request(), DIR, "s"));
    for (int i = 0; i < 24; i++) {
      assertThat(world.get(world.client.chunkLayout(handle(open), 1, MILLIS)).spec().file())
          .isEqualTo(open.status().id());
      world.get(world.client.renew(world.clientId, open.session(), Optional.empty()));
      world.pass(30 * SECOND);
    }
    close(open);
    world.pass(15 * SECOND);
    assertThat(replicas(handle(open))).isEmpty();
  }

  @Test
  void copyThatTooFewServersMakeIsAbandonedAndDeleted() {
    OpenFile open = open("/d/f");
    snapshot();
    replicas(handle(open)).stream().skip(1).forEach(server -> server.makesCopies = false);
    assertThat(overwrite(open).handle()).isEqualTo(handle(open));
    world.pass(15 * SECOND);
    assertThat(world.servers.values())
        .flatMap(server -> server.copies.keySet())
        .containsOnly(handle(open));
  }

  /** Its replicas are being deleted, and a server that restarts would create them again. */
  @Test
  void copyOnWriteIsNoLongerOrderedOnceItsReservationHasEnded() {
    OpenFile open = open("/d/f");
    snapshot();
    world.servers.values().forEach(server -> server.makesCopies = false);
    overwrite(open);
    ChunkHandle ended = world.state.reservedCopies().getFirst();

    var _ = world.log.append(new Operation.AbandonCopy(ended));
    world.pass(SECOND);
    world.servers.values().forEach(server -> server.commands.clear());
    world.pass(SECOND);

    assertThat(world.servers.values())
        .flatMap(server -> server.commands)
        .noneMatch(command -> command instanceof CopyCommand && command.chunk().equals(ended));
  }

  @Test
  void finalizingRestartsACopyOnWriteThatHasNoOrigin() {
    world = World.at(new FeatureLevel(1), "cs1", "cs2", "cs3");
    OpenFile open = open("/d/f");
    snapshot();
    replicas(handle(open)).stream().skip(1).forEach(server -> server.makesCopies = false);
    overwrite(open);
    ChunkHandle unfinished = world.state.reservedCopies().getFirst();

    world.get(world.operator.finalizeUpgrade());
    assertThat(world.state.reservedCopies()).doesNotContain(unfinished);

    world.servers.values().forEach(server -> server.makesCopies = true);
    world.pass(2 * SECOND);
    assertThat(overwrite(open).handle()).isNotIn(handle(open), unfinished);
    world.pass(10 * SECOND);
    assertThat(replicas(unfinished)).isEmpty();
  }

  @Test
  void newLeaderDeletesAnUnfinishedCopyOnWrite() {
    OpenFile open = open("/d/f");
    snapshot();
    replicas(handle(open)).stream().skip(1).forEach(server -> server.makesCopies = false);
    overwrite(open);
    assertThat(world.state.reservedCopies()).hasSize(1);
    world.log.lead();
    world.pass(10 * SECOND);
    assertThat(world.servers.values())
        .flatMap(server -> server.copies.keySet())
        .containsOnly(handle(open));
  }

  @Test
  void sharedChunkIsKeptAsItsMostDemandingFileAsks() {
    OpenFile open = open("/d/f");
    close(open);
    snapshot();
    world.get(
        world.client.setAttributes(
            world.request(),
            FILE,
            new Attributes(Optional.of(1), Optional.empty(), Optional.empty())));
    world.pass(10 * SECOND);
    assertThat(replicas(handle(open))).hasSize(3);
  }

  @Test
  void sharedChunkIsRepairedToItsHighestGoalAfterItsSourceIsGone() {
    OpenFile open = open("/d/f");
    close(open);
    snapshot();
    FilePath clone = FilePath.parse("/clone");
    world.get(world.client.cloneTree(world.request(), FILE, clone, CloneMode.CREATE));
    world.get(
        world.client.setAttributes(
            world.request(),
            clone,
            new Attributes(Optional.of(1), Optional.empty(), Optional.empty())));
    world.get(world.client.delete(world.request(), FILE, false, true));
    replicas(handle(open)).getFirst().kill();
    world.pass(400 * SECOND);
    assertThat(replicas(handle(open))).hasSize(3);

    world.get(world.client.deleteSnapshot(world.request(), DIR, "s"));
    world.pass(10 * SECOND);
    assertThat(replicas(handle(open))).hasSize(1);
  }

  @Test
  void restoredSnapshotNeverShowsWhatWasWrittenAfterItsDeletion() {
    OpenFile open = open("/d/f");
    close(open);
    snapshot();
    replicas(handle(open)).forEach(server -> extend(server.copy(handle(open))));
    restoreBackup();
    assertThat(world.get(world.client.stat(FILE)).lengthBytes()).isEqualTo(150);
    assertThat(world.get(world.client.stat(KEPT)).lengthBytes()).isEqualTo(100);
    assertThat(world.get(world.operator.check(FilePath.ROOT, "", 10)))
        .filteredOn(finding -> finding.severity() == Severity.UNAVAILABLE)
        .extracting(Finding::path)
        .containsExactly(KEPT);
    world.get(world.client.deleteSnapshot(world.request(), DIR, "s"));
    world.pass(5 * SECOND);
    assertThat(world.state.chunkCount()).isEqualTo(1);
  }

  @Test
  void lateReplicaDoesNotUndoASnapshotTakenAfterARestore() {
    OpenFile open = open("/d/f");
    close(open);
    FakeServer late = replicas(handle(open)).getFirst();
    extend(late.copy(handle(open)));
    late.kill();
    restoreBackup();
    snapshot();
    late.start();
    world.pass(20 * SECOND);
    assertThat(chunks(KEPT)).containsExactly(handle(open));
    assertThat(world.chunk(handle(open)).loggedLength()).hasValue(100);
  }

  private OpenFile open(String path) {
    OpenFile open = world.create(path, 3);
    world.pass(SECOND);
    replicas(handle(open)).forEach(server -> server.copy(handle(open)).length = 100);
    return open;
  }

  private void close(OpenFile open) {
    world.get(
        world.client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));
    world.pass(3 * SECOND);
  }

  private void snapshot() {
    world.get(world.client.createSnapshot(world.request(), DIR, "s"));
  }

  private ChunkLayout overwrite(OpenFile open) {
    return world
        .get(world.client.locateWrite(open.status().id(), open.openNumber(), 0))
        .chunks()
        .getFirst();
  }

  /** What a reopening and an append after the backup leave at a replica. */
  private static void extend(World.Copy replica) {
    replica.promised = 2;
    replica.accepted = 2;
    replica.lastSerial += 5;
    replica.committedSerial = replica.lastSerial;
    replica.length = 150;
    replica.seal = Optional.of(new ChunkSeal(replica.lastSerial, 150, 9));
  }

  private void restoreBackup() {
    world.log.follow(new Operation.MarkRestored());
    world.log.lead();
    world.pass(world.terms.grantorValidityNanos());
    world.get(world.operator.raiseGeneration());
    world.pass(20 * SECOND);
  }

  private static ChunkHandle handle(OpenFile open) {
    return open.last().orElseThrow().handle();
  }

  private FakeServer primary(ChunkHandle chunk) {
    return world.server(world.chunk(chunk).active().primary().orElseThrow().name());
  }

  private List<FakeServer> replicas(ChunkHandle chunk) {
    return world.servers.values().stream()
        .filter(server -> !server.dead && server.copies.containsKey(chunk))
        .toList();
  }

  private List<ChunkHandle> chunks(FilePath file) {
    return world.state.file(world.state.lookUp(file)).orElseThrow().chunks();
  }
}
