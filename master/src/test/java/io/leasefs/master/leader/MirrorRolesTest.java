package io.leasefs.master.leader;

import static io.leasefs.master.leader.ScriptedMirror.DATA;
import static io.leasefs.master.leader.ScriptedMirror.LEASED;
import static io.leasefs.master.leader.ScriptedMirror.MAX_LAG;
import static io.leasefs.master.leader.ScriptedMirror.ROUND;
import static io.leasefs.master.leader.ScriptedMirror.UNLEASED;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What each role of a mirrored directory allows. */
class MirrorRolesTest {
  private static final MirrorStep DEMOTE =
      new MirrorStep.Demote(2, Optional.of(ROUND), Progress.NONE);

  private final World world = World.with("a", "b", "c");
  private final ScriptedMirror mirror = new ScriptedMirror(world, 1);
  private final ScriptedMirror other = new ScriptedMirror(world, 2);

  @Test
  void aStandbyRefusesEveryChangeButTheMirrors() {
    FilePath file = new FilePath("/data/f");
    world.writeSmallFiles(List.of("/data/f", "/data/gone", "/outside"));
    world.get(other.change("/link", new PathChange.CreateLink(file)));
    world.get(world.client.delete(other.request(), new FilePath("/data/gone"), false, false));
    mirror.pair(Role.STANDBY, UNLEASED);
    FilePath byId = FilePath.ofId(world.state.lookUp(DATA));

    assertReadOnly(other.mkdir("/data/d/e"));
    assertReadOnly(other.mkdir(byId.child("d").text()));
    assertReadOnly(other.change("/data/f", new PathChange.Delete(false, false, false)));
    assertReadOnly(other.change("/data/gone", new PathChange.Restore()));
    assertReadOnly(other.change("/data/f", new PathChange.Rename(new FilePath("/g"), false)));
    assertReadOnly(
        other.change(
            "/outside", new PathChange.Rename(DATA, PathChange.Rename.Mode.INTO_DIRECTORY)));
    assertReadOnly(other.change("/outside", new PathChange.Exchange(file)));
    assertReadOnly(other.change("/link2", new PathChange.CreateLink(file)));
    assertReadOnly(world.client.openForWrite(other.request(), new FilePath("/link"), 0));
    assertReadOnly(world.client.restoreSnapshot(other.request(), DATA, "round"));
    assertReadOnly(
        world.client.cloneTree(
            other.request(), file, DATA.child("g"), SnapshotApi.CloneMode.CREATE));

    world.get(mirror.mkdir("/data/d"));
    world.get(other.mkdir("/data/d"));
    world.get(world.client.delete(other.request(), new FilePath("/link"), false, false));
    world.get(world.client.createSnapshot(other.request(), DATA, "own"));
    world.get(world.client.deleteSnapshot(other.request(), DATA, "own"));
  }

  @Test
  void aStandbyIsNotReportedAsWritable() {
    mirror.pair(Role.SOURCE, UNLEASED);
    world.get(world.client.checkAccess(DATA, FileMode.WRITE));
    mirror.take(DEMOTE);

    assertReadOnly(world.client.checkAccess(DATA, FileMode.WRITE));
    world.get(world.client.checkAccess(DATA, FileMode.READ));
    world.get(world.client.checkAccess(FilePath.ROOT, FileMode.WRITE));
    assertThat(world.refusal(world.client.checkAccess(DATA.child("missing"), FileMode.WRITE)))
        .isEqualTo(ErrorCode.NOT_FOUND);
  }

  @Test
  void aRefusalShowsNoPathById() {
    mirror.pair(Role.STANDBY, UNLEASED);
    var refused = other.mkdir(FilePath.ofId(world.state.lookUp(DATA)).child("d").text());

    assertReadOnly(refused);
    assertThat(refused.exceptionNow()).hasMessageStartingWith("/data/d: is read-only");
  }

