package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.workload.PlainClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator's mirror commands do when something goes wrong. */
class MirrorProceduresTest extends MirrorFixture {
  @Test
  void filesWrittenWhileTheStandbyWasDownArrive() {
    Program service = service(OPTIONS);
    script.sites.cutOff(script.dr.world);
    put(mainUser, "meanwhile");
    service.await(2, MirrorEvent.Retrying.class);
    assertThat(snapshots(mainUser)).hasSizeLessThanOrEqualTo(2);
    assertThat(status(mainUser).report().orElseThrow().error()).isNotEmpty();

    script.sites.reconnect(script.dr.world);
    service.awaitRounds();

    assertHolds(drUser, "first", "meanwhile");
  }

  @Test
  void spareWaitsAndThenContinuesTheRoundOfAKilledMirror() {
    Program slow = service(OPTIONS.withBytesPerSecond(FILE_BYTES));
    Program spare = new Program(OPTIONS);
    var _ = spare.run();
    assertThat(script.failureOf(new Program(OPTIONS).once()).code()).isEqualTo(ErrorCode.FENCED);
    assertThat(spare.events).singleElement().isInstanceOf(MirrorEvent.Waiting.class);

    killInARoundOfEightFiles(slow);
    spare.awaitRounds();

    assertHolds(drUser, "first", "0", "1", "2", "3", "4", "5", "6", "7");
    assertThat(spare.bytesSent()).isBetween(1L, 7L * FILE_BYTES);
  }

  @Test
  void fullStandbyPilesUpNoSnapshotsAndRecoversWhenTheFileIsDeleted() {
    Program service = service(OPTIONS);
    limitStandby(2 * FILE_BYTES);
    putWithTwoNames("huge");
    service.await(10, MirrorEvent.Retrying.class);
    assertThat(snapshots(mainUser)).hasSizeLessThanOrEqualTo(2);
    assertThat(snapshots(drUser)).hasSizeLessThanOrEqualTo(2);
    assertThat(status(drUser).report().orElseThrow().error()).contains("quota");

    delete(mainUser, "huge");
    delete(mainUser, "huge-link");
    put(mainUser, "small");
    service.awaitRounds();

    assertHolds(drUser, "first", "small");
  }

  @Test
  void switchToAFullStandbyLeavesTheSourceWritable() {
    script.await(new Program(OPTIONS).once());
    limitStandby(FILE_BYTES);
    Program command = new Program(OPTIONS);
    var switched = command.mirror.switchOver(command.main, command.dr);
    script.main.until(30 * SECOND, "a round starts", () -> !command.events.isEmpty());
    command.process.host().freeze();
    put(mainUser, "too much");
    command.process.host().thaw();

    assertThat(script.failureOf(switched).code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED);
    assertThat(command.events).contains(new MirrorEvent.Notice("main stays the source"));
    delete(mainUser, "too much");
    script.await(new Program(OPTIONS).once());
    assertHolds(drUser, "first");
  }

  @Test
  void runningAndRestartedServicesFollowASwitch() {
    Program service = service(OPTIONS);
    put(mainUser, "last");
    Program command = new Program(OPTIONS);
    script.await(command.mirror.switchOver(command.main, command.dr));
    assertReadOnly(mainUser);
    put(drUser, "after");
    service.awaitRounds();
    assertHolds(mainUser, "first", "last", "after");

    service.kill();
    put(drUser, "later");
    assertThat(service(OPTIONS).bytesSent()).isEqualTo(FILE_BYTES);
    assertHolds(mainUser, "first", "last", "after", "later");
  }

