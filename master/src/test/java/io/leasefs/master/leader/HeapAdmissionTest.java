package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.term.Heap;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HeapAdmissionTest {
  private static final FilePath OLD = FilePath.parse("/d/old");
  private static final FilePath NEW = FilePath.parse("/d/new");
  private static final PathChange MKDIR = PathChange.Mkdir.withoutParents(0755);
  private static final PathChange TO_TRASH = new PathChange.Delete(true, false, false);
  private static final PathChange LABEL =
      PathChange.SetXattr.createOrReplace(Xattrs.NONE.with("user.label", new byte[8_000]));

  private final World world = World.with();

  @BeforeEach
  void createDirectory() {
    world.get(world.client.mkdir(world.request(), OLD, true, 0755));
  }

  @Test
  void anAttributeIsChargedByItsLength() {
    world.heapChargedBytes = 0;
    assertThat(world.outcomes(LABEL.at(OLD))).containsExactly("OK");
    assertThat(world.heapChargedBytes).isBetween(8_000L, 9_000L);
  }

  @Test
  void aMixedBatchDeletesAndItsRetryGetsTheSameAnswer() {
    world.heapNearlyFull = true;
    RequestId id = world.request();
    var group = new ChangeGroup(List.of(MKDIR.at(NEW), TO_TRASH.at(OLD.parent())));
    var batch = SmallFiles.Batch.of(List.of(LABEL.at(OLD), group, TO_TRASH.at(OLD)));

    List<SmallFiles.Outcome> first = world.get(world.client.writeFiles(id, batch)).outcomes();

    assertThat(first)
        .extracting(one -> one instanceof SmallFiles.Failed failed ? failed.code().name() : "OK")
        .containsExactly("NO_SPACE", "NO_SPACE", "NO_SPACE", "OK");
    assertThat(world.state.exists(OLD)).isFalse();
    assertThat(world.state.exists(OLD.parent())).isTrue();
    world.heapNearlyFull = false;
    assertThat(world.get(world.client.writeFiles(id, batch)).outcomes()).isEqualTo(first);
    assertThat(world.state.exists(NEW)).isFalse();
  }

  @Test
  void aDeletionKeepsItsTrashEntryWhileTheReserveLasts() {
    world.heapNearlyFull = true;
    world.get(world.client.delete(world.request(), OLD, false, false));
    world.pass(5 * SECOND);
    assertThat(world.state.trashCount()).isEqualTo(1);

    world.heapReserve = Heap.Room.NONE;
    world.heapNearlyFull = false;
    world.get(world.client.mkdir(world.request(), FilePath.parse("/e/f"), true, 0755));
    world.heapNearlyFull = true;
    world.get(world.client.delete(world.request(), FilePath.parse("/e"), true, false));
    assertThat(world.state.trashCount()).isEqualTo(2);
    world.pass(5 * SECOND);
    assertThat(world.state.trashCount()).isEqualTo(1);
    assertThat(world.state.inodeCount()).isEqualTo(3);
  }

  @Test
  void aChangeWaitsUntilNothingIsLeftToEvict() {
    world.get(world.client.deleteExpendable(world.request(), OLD));
    world.heapNearlyFull = true;
    assertThat(mkdirRefusal()).isEqualTo(ErrorCode.STARTING);
    world.pass(5 * SECOND);
    assertThat(mkdirRefusal()).isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void aTrickleOfDeletionsDoesNotKeepAChangeWaiting() {
    for (int i = 0; i < 20; i++) {
      world.get(world.client.mkdir(world.request(), OLD.child("n" + i), false, 0755));
    }
    world.heapNearlyFull = true;
    for (int i = 0; i < 20; i++) {
      world.pass(SECOND / 2 + SECOND / 4);
      world.get(world.client.deleteExpendable(world.request(), OLD.child("n" + i)));
    }
    assertThat(mkdirRefusal()).isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void aSnapshotWaitsForAMeasurement() {
    world.heapReserve = Heap.Room.UNKNOWN;
    var snapshot = world.client.createSnapshot(world.request(), OLD, "s");
    world.pass(SECOND / 10);
    assertThat(snapshot).isNotDone();
    world.heapReserve = Heap.Room.ENOUGH;
    world.get(snapshot);
    assertThat(world.state.exists(FilePath.parse("/d/old/.snapshot/s"))).isTrue();
  }

  @Test
  void aHoldersPendingChangesApplyAndItsDelegationIsRecalled() {
    DelegationHolder mount = new DelegationHolder(world, 7, true).holding("/d");
    world.heapNearlyFull = true;
    assertThat(mount.flush(mount.mkdir("/d/a"))).containsExactly("OK");

    world.heapReserve = Heap.Room.NONE;
    assertThat(mount.flush(mount.mkdir("/d/b"))).containsExactly("NO_SPACE");
    var unlink = mount.step(PathChange.Delete.entryAsMount().at(OLD));
    assertThat(mount.flush(mount.mkdir("/d/c"), unlink)).containsExactly("OK", "OK");
    world.pass(SECOND);
    assertThat(mount.recalls()).containsExactly("/d");
  }

  private ErrorCode mkdirRefusal() {
    return world.refusal(world.client.mkdir(world.request(), NEW, false, 0755));
  }
}
