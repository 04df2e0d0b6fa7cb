package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror whose sites cannot read some files. */
class MirrorGapsTest extends MirrorFixture {
  private static final FilePath HUGE = DATA.child("z").child("huge");

  @Test
  void lossIsReportedBetweenRoundsAndRepairedByTheNext() {
    Program service = new Program(OPTIONS.withInterval(Duration.ofSeconds(90)));
    var _ = service.run();
    service.await(1, MirrorEvent.RoundCompleted.class);
    loseDisks(script.dr);

    assertThat(error(mainUser)).isEqualTo("the standby has lost 1 file (first)");
    assertThat(error(drUser)).isEqualTo(error(mainUser));
    assertThat(verify(false)).containsExactly("first UNREADABLE_COPY");

    service.await(1, MirrorEvent.RoundCompleted.class);
    script.main.pass(3 * SECOND);
    assertHolds(drUser, "first");
    assertThat(error(mainUser)).isEmpty();
  }

  @Test
  void corruptFileIsNamedAndSentAgainAfterItsServersHaveRestarted() {
    Program service = new Program(OPTIONS.withInterval(Duration.ofSeconds(90)));
    var _ = service.run();
    service.await(1, MirrorEvent.RoundCompleted.class);
    corruptTheCopy();

    restartChunkServers(script.dr);

    assertStatusKeepsNaming("first");
    service.await(1, MirrorEvent.RoundCompleted.class);
    script.main.pass(3 * SECOND);
    assertHolds(drUser, "first");
    assertThat(error(mainUser)).isEmpty();
  }

  @Test
  void corruptFileThatTheSourceCannotSendIsNamedUntilItIsDeleted() {
    Program service = service(OPTIONS);
    loseDisks(script.main);
    corruptTheCopy();

    restartChunkServers(script.dr);

    assertStatusKeepsNaming("first");
    delete(mainUser, "first");
    service.awaitRounds();
    script.main.pass(3 * SECOND);
    assertThat(error(mainUser)).isEmpty();
  }

  @Test
  void failbackOntoEmptyDisksSendsEverything() {
    script.await(new Program(OPTIONS).once());
    loseDisks(script.main);
    promote();
    put(drUser, "after");

    Program command = new Program(OPTIONS);
    script.await(command.mirror.switchOver(command.dr, command.main));

    assertHolds(mainUser, "first", "after");
    assertThat(command.bytesSent()).isEqualTo(2 * FILE_BYTES);
  }

  @Test
  void fileThatWasOpenWhenTheDisksWereLostDoesNotBlockAFailback() {
    script.await(new Program(OPTIONS).once());
    var log = script.await(mainUser.create(DATA.child("log")));
    script.await(log.append(content("log")));
    loseDisks(script.main);
    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageContaining("open file /data/log");
    promote();

    script.await(new Program(OPTIONS).once());

    assertHolds(mainUser, "first");
    assertThat(names(mainUser, FilePath.PUT_ASIDE)).singleElement().asString().endsWith("-log");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void standbyThatLosesItsDisksInTheMiddleOfAFileRecovers(boolean promoted) {
    script.await(new Program(OPTIONS).once());
    var large = script.await(mainUser.create(DATA.child("large")));
    for (int i = 0; i < 3; i++) {
      script.await(large.appendCut(ByteBuffer.allocate(600_000), false));
    }
    script.await(large.close(Optional.empty(), false));
    Program slow = new Program(OPTIONS.withBytesPerSecond(100_000));
    var _ = slow.run();
    script.main.pass(3 * SECOND);
    loseDisks(script.dr);
    slow.kill();

    if (promoted) {
      promote();
      assertThat(names(drUser, DATA)).containsExactly("first");
    } else {
      assertThat(service(OPTIONS).told(MirrorEvent.Retrying.class)).isEmpty();
      assertSidesAreEqual();
    }
  }

  @Test
  void roundContinuesOnceAQuotaThatRefusedAWriteIsRaised() {
    script.await(new Program(OPTIONS).once());
    var large = script.await(mainUser.create(DATA.child("large")));
    for (int i = 0; i < 3; i++) {
      script.await(large.appendCut(ByteBuffer.allocate(600_000), false));
    }
    script.await(large.close(Optional.empty(), false));
    Program service = new Program(OPTIONS.withBytesPerSecond(200_000));
    var _ = service.run();
    service.await(1, MirrorEvent.RoundStarted.class);
    script.main.pass(SECOND);
    limitStandby(200_000);
    service.await(1, MirrorEvent.Retrying.class);
    service.awaitRounds();
    assertThat(status(drUser).state().gaps()).containsExactly("large");
    assertThat(service.told(MirrorEvent.Retrying.class))
        .allMatch(retry -> retry.failure().code() == ErrorCode.QUOTA_EXCEEDED);

    limitStandby(2_000_000);

    service.awaitRounds();
    assertSidesAreEqual();
  }

  @Test
  void briefOutageRefusesASwitchButSendsNothing() {
    script.await(new Program(OPTIONS).once());
    Program service = service(OPTIONS);
    killChunkServers(script.dr);
    script.main.pass(30 * SECOND);

    assertThat(error(mainUser)).contains("waits for a chunkserver", "first");
    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.mirror.switchOver(command.main, command.dr)))
        .hasMessageContaining("first");
    assertThat(status(mainUser).writable()).isTrue();