  @Test
  void switchThatIsKilledAtAnyStepLosesNothing() {
    script.await(new Program(OPTIONS).once());
    List<String> written = new ArrayList<>(List.of("first"));
    int[] steps = {0};
    for (Script site : List.of(script.main, script.dr)) {
      site.world.masters().onProposal((_, _) -> steps[0]++);
    }
    boolean finished = false;
    for (int limit = 1; !finished; limit++) {
      boolean fromMain = status(mainUser).writable();
      written.add("file" + limit);
      put(fromMain ? mainUser : drUser, written.getLast());
      Program command = new Program(OPTIONS.withLockTtl(Duration.ofSeconds(1)));
      var switched =
          command.mirror.switchOver(
              fromMain ? command.main : command.dr, fromMain ? command.dr : command.main);
      int last = steps[0] + limit;
      script.main.until(60 * SECOND, "the step", () -> steps[0] >= last || switched.isDone());
      assertThat(switched).isNotCompletedExceptionally();
      finished = switched.isDone();
      command.kill();

      Program next = new Program(OPTIONS);
      script.await(next.once());
      next.kill();
      assertThat(status(mainUser).writable()).isNotEqualTo(status(drUser).writable());
      for (PlainClient user : List.of(mainUser, drUser)) {
        assertThat(names(user, DATA)).containsExactlyInAnyOrderElementsOf(written);
        assertThat(snapshots(user)).hasSize(1);
      }
    }
    assertHolds(mainUser, written.toArray(String[]::new));
    assertHolds(drUser, written.toArray(String[]::new));
  }

  @Test
  void promotionDropsAHalfRoundAndTheOldSourceKeepsItAsASnapshot() {
    killInARoundOfEightFiles(service(OPTIONS.withBytesPerSecond(FILE_BYTES)));
    Program command = new Program(OPTIONS);
    script.sites.cutOff(script.main.world);
    script.await(command.mirror.promote(command.dr));
    assertHolds(drUser, "first");
    put(drUser, "after");

    Program restarted = service(OPTIONS);

    assertHolds(mainUser, "first", "after");
    assertReadOnly(mainUser);
    assertThat(restarted.bytesSent()).isEqualTo(FILE_BYTES);
    String kept = restarted.told(MirrorEvent.Kept.class).getFirst().snapshot();
    assertThat(names(mainUser, SnapshotApi.path(DATA, kept))).hasSize(9);
  }

  @Test
  void restartedMasterGetsTheRestOfTheLeaseWhileTheStandbyIsDown() {
    service(OPTIONS.withMaxLag(Duration.ofSeconds(60)));
    script.sites.cutOff(script.dr.world);
    script.main.pass(5 * SECOND);
    script.main.world.kill(script.main.world.masters().first());
    script.main.restartMaster();
    script.main.pass(15 * SECOND);
    put(mainUser, "within the lease");

    script.main.pass(40 * SECOND);

    assertReadOnly(mainUser);
  }

  @Test
  void suspendedMirrorDoesNotExtendTheLease() {
    Program service = service(OPTIONS.withMaxLag(Duration.ofSeconds(60)));
    script.sites.cutOff(script.dr.world);
    script.main.pass(5 * SECOND);
    service.process.host().suspend();
    script.main.pass(35 * SECOND);
    service.process.host().thaw();
    script.main.world.kill(script.main.world.masters().first());
    script.main.restartMaster();

    script.main.pass(20 * SECOND);

    assertReadOnly(mainUser);
  }

  @Test
  void siteLeaseStaysOnUntilItIsTurnedOff() {
    script.await(new Program(OPTIONS.withMaxLag(Duration.ofSeconds(60))).once());
    script.await(new Program(MirrorOptions.DEFAULT).once());
    assertThat(status(mainUser).state().leaseNanos()).isEqualTo(60 * SECOND);
    assertThat(status(mainUser).state().settings().intervalNanos()).isEqualTo(20 * SECOND);

    script.await(new Program(OPTIONS.withMaxLag(Duration.ZERO)).once());

    assertThat(status(mainUser).state().leaseNanos()).isZero();
  }

  @Test
  void siteLeaseCanBeTurnedOffWhileRoundsFail() {
    script.await(new Program(OPTIONS.withMaxLag(Duration.ofSeconds(60))).once());
    limitStandby(FILE_BYTES);
    put(mainUser, "too much");
    script.main.pass(60 * SECOND);
    assertReadOnly(mainUser);

    Program command = new Program(OPTIONS.withMaxLag(Duration.ZERO));
    assertThat(script.failureOf(command.once()).code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED);

    delete(mainUser, "too much");
    script.await(new Program(OPTIONS).once());
    assertHolds(drUser, "first");
  }