  @Test
  void aSourceRefusesPathsThatLeaveNoRoomForItsSnapshots() {
    mirror.pair(Role.SOURCE, UNLEASED);
    String deep = ("/" + "n".repeat(197)).repeat(20);
    FilePath longer = DATA.child("abc");
    world.get(other.mkdir("/data/ab" + deep));
    world.get(other.mkdir("/out" + deep));
    world.get(other.mkdir("/data/xyz"));

    assertTooLong(other.mkdir(longer + deep));
    assertTooLong(other.change("/data/ab", new PathChange.Rename(longer, false)));
    assertTooLong(
        other.change("/out", new PathChange.Rename(DATA, PathChange.Rename.Mode.INTO_DIRECTORY)));
    assertTooLong(other.change("/data/xyz", new PathChange.Exchange(DATA.child("ab"))));
    assertTooLong(
        world.client.cloneTree(
            other.request(), DATA.child("ab"), longer, SnapshotApi.CloneMode.CREATE));
    world.get(other.change("/out", new PathChange.Rename(DATA.child("in"), false)));
    world.get(world.client.createSnapshot(mirror.request(), DATA, "mirror-1000000-0123456789ab"));
  }

  @Test
  void aMirroredDirectoryStaysInPlaceAndOverlapsNoOther() {
    world.get(other.mkdir("/a/b/c"));
    world.get(other.mkdir("/x"));
    FilePath parent = new FilePath("/a");
    world.get(world.client.createSnapshot(other.request(), parent, "s"));
    world.get(mirror.tryPair(parent.child("b"), Role.SOURCE, UNLEASED));

    assertInUse(other.change("/a", new PathChange.Rename(new FilePath("/z"), false)));
    assertInUse(other.change("/a/b", new PathChange.Delete(true, true, false)));
    assertInUse(other.change("/x", new PathChange.Exchange(parent)));
    var move = new PathChange.Rename(new FilePath("/z"), false);
    assertInUse(other.change("/a", new PathChange.Whiteout(move, Optional.empty())));
    assertInUse(world.client.restoreSnapshot(other.request(), parent, "s"));
    for (String path : List.of("/a", "/a/b", "/a/b/c")) {
      assertThat(world.refusal(mirror.tryPair(new FilePath(path), Role.SOURCE, UNLEASED)))
          .isEqualTo(ErrorCode.ALREADY_EXISTS);
    }
    world.get(
        other.change("/x", new PathChange.Rename(parent, PathChange.Rename.Mode.INTO_DIRECTORY)));
  }

  @Test
  void theMirrorsSnapshotsAreProtectedUntilItEnds() {
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.complete(0);
    mirror.take(new MirrorStep.Save(new Progress("", List.of("next")), /* knowsAcls= */ true));

    assertInUse(world.client.deleteSnapshot(other.request(), DATA, "round"));
    assertInUse(world.client.renameSnapshot(other.request(), DATA, "round", "mine"));
    assertFenced(world.client.createSnapshot(other.request(), DATA, "next"));

    mirror.take(new MirrorStep.End());
    world.get(world.client.deleteSnapshot(other.request(), DATA, "round"));
    world.get(other.mkdir("/data/d"));
  }

  @Test
  void onlyAdministratorsSeeTheFilesThatAMirrorNames() {
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.take(new MirrorStep.SetGaps(List.of("bob/secret")));
    mirror.complete(0);
    var report = new MirrorApi.Report(7, "/data/bob/secret: quota exceeded");
    world.get(world.client.reportMirror(DATA, mirror.status().state().token(), report));

    MirrorApi.Status seen = mirrorsOfAlice().getFirst();

    assertThat(seen.toString()).doesNotContain("secret");
    assertThat(seen.report().orElseThrow().error()).isNotEmpty();
    assertThat(mirror.status().report()).contains(report);
    assertThat(mirror.status().state().gaps()).containsExactly("bob/secret");
  }