    script.dr.world.chunkServers().nodes().forEach(script.dr::restart);
    script.main.pass(20 * SECOND);
    service.awaitRounds();
    assertThat(error(mainUser)).isEmpty();
    assertThat(service.bytesSent()).isZero();
  }

  @Test
  void filesOfServersThatStayDownAreSentToNewOnes() {
    script.await(new Program(OPTIONS).once());
    killChunkServers(script.dr);
    for (int i = 0; i < 3; i++) {
      script.dr.restart(script.dr.world.chunkServers().add());
    }
    script.main.pass(30 * SECOND);
    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("waits for");

    script.main.pass(300 * SECOND);
    script.await(new Program(OPTIONS).once());

    assertHolds(drUser, "first");
  }

  @Test
  void replaceDoesNotReuseALostFile() {
    var file =
        new SmallFiles.Create(DATA.child("synced"), false, 3, 1 << 20, Durability.SYNCED, 0644);
    script.await(mainUser.newClusterFiles().put(file, content("synced"), Xattrs.NONE));
    script.await(new Program(OPTIONS).once());
    Program command = new Program(OPTIONS);
    script.await(command.main.end());
    script.await(command.dr.end());
    loseDisks(script.dr);

    script.await(command.mirror.replace(command.main, command.dr));

    assertHolds(drUser, "first", "synced");
  }

  @Test
  void verifyReadsOnAfterAFileThatNobodyKnowsToBeUnreadable() {
    put(mainUser, "second");
    script.await(new Program(OPTIONS).once());
    Program command = new Program(OPTIONS);
    for (ChunkNode node : script.dr.world.chunkServers().nodes()) {
      script.dr.cut(command.process.host(), node.host());
    }

    assertThat(verify(command, true))
        .containsExactlyInAnyOrder("first UNREADABLE_COPY", "second UNREADABLE_COPY");
  }

  @Test
  void unreadableFileLeavesOthersProtectedButExtendsNoLease() {
    MirrorOptions leased = OPTIONS.withMaxLag(Duration.ofMinutes(5));
    script.await(new Program(leased).once());
    put(mainUser, "lost");
    loseDisks(script.main);
    put(mainUser, "other");
    long remainingNanos = status(mainUser).remainingNanos();

    assertThat(script.failureOf(new Program(leased).once())).hasMessageContaining("(lost)");

    assertHolds(drUser, "first", "other");
    assertThat(error(mainUser)).contains("(lost)");
    assertThat(status(mainUser).remainingNanos()).isLessThan(remainingNanos);
    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.mirror.switchOver(command.main, command.dr)))
        .hasMessageContaining("(lost)");
  }

  @Test
  void fileThatAnUnreadableOneReplacesInOneRoundStays() {
    script.await(new Program(OPTIONS).once());
    put(mainUser, "new");
    loseDisks(script.main);
    replaceFirstByNew();

    assertHolds(drUser, "first");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void standbyKeepsTheRoundBeforeItsGaps(boolean promoted) {
    script.await(new Program(OPTIONS).once());
    String complete = status(drUser).state().lastRound().orElseThrow().snapshot();
    put(mainUser, "new");
    loseDisks(script.main);
    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(new)");
    replaceFirstByNew();
    assertThat(names(drUser, DATA)).isEmpty();
    assertThat(script.await(drUser.read(SnapshotApi.path(DATA, complete).child("first"))))
        .isEqualTo(content("first"));

    if (promoted) {
      promote();
    } else {
      delete(mainUser, "first");
    }
    script.await(new Program(OPTIONS).once());

    assertThat(names(drUser, DATA.child(SnapshotApi.DIRECTORY_NAME)))
        .filteredOn(name -> name.endsWith(complete))
        .isEqualTo(promoted ? List.of("last-" + complete) : List.of());
  }

  private void replaceFirstByNew() {
    script.await(
        mainUser.change(DATA.child("new"), new PathChange.Rename(DATA.child("first"), true)));
    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(first)");
  }

  @Test
  void skippedFileArrivesOnceItCanBeRead() {
    skipAFile();

    script.await(new Program(OPTIONS).once());

    assertHolds(drUser, "first", "skipped");
    assertThat(error(drUser)).isEmpty();
  }

  @Test
  void formerSourceDropsAFileThatThePromotedSideNeverGot() {
    skipAFile();
    promote();

    script.await(new Program(OPTIONS).once());

    assertHolds(mainUser, "first");
    assertSidesAreEqual();
  }

  @Test
  void failbackAfterAPromotionWithGapsSendsNoMovedOrClonedFile() {
    skipAFile();
    promote();
    script.await(
        drUser.change(DATA.child("first"), new PathChange.Rename(DATA.child("moved"), false)));
    clone(drUser, "moved", "skipped");

    assertThat(round()).isZero();
    assertSidesAreEqual();
  }

  @Test
  void lostCopyAndANewCloneOfItAreSentOnce() {
    script.await(new Program(OPTIONS).once());
    loseDisks(script.dr);
    clone(mainUser, "first", "second");

    assertThat(round()).isEqualTo(FILE_BYTES);
    assertSidesAreEqual();
  }

  /** The copy does not count as lost, because its last server may only be restarting. */
  @Test
  void newClonesOfACopyThatTurnsOutToBeUnreadableAreSentOnce() {
    clone(mainUser, "first", "other");
    script.await(new Program(OPTIONS).once());
    List<ChunkNode> nodes = script.dr.world.chunkServers().nodes();
    script.dr.pass(3 * SECOND);
    script.dr.world.kill(nodes.getFirst().host());
    nodes.subList(1, 3).forEach(script.dr.world.disks()::wipe);
    script.dr.pass(10 * SECOND);
    nodes.subList(1, 3).forEach(script.dr::restart);
    script.dr.pass(20 * SECOND);
    List.of("x", "y", "z").forEach(name -> clone(mainUser, "first", name));

    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.once())).hasMessageContaining("first");

    assertThat(command.bytesSent()).isEqualTo(FILE_BYTES);
    assertThat(names(drUser, DATA)).contains("x", "y", "z");
  }

  @Test
  void skippedFileThatIsReplacedByACloneIsNotSent() {
    skipAFile();
    clone(mainUser, "first", "skipped");

    assertThat(round()).isZero();
    assertSidesAreEqual();
  }

  @Test
  void filesThatShareAChunkWithAnUnreadableOneSendItOnce() {
    loseDisks(script.main);
    put(mainUser, "a");
    clone(mainUser, "a", "b");
    clone(mainUser, "a", "c");
    script.await(mainUser.newClusterFiles().concat(DATA.child("a"), DATA.child("first")));

    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.once())).hasMessageContaining("(a)");

    assertThat(command.bytesSent()).isEqualTo(FILE_BYTES);
    assertThat(names(drUser, DATA)).containsExactly("b", "c");
  }

  @Test
  void lostFileDelaysOnlyTheFirstRoundThatSkipsIt() {
    script.await(new Program(OPTIONS).once());
    put(mainUser, "lost");
    loseDisks(script.main);

    Program service = service(OPTIONS);

    MirrorEvent.RoundCompleted last = service.told(MirrorEvent.RoundCompleted.class).getLast();
    assertThat(last.gaps().skipped()).containsExactly("lost");
    assertThat(last.nanos()).isLessThan(SECOND);
  }

  @Test
  void lostOpenFileIsReportedAtOnceAndPausesNoWriter() {
    script.await(new Program(OPTIONS).once());
    var log = script.await(mainUser.create(DATA.child("log")));
    script.await(log.append(content("log")));
    loseDisks(script.main);

    var _ = new Program(OPTIONS).run();
    script.main.pass(3 * SECOND);

    for (int i = 0; i < 10; i++) {
      assertThat(List.of(error(mainUser), error(drUser)))
          .allMatch(text -> text.contains("open file /data/log"));
      long begun = script.main.loop.now();
      put(mainUser, "file" + i);
      assertThat(script.main.loop.now() - begun).isLessThan(SECOND);
      script.main.pass(SECOND);
    }
  }

  @Test
  void openFileWhoseEarlierChunkIsLostIsAnOrdinaryGap() {
    put(mainUser, "log");
    loseDisks(script.main);
    var log = script.await(mainUser.newClusterFiles().openAppender(DATA.child("log")));
    script.await(log.append(content("log")));

    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(first, log)");
  }

  @Test
  void blockedRoundKeepsWhatItHasSent() {
    Program blocked = blockARound();
    List<Object> sent = fileIds();

    blocked.await(15, MirrorEvent.Retrying.class);

    assertThat(fileIds()).isEqualTo(sent);
    assertThat(blocked.told(MirrorEvent.Notice.class)).isEmpty();
    assertThat(blocked.told(MirrorEvent.RoundStarted.class)).as("tries to send").hasSize(2);
    limitStandby(Quota.UNLIMITED);
    script.main.pass(15 * SECOND);
    assertThat(names(drUser, HUGE.parent())).contains("huge");
  }

  @Test
  void roundThatIsGivenUpLosesNoFinishedFile() {
    Program blocked = blockARound();

    script.await(mainUser.deleteTree(HUGE.parent()));
    blocked.awaitRounds();

    assertHolds(drUser, "first", "0", "1", "2");
    assertThat(blocked.bytesSent()).isZero();
  }

  @Test
  void roundSurvivesAnOutageOfTheStandbysServers() {
    Program slow = service(OPTIONS.withBytesPerSecond(FILE_BYTES));
    startARoundOfEightFiles(slow);
    killChunkServers(script.dr);
    put(mainUser, "later");

    slow.await(6, MirrorEvent.Retrying.class);

    assertThat(slow.told(MirrorEvent.Notice.class)).isEmpty();
    script.dr.world.chunkServers().nodes().forEach(script.dr::restart);
    slow.awaitRounds();
    assertSidesAreEqual();
  }

  @Test
  void progressClearsAnOldError() {
    script.await(drUser.mkdirs(DATA));
    limitStandby(1);
    for (int i = 0; i < 30; i++) {
      put(mainUser, "file" + i);
    }
    Program slow = new Program(OPTIONS.withBytesPerSecond(FILE_BYTES));
    var _ = slow.run();
    slow.await(1, MirrorEvent.Retrying.class);
    script.main.pass(2 * SECOND);
    assertThat(error(drUser)).contains("quota");

    limitStandby(Quota.UNLIMITED);
    script.main.pass(20 * SECOND);

    assertThat(slow.told(MirrorEvent.RoundCompleted.class)).isEmpty();
    assertThat(error(drUser)).isEmpty();
  }

  /** Returns a service whose round has sent three files, and has no room for a fourth. */
  private Program blockARound() {
    script.await(new Program(OPTIONS).once());
    limitStandby(5 * FILE_BYTES);
    for (int i = 0; i < 3; i++) {
      put(mainUser, Integer.toString(i));
    }
    // The subdirectory and the limit on the rate make that file come last.
    script.await(mainUser.mkdirs(HUGE.parent()));
    putWithTwoNames("z/huge");
    Program blocked = new Program(OPTIONS.withBytesPerSecond(FILE_BYTES));
    var _ = blocked.run();
    blocked.await(2, MirrorEvent.Retrying.class);
    assertThat(names(drUser, DATA)).contains("0", "1", "2");
    return blocked;
  }

  private List<Object> fileIds() {
    return List.of("0", "1", "2").stream()
        .<Object>map(name -> script.await(drUser.stat(DATA.child(name))).id())
        .toList();
  }

  private void skipAFile() {
    script.await(new Program(OPTIONS).once());
    put(mainUser, "skipped");
    killChunkServers(script.main);
    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(skipped)");
    script.main.world.chunkServers().nodes().forEach(script.main::restart);
    script.main.pass(20 * SECOND);
  }

  /** Corrupts every replica of the standby's only file, and lets a read find that out. */
  private void corruptTheCopy() {
    script.main.pass(3 * SECOND);
    FilePath file = DATA.child("first");
    var layout = script.await(drUser.newClusterFiles().layout(file, 0));
    for (ChunkNode node : script.dr.world.chunkServers().nodes()) {
      script.dr.world.disks().corrupt(node, layout.chunks().getFirst().handle(), false);
    }
    var _ = script.failureOf(drUser.read(file));
    script.main.pass(5 * SECOND);
    assertThat(error(mainUser)).isEqualTo("the standby has lost 1 file (first)");
  }

  private void assertStatusKeepsNaming(String file) {
    for (int i = 0; i < 50; i++) {
      script.main.pass(SECOND / 5);
      assertThat(error(mainUser)).contains("1 file (" + file + ")");
    }
  }

  private static void restartChunkServers(Script site) {
    killChunkServers(site);
    site.world.chunkServers().nodes().forEach(site::restart);
  }

  private static void killChunkServers(Script site) {
    site.world.chunkServers().nodes().forEach(node -> site.world.kill(node.host()));
  }

  private List<String> verify(boolean read) {
    return verify(new Program(OPTIONS), read);
  }

  private List<String> verify(Program command, boolean read) {
    List<String> found = new ArrayList<>();
    script.await(
        command.mirror.verify(
            command.main, command.dr, read, one -> found.add(one.path() + " " + one.kind())));
    return found;
  }
}
