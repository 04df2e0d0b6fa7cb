package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nothing but the passing of time ends the lock of a snapshot or schedule. */
class SnapshotLocksTest {
  private static final FilePath TOP = FilePath.parse("/top");
  private static final FilePath DIR = TOP.child("d");
  private static final SnapshotSchedule SCHEDULE = new SnapshotSchedule(5_000, 10_000);
  private static final long DAY_MILLIS = 86_400_000;

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi client = world.client;

  @BeforeEach
  void createDirectory() {
    world.get(client.mkdir(world.request(), DIR, true, 0755));
  }

  @Test
  void noRequestRemovesOrShortensALock() {
    takeLocked("s", 20_000);
    world.get(lock("s", 1_000));
    world.pass(3 * SECOND);
    world.get(lock("s", 1_000));
    world.get(client.renameSnapshot(world.request(), DIR, "s", "t"));
    world.pass(17 * SECOND);

    assertLocked(ErrorCode.PERMISSION, delete("t"));
    assertLocked(ErrorCode.NOT_EMPTY, client.delete(world.request(), TOP, true, true));
    assertThat(
            world.refusal(client.delete(world.request(), SnapshotApi.path(DIR, "t"), true, true)))
        .isEqualTo(ErrorCode.PERMISSION);

    world.pass(3 * SECOND);
    world.get(delete("t"));
  }

  @Test
  void anExtensionCountsFromItsRequestAndNotFromTheLastLoggedReading() {
    takeLocked("s", 9_000);
    world.pass(8 * SECOND);
    world.get(lock("s", 10_000));
    world.pass(10 * SECOND);
    assertLocked(ErrorCode.PERMISSION, delete("s"));
    world.pass(3 * SECOND);
    world.get(delete("s"));
  }

  @Test
  void neitherClockShortensALockByJumping() {
    takeLocked("s", 60_000);
    world.pass(2 * SECOND);
    world.wallErrorMillis = 400 * DAY_MILLIS;
    world.stall(3600 * SECOND);
    world.pass(12 * SECOND);
    assertThat(snapshots().getFirst().lockedMillis()).isBetween(40_000L, 55_000L);
  }

  @Test
  void aNewLeaderLosesAtMostTenSecondsAndIgnoresReadingsOfTheOldOne() {
    takeLocked("s", 40_000);
    world.pass(30 * SECOND);
    long oldTerm = world.log.role().term();
    world.log.lead();
    var late = new Operation.AdvanceLockClock(oldTerm, DAY_MILLIS, world.state.lastApplied());
    assertThat(world.get(world.log.append(late)).result().isApplied()).isFalse();
    world.pass(10 * SECOND);
    assertLocked(ErrorCode.PERMISSION, delete("s"));
    world.pass(12 * SECOND);
    world.get(delete("s"));
  }

  @Test
  void aLockedScheduleCanOnlyBeMadeStronger() {
    world.get(client.createSnapshot(world.request(), TOP, "outer"));
    world.get(client.lockSnapshotSchedule(world.request(), DIR, SCHEDULE, 30_000));

    assertLocked(ErrorCode.PERMISSION, unschedule());
    assertLocked(ErrorCode.PERMISSION, schedule(6_000, 10_000));
    assertLocked(ErrorCode.PERMISSION, schedule(5_000, 9_000));
    assertLocked(ErrorCode.NOT_EMPTY, client.delete(world.request(), DIR, false, false));
    assertLocked(ErrorCode.NOT_EMPTY, client.delete(world.request(), TOP, true, true));
    assertLocked(ErrorCode.NOT_EMPTY, client.restoreSnapshot(world.request(), TOP, "outer"));
    assertThat(snapshots()).isEmpty();

    world.get(client.lockSnapshotSchedule(world.request(), DIR, SCHEDULE, 1_000));
    world.get(schedule(4_000, 12_000));
    var status = world.get(client.listSnapshotSchedules(DIR)).getFirst();
    assertThat(status.lockedMillis()).isEqualTo(30_000);
    assertThat(status.snapshotLockMillis()).isEqualTo(12_000);
  }