  @Test
  void aMirrorInADirectoryThatAUserCannotListIsHidden() {
    world.get(other.mkdir("/home/work"));
    var mode = new PathChange.SetAttributes(Optional.empty(), Optional.of(0711), Optional.empty());
    world.get(other.change("/home", mode));
    world.get(mirror.tryPair(new FilePath("/home/work"), Role.SOURCE, UNLEASED));

    assertThat(mirrorsOfAlice()).isEmpty();
  }

  private List<MirrorApi.Status> mirrorsOfAlice() {
    var alice = new Identity("alice", io.leasefs.common.security.Role.USER);
    return world.get(
        Caller.callAs(Optional.of(alice), Optional.empty(), world.client::listMirrors));
  }

  @Test
  void anOldMirrorCannotChangeAStandbyAfterANewOneHas() {
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.take(copying(/* knowsAcls= */ false));
    other.admit(UNLEASED);
    other.take(copying(/* knowsAcls= */ true));
    other.complete(0);

    mirror.admit(UNLEASED);

    assertOldMirrorIsRefused();
    mirror.take(new MirrorStep.BeginPromotion(false));
    mirror.take(new MirrorStep.Save(new Progress("", List.of("base")), /* knowsAcls= */ false));
    mirror.take(new MirrorStep.Promote(ROUND, Progress.NONE));
  }

  @Test
  void anOldMirrorCannotChangeAFormerSource() {
    mirror.pair(Role.SOURCE, UNLEASED);

    mirror.take(DEMOTE);

    assertOldMirrorIsRefused();
  }

  private void assertOldMirrorIsRefused() {
    var refused = mirror.attempt(copying(/* knowsAcls= */ false));
    var _ = world.refusal(refused);
    assertThat(refused.exceptionNow()).hasMessageContainingAll("ACLs", "release 0.7");
    assertThat(mirror.status().state().progress()).isEqualTo(Progress.NONE);
  }

  private static MirrorStep copying(boolean knowsAcls) {
    return new MirrorStep.Save(new Progress("copying", List.of()), knowsAcls);
  }

  @Test
  void aScheduledSnapshotFallsBetweenRoundsThatRunBackToBack() {
    var copying = new MirrorStep.Save(new Progress("copying", List.of()), /* knowsAcls= */ true);
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.take(copying);
    var hourly = new SnapshotSchedule(3_600_000, 7_200_000);
    world.get(world.client.setSnapshotSchedule(other.request(), DATA, Optional.of(hourly)));
    world.get(mirror.mkdir("/data/a"));
    world.pass(3 * SECOND);
    world.get(mirror.mkdir("/data/b"));

    mirror.complete(0);
    mirror.take(copying);
    world.get(mirror.mkdir("/data/c"));
    world.pass(3 * SECOND);

    FilePath taken = world.get(world.client.listSnapshots(DATA, false, "", 10)).getFirst().path();
    assertThat(world.state.list(taken, "", 10))
        .map(one -> one.path().name())
        .containsExactly("a", "b");
  }

  @Test
  void aReplacedMirrorWritesNothingEvenAfterAPromotion() {
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.complete(0);
    other.admit(UNLEASED);
    assertFenced(mirror.mkdir("/data/d"));
    assertFenced(mirror.attempt(new MirrorStep.Complete(ROUND, Progress.NONE, 0)));

    other.take(new MirrorStep.BeginPromotion(false));
    other.take(new MirrorStep.Promote(ROUND, Progress.NONE));

    assertFenced(mirror.mkdir("/data/d"));
    world.create("/data/f", 3);
    assertThat(other.status().state().epoch()).isEqualTo(2);
  }

