package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.workload.PlainClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Entries named {@code .snapshot} at a source whose standby has snapshots of {@code sub}. */
class MirrorNamesTest extends MirrorFixture {
  private static final FilePath SUB = DATA.child("sub");
  private static final FilePath RESERVED = SUB.child(".snapshot");
  private static final FilePath OUTSIDE = FilePath.parse("/outside");

  @BeforeEach
  void takeASnapshotAtTheStandby() {
    script.await(mainUser.mkdirs(SUB));
    script.await(mainUser.mkdirs(DATA.child("old/.snapshot")));
    script.await(new Program(OPTIONS).once());
    snapshot(drUser, SUB);
  }

  @Test
  void noEntryCanGetTheName() {
    FilePath first = DATA.child("first");
    assertRefused(mainUser.mkdirs(RESERVED.child("below")));
    assertRefused(mainUser.put(RESERVED, content("a")));
    assertRefused(mainUser.change(RESERVED, new PathChange.CreateSymlink("a")));
    assertRefused(mainUser.change(RESERVED, new PathChange.CreateLink(first)));
    assertRefused(mainUser.change(first, new PathChange.Rename(RESERVED, false)));
    assertRefused(clone(first, RESERVED));
    var into = new PathChange.Rename(SUB, PathChange.Rename.Mode.INTO_DIRECTORY);
    assertRefused(mainUser.change(DATA.child("old/.snapshot"), into));

    script.await(new Program(OPTIONS).once());
    assertSidesAreEqual();
  }

  @Test
  void noTreeCanBringTheNameAlong() {
    script.await(mainUser.mkdirs(OUTSIDE.child("a/b/.snapshot")));
    snapshot(mainUser, OUTSIDE);
    script.await(mainUser.mkdirs(OUTSIDE.child("a/c")));
    FilePath target = DATA.child("new");

    assertRefused(mainUser.change(OUTSIDE.child("a"), new PathChange.Rename(target, false)));
    assertRefused(mainUser.change(SUB, new PathChange.Exchange(OUTSIDE.child("a/b"))));
    assertRefused(clone(OUTSIDE.child("a"), target));
    assertRefused(clone(OUTSIDE.child(".snapshot/s"), target));
  }

  @Test
  void snapshotsAndEntriesFromBeforeTheMirrorStillWork() {
    snapshot(mainUser, SUB);
    script.await(mainUser.mkdirs(OUTSIDE));
    snapshot(mainUser, OUTSIDE);
    script.await(mainUser.change(OUTSIDE, new PathChange.Rename(DATA.child("moved"), false)));
    put(mainUser, "old/.snapshot/file");
    script.await(mainUser.change(DATA.child("old"), new PathChange.Rename(SUB.child("a"), false)));

    script.await(new Program(OPTIONS).once());
    assertSidesAreEqual();
  }

  @Test
  void oldEntryThatMeetsTheStandbysSnapshotsIsLeftOutUntilItIsRenamed() {
    moveTheOldEntryOntoTheSnapshots();
    Program service = service(OPTIONS);

    for (int i = 0; i < 5; i++) {
      script.main.pass(2 * SECOND);
      assertThat(List.of(error(mainUser), error(drUser)))
          .allMatch(text -> text.contains("sub/.snapshot"));
    }
    put(mainUser, "sub/later");
    service.awaitRounds();
    assertThat(differences()).containsExactly("sub/.snapshot MISSING");
    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.mirror.switchOver(command.main, command.dr)))
        .hasMessageContaining("(sub/.snapshot)");

    script.await(mainUser.change(RESERVED, new PathChange.Rename(SUB.child("free"), false)));
    service.awaitRounds();
    assertSidesAreEqual();
    assertThat(names(drUser, RESERVED)).containsExactly("s");
  }

  @Test
  void changesBelowALeftOutEntryDoNotReachTheStandbysSnapshots() {
    moveTheOldEntryOntoTheSnapshots();
    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageContaining("(sub/.snapshot)");

    script.await(
        mainUser.change(RESERVED.child("s"), new PathChange.Rename(DATA.child("out"), false)));
    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageContaining("(sub/.snapshot)");

    assertThat(differences()).containsExactly("sub/.snapshot MISSING");
    assertThat(names(drUser, RESERVED)).containsExactly("s");
  }

  @Test
  void leftOutEntryArrivesOnceTheStandbysSnapshotsAreDeleted() {
    moveTheOldEntryOntoTheSnapshots();
    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageContaining("(sub/.snapshot)");

    script.await(drUser.router.change("test", (to, id) -> to.deleteSnapshot(id, SUB, "s")));

    round();
    assertSidesAreEqual();
  }

  /** The entry holds a directory with the name of the standby's snapshot. */
  private void moveTheOldEntryOntoTheSnapshots() {
    script.await(mainUser.mkdirs(DATA.child("old/.snapshot/s")));
    put(mainUser, "old/.snapshot/s/file");
    round();
    script.await(mainUser.deleteTree(SUB));
    script.await(mainUser.change(DATA.child("old"), new PathChange.Rename(SUB, false)));
  }

  private void snapshot(PlainClient user, FilePath directory) {
    script.await(
        user.router.change("test", (master, id) -> master.createSnapshot(id, directory, "s")));
  }

  private CompletableFuture<?> clone(FilePath from, FilePath to) {
    return mainUser.router.change(
        "test", (master, id) -> master.cloneTree(id, from, to, CloneMode.CREATE));
  }

  private void assertRefused(CompletableFuture<?> change) {
    LeaseFsException refusal = script.failureOf(change);
    assertThat(refusal).hasMessageContaining("is mirrored, so no new entry");
    assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_PATH);
  }
}