  @Test
  void siteLeaseCanBeTurnedOffBeforeTheFirstRoundIsComplete() {
    expireALeaseWithoutARound();

    Program command = new Program(OPTIONS.withMaxLag(Duration.ZERO));
    assertThat(script.failureOf(command.once()).code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED);

    delete(mainUser, "first");
    assertThat(script.failureOf(new Program(OPTIONS).mirror.promote(command.dr)))
        .hasMessageContaining("has not completed a round");
    script.await(new Program(OPTIONS.withMaxLag(Duration.ofSeconds(60))).once());
    assertThat(status(mainUser).state().leaseNanos()).isEqualTo(60 * SECOND);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void unreadableFileStopsRoundsOnlyUntilItIsDeleted(boolean asService) {
    script.await(new Program(OPTIONS).once());
    put(mainUser, "lost");
    script.main.world.chunkServers().nodes().forEach(node -> script.main.world.kill(node.host()));
    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("lost");
    delete(mainUser, "lost");

    if (asService) {
      service(OPTIONS);
    } else {
      script.await(new Program(OPTIONS).once());
    }

    assertHolds(drUser, "first");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restoreStopsTheMirrorUntilItIsSetUpAgain(boolean ofSource) {
    Program service = new Program(OPTIONS);
    var running = service.run();
    service.awaitRounds();
    Script site = ofSource ? script.main : script.dr;
    var backup =
        new MasterBackup(site.world.state(), site.world.checks().newestTerm(), site.loop.steps());
    put(mainUser, "after the backup");
    service.awaitRounds();

    site.world.masters().restore(backup);
    site.pass(2 * site.world.terms().grantorValidityNanos());
    script.await(script.client(site).router.askAdmin("raise", 0, AdminApi::raiseGeneration));

    assertThat(script.failureOf(running))
        .hasMessageStartingWith(ofSource ? "main: " : "dr: ")
        .hasMessageContaining("restored from a backup");
    site.pass(20 * SECOND);
    Program command = new Program(OPTIONS);
    script.await(command.main.end());
    script.await(command.dr.end());
    script.await(
        command.mirror.replace(
            ofSource ? command.dr : command.main, ofSource ? command.main : command.dr));
    assertHolds(script.client(site), "first", "after the backup");
    assertThat(command.bytesSent()).isEqualTo(FILE_BYTES);
  }

  @Test
  void endedMirrorStaysEndedWhenItsServiceRestarts() {
    Program service = new Program(OPTIONS);
    var running = service.run();
    service.awaitRounds();
    Program command = new Program(OPTIONS);
    script.await(command.dr.end());
    put(drUser, "own");
    assertThat(script.failureOf(running)).hasMessageContaining("dr: is no longer mirrored");
    script.await(command.main.end());

    assertThat(script.failureOf(new Program(OPTIONS).run()).code()).isEqualTo(ErrorCode.NOT_EMPTY);
    assertHolds(drUser, "first", "own");
    assertThat(script.await(command.main.status())).isEmpty();
    assertThat(snapshots(mainUser)).isEmpty();
  }

  @Test
  void endInTheMiddleOfARoundKeepsTheLastCompleteOne() {
    killInARoundOfEightFiles(service(OPTIONS.withBytesPerSecond(FILE_BYTES)));

    FilePath kept = script.await(new Program(OPTIONS).dr.end()).orElseThrow();

    assertThat(names(drUser, kept)).containsExactly("first");
  }

  @Test
  void slowVerificationKeepsItsSnapshotsWhileRoundsContinue() {
    Program service = service(OPTIONS);
    Program command = new Program(OPTIONS);
    int[] proposals = {0};
    script.main.pass(SECOND / 2);
    long round = status(drUser).state().lastRound().orElseThrow().number();
    script.dr.world.masters().onProposal((_, _) -> proposals[0]++);
    var verified = command.mirror.verify(command.main, command.dr, true, _ -> {});
    script.main.until(SECOND, "it locks the second side", () -> proposals[0] > 0);
    command.process.host().freeze();
    service.awaitRounds();
    assertThat(snapshots(mainUser)).anyMatch(one -> one.name().startsWith("mirror-" + round + "-"));
    command.process.host().thaw();

    assertThat(script.await(verified).totals().mismatches()).isZero();
    service.awaitRounds();
    assertThat(snapshots(mainUser))
        .noneMatch(one -> one.name().startsWith("mirror-" + round + "-"));
  }

  @Test
  void snapshotMayTakeLongerThanTheClientsTimeout() {
    var master = script.main.world.masters().first();
    script.main.world.masters().setCopySlice(1);
    script.main.world.kill(master);
    script.main.restartMaster();
    for (int i = 0; i < 500; i++) {
      script.await(mainUser.mkdirs(DATA.child("d" + i)));
    }
    Program program = new Program(OPTIONS);
    CompletableFuture<Void> copied = program.once();

    // A master that runs so rarely copies about ten directories a second.
    for (int i = 0; i < 300; i++) {
      script.main.pass(SECOND / 2_000);
      master.freeze();
      script.main.pass(SECOND / 10);
      master.thaw();
    }
    assertThat(program.told(MirrorEvent.RoundStarted.class)).isEmpty();

    script.await(copied);
    assertThat(names(drUser, DATA)).hasSize(501);
  }

  @Test
  void quotasDoNotBlockAPromotion() {
    script.await(new Program(OPTIONS).once());
    delete(mainUser, "first");
    putWithTwoNames("second");
    limitStandby(FILE_BYTES);
    assertThat(script.failureOf(new Program(OPTIONS).once()).code())
        .isEqualTo(ErrorCode.QUOTA_EXCEEDED);
    assertThat(names(drUser, DATA)).doesNotContain("first");
    script.await(drUser.change(FilePath.ROOT, new PathChange.SetQuota(new Quota(1, 1, 1))));

    promote();

    assertHolds(drUser, "first");
    assertThat(script.failureOf(drUser.mkdirs(DATA.child("d"))).code())
        .isEqualTo(ErrorCode.QUOTA_EXCEEDED);
  }

  @Test
  void limitOfSnapshotsDoesNotBlockAPromotion() {
    killInARoundOfEightFiles(service(OPTIONS.withBytesPerSecond(FILE_BYTES)));
    for (int i = 1; i < SnapshotApi.MAX_PER_DIRECTORY; i++) {
      snapshot(DATA, "a" + i);
    }

    promote();

    assertHolds(drUser, "first");
    assertThat(snapshots(drUser)).hasSize(SnapshotApi.MAX_PER_DIRECTORY);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/data", "/"})
  void lockedSnapshotOutlivesTheSubdirectoryThatARoundDeletes(String standby) {
    standbyDirectory = FilePath.parse(standby);
    FilePath inner = DATA.child("d").child("e");
    script.await(mainUser.mkdirs(inner));
    script.await(mainUser.change(inner.child("f"), new PathChange.CreateLink(DATA.child("first"))));
    script.await(new Program(OPTIONS).once());
    takeLockedSnapshot(standbyDirectory.child("d").child("e"));
    script.await(mainUser.change(inner.parent(), new PathChange.Delete(true, true, false)));
    put(mainUser, "d");

    Program command = new Program(OPTIONS);
    script.await(command.mirror.switchOver(command.main, command.dr));

    assertSidesAreEqual();
    assertThat(script.await(drUser.read(lockedSnapshot().child("f")))).isEqualTo(content("first"));
    FilePath kept = lockedSnapshot().parent().parent();
    script.await(
        drUser.router.change("restore", (it, id) -> it.restoreSnapshot(id, kept, "locked")));
    script.await(new Program(OPTIONS).once());
    script.await(drUser.change(kept, new PathChange.Rename(standbyDirectory.child("e"), false)));
    script.await(new Program(OPTIONS).once());
    assertThat(names(mainUser, DATA.child("e"))).containsExactly("f");
    assertSidesAreEqual();
  }

  @Test
  void lockedSnapshotOfANewSubdirectoryDoesNotBlockAPromotion() {
    script.await(new Program(OPTIONS).once());
    script.await(mainUser.mkdirs(DATA.child("d")));
    put(mainUser, "slow");
    Program slow = new Program(OPTIONS.withBytesPerSecond(FILE_BYTES / 100));
    var _ = slow.once();
    script.main.pass(3 * SECOND);
    slow.kill();
    takeLockedSnapshot(DATA.child("d"));

    promote();

    assertHolds(drUser, "first");
    assertThat(lockedSnapshot().isWithin(DATA)).isFalse();
    FileStatus root = script.await(drUser.router.ask("stat", it -> it.stat(FilePath.ROOT)));
    assertThat(names(drUser, FilePath.ROOT)).hasSize(root.chunkCount());
  }

  @Test
  void wrongPartnerIsRefusedWhileTheServiceHoldsTheLock() {
    service(OPTIONS);
    Program wrong = new Program(OPTIONS);
    FilePath typo = FilePath.parse("/date");

    for (var refused :
        List.of(
            wrong.mirror.run(wrong.main, wrong.site("dr", script.dr, typo)),
            new Program(OPTIONS).mirror.run(wrong.site("main", script.main, typo), wrong.dr))) {
      assertThat(script.failureOf(refused)).hasMessageContaining("is mirrored with /data");
    }
  }

  @Test
  void endFencesATransferThatIsUnderWay() {
    // It would learn of the end from its next report.
    Program slow =
        service(OPTIONS.withBytesPerSecond(FILE_BYTES).withRetryPause(Duration.ofMinutes(5)));
    startARoundOfEightFiles(slow);

    script.await(new Program(OPTIONS).dr.end());
    List<String> atTheEnd = names(drUser, DATA);
    script.main.pass(20 * SECOND);

    assertThat(names(drUser, DATA)).isEqualTo(atTheEnd);
  }

  @Test
  void failuresNameTheirSite() {
    Program command = new Program(OPTIONS);
    Site missing = command.site("main:/none", script.main, FilePath.parse("/none"));
    assertThat(script.failureOf(command.mirror.runOnce(missing, command.dr)))
        .hasMessageStartingWith("main:/none: ");
    assertThat(missing.notMirrored().hint()).contains("'leasefs mirror status main:/'");

    script.await(drUser.mkdirs(DATA));
    limitStandby(1);
    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageStartingWith("dr: first does not fit in /data: quota exceeded");
  }

  @Test
  void serviceDoesNotAnnounceAWaitForItsOwnLock() {
    Program service = service(OPTIONS);
    for (Script site : List.of(script.main, script.dr)) {
      site.world.kill(site.world.masters().first());
      service.await(2, MirrorEvent.Retrying.class);
      site.restartMaster();
      service.awaitRounds();
    }

    assertThat(service.told(MirrorEvent.Waiting.class)).isEmpty();
  }

  private void snapshot(FilePath directory, String name) {
    script.await(drUser.router.change("take", (it, id) -> it.createSnapshot(id, directory, name)));
  }

  private void takeLockedSnapshot(FilePath directory) {
    snapshot(directory, "locked");
    script.await(
        drUser.router.change(
            "lock", (it, id) -> it.lockSnapshot(id, directory, "locked", 3_600_000)));
  }

  /** Its path, as a user would type it. */
  private FilePath lockedSnapshot() {
    return script
        .await(drUser.router.ask("list", it -> it.listSnapshots(FilePath.ROOT, true, "", 9)))
        .stream()
        .filter(one -> one.lockedMillis() > 0)
        .map(one -> FilePath.parse(one.path().text()))
        .findAny()
        .orElseThrow();
  }
}