  @Test
  void aMirrorEndsOnlyOnceItsFormerProcessCannotWrite() {
    mirror.pair(Role.SOURCE, UNLEASED);
    ChunkHandle chunk = world.create("/data/f", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    world.server(world.chunk(chunk).lease().orElseThrow().server().name()).freeze();
    mirror.take(DEMOTE);
    other.admit(UNLEASED);

    assertThat(world.refusal(other.attempt(new MirrorStep.End()))).isEqualTo(ErrorCode.TIMED_OUT);
    world.pass(4 * SECOND);
    other.take(new MirrorStep.End());

    assertFenced(mirror.mkdir("/data/d"));
    world.get(mirror.mkdir("/elsewhere"));
    world.get(mirror.tryPair(DATA, Role.STANDBY, UNLEASED));
    world.get(mirror.mkdir("/data/d"));
  }

  @Test
  void aNewStandbyIsWrittenOnlyAfterItsFormerWritersAreFenced() {
    mirror.pair(Role.SOURCE, UNLEASED);
    MasterApi.OpenFile open = world.create("/data/f", 3);
    ChunkHandle chunk = open.last().orElseThrow().handle();
    world.pass(SECOND);
    world.server(world.chunk(chunk).lease().orElseThrow().server().name()).freeze();

    mirror.take(DEMOTE);
    assertThat(world.refusal(mirror.mkdir("/data/d"))).isEqualTo(ErrorCode.TIMED_OUT);
    world.pass(4 * SECOND);

    world.get(mirror.mkdir("/data/d"));
    assertThat(world.state.references().isImmutable(world.chunk(chunk))).isTrue();
    assertThat(world.state.file(open.status().id()).orElseThrow().openings()).isEmpty();
  }

  @Test
  void writersContinueAfterAnAbandonedSwitch() {
    mirror.pair(Role.SOURCE, UNLEASED);
    MasterApi.OpenFile open = world.create("/data/f", 3);
    mirror.take(new MirrorStep.Freeze());
    assertReadOnly(mirror.mkdir("/data/d"));
    assertReadOnly(world.client.locateWrite(open.status().id(), open.openNumber(), 0));
    world.get(world.client.createSnapshot(mirror.request(), DATA, "last"));

    mirror.take(new MirrorStep.Thaw());
    world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));

