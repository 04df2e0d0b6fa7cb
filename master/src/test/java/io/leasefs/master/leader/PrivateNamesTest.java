package io.leasefs.master.leader;

import static io.leasefs.common.security.Role.USER;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No reply tells Alice a name in a directory that she may not list. Those names have "secret". */
class PrivateNamesTest {
  private static final FilePath HOME = new FilePath("/data/alice");
  private static final FilePath CLOSED = HOME.child("bob");
  private static final FilePath PROJECT = CLOSED.child("secret-project");
  private static final FilePath FILE = PROJECT.child("secret-file");
  private static final FilePath LINK = HOME.child("link");
  private static final SnapshotSchedule HOURLY = new SnapshotSchedule(3_600_000, 7_200_000);

  private final World world = World.with("a", "b", "c");
  private final MasterApi master = world.client;
  private final ScriptedMirror admin = new ScriptedMirror(world, 1);
  @AutoClose private final AutoCloseableSoftAssertions softly = new AutoCloseableSoftAssertions();
  private long sequence;

  @BeforeEach
  void createFiles() {
    world.writeSmallFiles(List.of(FILE.text()));
    world.get(master.setOwner(world.request(), HOME, Optional.of("alice"), Optional.empty()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0700, 0711})
  void aHardLinkDoesNotRevealTheOtherNamesOfItsFile(int mode) {
    world.get(admin.change(LINK.text(), new PathChange.CreateLink(FILE)));
    chmod(CLOSED, mode);
    chmod(PROJECT, mode);
    FileId file = world.state.lookUp(LINK);
    FilePath byId = FilePath.ofId(file);

    answers(_ -> master.stat(byId), byId.text());
    answers(_ -> master.list(byId, "", 9), byId.text());
    answers(_ -> master.layout(file, 0, 9), byId.text());
    answers(_ -> master.layout(byId, 0, 9), byId.text());
    answers(_ -> master.stat(byId.child("x")), "not a directory");
    answers(id -> master.openForWrite(id, LINK, 0), "needs -w- on " + LINK);
    answers(_ -> master.checkAccess(LINK, FileMode.WRITE), "needs -w- on " + LINK);
    answers(id -> change(id, LINK, mode(0)), "does not own " + LINK);

    chmod(FILE, 0666);
    world.get(master.setQuota(world.request(), PROJECT, new Quota(1, Quota.UNLIMITED)));
    answers(id -> change(id, byId, new PathChange.Hold(true)), "Succeeded");
    var opened = reply(id -> master.openForWrite(id, LINK, 0), LINK.text()).join();
    answers(_ -> master.getOpening(file, opened.openNumber()), byId.text());
    answers(
        id -> master.addChunk(id, file, 0, Optional.empty(), 0, Locality.UNKNOWN),
        "quota exceeded");
    answers(id -> close(id, opened), byId.text());
  }

  @Test
  void aWriterDoesNotLearnWhereItsFileHasMoved() {
    FilePath open = HOME.child("open");
    world.get(master.rename(world.request(), FILE, open, false));
    chmod(open, 0666);
    chmod(CLOSED, 0700);
    var opened = reply(id -> master.openForWrite(id, open, 0), open.text()).join();
    world.get(master.rename(world.request(), open, FILE, false));
    FileId file = opened.status().id();
    var publication =
        Optional.of(new MasterApi.Publication(open, false, Optional.empty(), PublishOptions.NONE));

    answers(_ -> master.layout(file, 0, 9), FilePath.ofId(file).text());
    answers(
        id -> master.close(id, file, opened.openNumber(), Optional.empty(), publication, false),
        "permission denied");
    answers(id -> close(id, opened), FilePath.ofId(file).text());
  }

  @Test
  void anIdDoesNotRevealANameInADirectoryThatCanOnlyBeSearched() {
    world.get(master.rename(world.request(), FILE, PROJECT.child("f"), false));
    world.get(master.createSnapshot(world.request(), PROJECT, "s"));
    world.get(master.setSnapshotSchedule(world.request(), PROJECT, Optional.of(HOURLY)));
    chmod(CLOSED, 0711);
    FilePath byId = FilePath.ofId(world.state.lookUp(PROJECT));
    FilePath file = FilePath.ofId(world.state.lookUp(PROJECT.child("f")));

    answers(_ -> master.stat(byId), byId.text());
    answers(_ -> master.stat(file), byId + "/f");
    answers(_ -> master.list(byId, "", 9), byId + "/f");
    answers(id -> master.delete(id, file, false, false), "needs -w- on " + byId);
    answers(id -> master.createSnapshot(id, byId, "t"), "does not own " + byId);
    answers(_ -> master.listSnapshots(byId, false, "", 9), "by its path");
    answers(_ -> master.listSnapshotSchedules(byId), "by its path");
    answers(_ -> master.listSnapshots(HOME, true, "", 9), "[]");
    answers(_ -> master.listSnapshotSchedules(HOME), "[]");

    // She may use a name that she knows.
    assertThat(world.get(asAlice(_ -> master.list(PROJECT, "", 9))).getFirst().path())
        .isEqualTo(PROJECT.child("f"));
    var snapshots = asAlice(_ -> master.listSnapshots(PROJECT, true, "", 9));
    assertThat(world.get(snapshots)).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRefusalDoesNotNameSnapshotsOrSchedulesFurtherDown(boolean locked) {
    world.get(master.createSnapshot(world.request(), HOME, "s"));
    world.get(master.createSnapshot(world.request(), PROJECT, "s"));
    if (locked) {
      world.get(master.lockSnapshotSchedule(world.request(), PROJECT, HOURLY, 60_000));
    }
    chmod(CLOSED, 0700);
    var overwrite = new PathChange.Rename(CLOSED, PathChange.Rename.Mode.OVERWRITE);
    answers(id -> master.mkdir(id, HOME.child("new"), false, 0755), "new");

    answers(id -> master.delete(id, CLOSED, false, false), "not empty");
    answers(id -> master.deleteExpendable(id, CLOSED), "not empty");
    answers(id -> master.delete(id, CLOSED, true, false), "permission denied");
    answers(id -> change(id, HOME.child("new"), overwrite), "not empty");
    answers(id -> master.restoreSnapshot(id, HOME, "s"), "permission denied");
    answers(_ -> world.operator.status(), "ClusterStatus");
  }

  @Test
  void aStandbyDoesNotNameTheTargetOfAClone() {
    chmod(CLOSED, 0700);
    admin.pair(Role.STANDBY, ScriptedMirror.UNLEASED);
    FilePath target = FilePath.ofId(world.state.lookUp(PROJECT)).child("x");

    answers(id -> master.cloneTree(id, HOME, target, SnapshotApi.CloneMode.CREATE), target.text());
  }

  private <T> void answers(Function<RequestId, CompletableFuture<T>> request, String expected) {
    var _ = reply(request, expected);
  }

  private <T> CompletableFuture<T> reply(
      Function<RequestId, CompletableFuture<T>> request, String expected) {
    CompletableFuture<T> reply = asAlice(request);
    world.pass(SECOND);
    assertThat(reply).isDone();
    String text =
        reply.isCompletedExceptionally() && reply.exceptionNow() instanceof LeaseFsException failure
            ? failure.getMessage() + " " + failure.path() + " " + failure.hint()
            : String.valueOf(reply.join());
    softly.assertThat(text).doesNotContain("secret").contains(expected);
    return reply;
  }

  private <T> CompletableFuture<T> asAlice(Function<RequestId, CompletableFuture<T>> request) {
    RequestId id = new RequestId(new ClientId(5, 5), ++sequence, 1, 0);
    return Caller.callAs(
        Optional.of(new Identity("alice", USER)), Optional.empty(), () -> request.apply(id));
  }

  private CompletableFuture<SmallFiles.BatchResult> change(
      RequestId id, FilePath path, PathChange change) {
    return master.writeFiles(id, new SmallFiles.Batch(List.of(change.at(path)), List.of(), false));
  }

  private CompletableFuture<FileStatus> close(RequestId id, MasterApi.OpenFile file) {
    return master.close(
        id, file.status().id(), file.openNumber(), Optional.empty(), Optional.empty(), false);
  }

  private void chmod(FilePath path, int mode) {
    world.get(admin.change(path.text(), mode(mode)));
  }

  private static PathChange mode(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }
}