  @Test
  void scheduledSnapshotsStayLockedAfterTheScheduleIsRemoved() {
    world.get(client.lockSnapshotSchedule(world.request(), DIR, SCHEDULE, 10_000));
    world.pass(2 * SECOND);
    String first = names().getFirst();
    world.wallErrorMillis = DAY_MILLIS;
    world.pass(8 * SECOND);
    assertThat(names()).hasSizeGreaterThan(1).contains(first);

    world.pass(15 * SECOND);
    assertThat(names()).doesNotContain(first);
    world.get(unschedule());
    assertLocked(ErrorCode.PERMISSION, delete(names().getLast()));
  }

  @Test
  void aLockedSnapshotDoesNotHoldUpTheExpiryOfLaterOnes() {
    world.get(schedule(2_000, 4_000));
    world.pass(3 * SECOND);
    List<String> early = names();
    world.get(lock(early.get(0), DAY_MILLIS));
    world.pass(10 * SECOND);
    assertThat(names()).contains(early.get(0)).doesNotContain(early.get(1));
  }

  @Test
  void aDurationOutsideTheLimitsChangesNothing() {
    world.get(client.createSnapshot(world.request(), DIR, "s"));
    for (long millis : new long[] {Long.MIN_VALUE, 0, 999, 91 * DAY_MILLIS, Long.MAX_VALUE}) {
      assertThat(world.refusal(lock("s", millis))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
      assertThat(world.refusal(client.lockSnapshotSchedule(world.request(), DIR, SCHEDULE, millis)))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
    assertThat(world.get(client.listSnapshotSchedules(DIR))).isEmpty();
    world.get(delete("s"));
  }

  @Test
  void aCheckpointKeepsTheTimeThatIsLeft() throws IOException {
    world.get(client.lockSnapshotSchedule(world.request(), DIR, SCHEDULE, DAY_MILLIS));
    world.pass(12 * SECOND);
    takeLocked("unstarted", 5_000);

    var out = new ByteArrayOutputStream();
    Checkpoint.write(world.state, out);
    var loaded = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
    loaded.invariant();
    var access = loaded.access(Optional.empty());
    assertThat(loaded.snapshots().list(access, DIR, false, "", 99)).isEqualTo(snapshots());
    assertThat(loaded.snapshots().scheduleReads().list(access, DIR))
        .isEqualTo(world.get(client.listSnapshotSchedules(DIR)));
  }

  private void takeLocked(String name, long millis) {
    world.get(client.createSnapshot(world.request(), DIR, name));
    world.get(lock(name, millis));
  }

  private CompletableFuture<?> lock(String name, long millis) {
    return client.lockSnapshot(world.request(), DIR, name, millis);
  }

  private CompletableFuture<?> delete(String name) {
    return client.deleteSnapshot(world.request(), DIR, name);
  }

  private CompletableFuture<?> schedule(long intervalMillis, long expiryMillis) {
    return client.setSnapshotSchedule(
        world.request(), DIR, Optional.of(new SnapshotSchedule(intervalMillis, expiryMillis)));
  }

  private CompletableFuture<?> unschedule() {
    return client.setSnapshotSchedule(world.request(), DIR, Optional.empty());
  }

  private List<SnapshotApi.SnapshotStatus> snapshots() {
    return world.get(client.listSnapshots(DIR, false, "", 99));
  }

  private List<String> names() {
    return snapshots().stream().map(SnapshotApi.SnapshotStatus::name).toList();
  }

  private void assertLocked(ErrorCode code, CompletableFuture<?> request) {
    assertThatThrownBy(() -> world.get(request))
        .rootCause()
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(code);
              assertThat(refusal.reason()).isEqualTo(ErrorReason.SNAPSHOT_LOCKED);
            });
  }
}