    mirror.take(DEMOTE);
    assertFenced(mirror.attempt(new MirrorStep.Thaw()));
  }

  @Test
  void aCloseAfterTheLastSnapshotOfASwitchKeepsTheModificationTime() {
    mirror.pair(Role.SOURCE, UNLEASED);
    MasterApi.OpenFile open = world.create("/data/f", 3);
    mirror.take(new MirrorStep.Freeze());
    world.get(world.client.createSnapshot(mirror.request(), DATA, "last"));
    long sent = world.state.stat(open.status().path()).modifiedMillis();

    world.get(
        world.client.closeWritten(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            sent + 5,
            false));

    assertThat(world.state.stat(open.status().path()).modifiedMillis()).isEqualTo(sent);
  }

  @Test
  void aWriteThatWaitsForACopyReopensNoChunkAfterTheLastSnapshotOfASwitch() {
    mirror.pair(Role.SOURCE, UNLEASED);
    world.writeSmallFiles(List.of("/data/f"));
    world.get(world.client.createSnapshot(mirror.request(), DATA, "first"));
    MasterApi.OpenFile open =
        world.get(world.client.openForWrite(world.request(), DATA.child("f"), 0));
    world.servers.values().forEach(server -> server.makesCopies = false);
    var write = world.client.locateWrite(open.status().id(), open.openNumber(), 0);
    world.settle();
    mirror.take(new MirrorStep.Freeze());
    world.get(world.client.createSnapshot(mirror.request(), DATA, "last"));
    long sent = world.state.stat(open.status().path()).modifiedMillis();

    world.servers.values().forEach(server -> server.makesCopies = true);
    assertReadOnly(write);
    world.pass(5 * SECOND);

    assertThat(world.state.chunkAt(open.status().id(), 0).orElseThrow().isSealed()).isTrue();
    assertThat(world.state.stat(open.status().path()).modifiedMillis()).isEqualTo(sent);

    mirror.take(new MirrorStep.Thaw());
    world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));
    assertThat(world.state.chunkAt(open.status().id(), 0).orElseThrow().isSealed()).isFalse();
  }

  @Test
  void anOpenThatWaitsForASealReopensNoChunkOfAFrozenSource() {
    mirror.pair(Role.SOURCE, UNLEASED);
    MasterApi.OpenFile open = world.create("/data/f", 3);
    ChunkHandle chunk = open.last().orElseThrow().handle();
    world.pass(SECOND);
    var primary = world.server(world.chunk(chunk).active().primary().orElseThrow().name());
    primary.sendsLate = true;
    world.get(
        world.client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));
    var opening = world.client.openForWrite(world.request(), open.status().path(), 0);
    world.settle();
    mirror.take(new MirrorStep.Freeze());
    long version = world.chunk(chunk).active().version();

    primary.late.run();
    world.pass(5 * SECOND);

    assertThat(opening).isDone();
    assertThat(world.chunk(chunk).isSealed()).isTrue();
    assertThat(world.chunk(chunk).active().version()).isEqualTo(version);
  }

  @Test
  void aCloneOutsideAFrozenSourceCanReopenItsChunk() {
    mirror.pair(Role.SOURCE, UNLEASED);
    world.writeSmallFiles(List.of("/data/f"));
    FilePath clone = new FilePath("/clone");
    world.get(
        world.client.cloneTree(
            world.request(), DATA.child("f"), clone, SnapshotApi.CloneMode.CREATE));
    mirror.take(new MirrorStep.Freeze());

    MasterApi.OpenFile open = world.get(world.client.openForWrite(world.request(), clone, 0));
    world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));

    assertThat(world.state.chunkAt(open.status().id(), 0).orElseThrow().isSealed()).isFalse();
  }

  @Test
  void aRestoredSourceHasNoLeaseUntilItsMirrorEnds() {
    mirror.pair(Role.SOURCE, LEASED);
    restore();

    assertReadOnly(other.mkdir("/data/d"));
    assertRestored(
        mirror.attempt(new MirrorStep.Grant(ROUND, Progress.NONE, MAX_LAG, mirror.tickets(), 0)));
    mirror.take(new MirrorStep.End());
    world.get(other.mkdir("/data/d"));
  }

  @Test
  void aRestoredStandbyIsPromotedOnlyByForce() {
    mirror.pair(Role.STANDBY, UNLEASED);
    mirror.complete(0);
    restore();

    assertRestored(mirror.mkdir("/data/d"));
    assertRestored(mirror.attempt(new MirrorStep.BeginPromotion(false)));
    mirror.take(new MirrorStep.BeginPromotion(true));
    mirror.take(new MirrorStep.Promote(ROUND, Progress.NONE));
    assertThat(mirror.status().writable()).isTrue();
  }

  private void restore() {
    var _ = world.log.append(new Operation.RaiseGeneration(1, 0));
    world.log.lead();
    world.pass(2 * SECOND);
  }

  private void assertReadOnly(CompletableFuture<?> change) {
    assertThat(mirror.reasonOf(change)).isEqualTo(ErrorReason.READ_ONLY_MIRROR);
  }

  private void assertRestored(CompletableFuture<?> change) {
    assertThat(mirror.reasonOf(change)).isEqualTo(ErrorReason.MIRROR_RESTORED);
  }

  private void assertTooLong(CompletableFuture<?> change) {
    assertThat(world.refusal(change)).isEqualTo(ErrorCode.INVALID_PATH);
  }

  private void assertInUse(CompletableFuture<?> change) {
    assertThat(world.refusal(change)).isEqualTo(ErrorCode.FILE_IN_USE);
  }

  private void assertFenced(CompletableFuture<?> change) {
    assertThat(world.refusal(change)).isEqualTo(ErrorCode.FENCED);
  }
}
