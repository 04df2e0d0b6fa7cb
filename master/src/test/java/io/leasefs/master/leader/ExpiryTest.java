package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The trash and scheduled snapshots age only while the cluster runs. */
class ExpiryTest {
  private static final long SECOND = World.SECOND;
  private static final long MINUTE = 60 * SECOND;
  private static final long DAY = 1440 * MINUTE;

  private final World world = World.with("a", "b", "c");

  @Test
  void timeOffExpiresNothing() {
    trash("/f");
    scheduleSnapshots();
    world.pass(30 * SECOND);

    world.stall(DAY);
    world.log.lead();
    world.pass(60 * SECOND);

    assertThat(world.state.trashCount()).isOne();
    assertThat(world.log.appended).noneMatch(Operation.ExpireSnapshot.class::isInstance);
    world.pass(60 * SECOND);
    assertThat(world.log.appended).anyMatch(Operation.ExpireSnapshot.class::isInstance);
  }

  @Test
  void eachEntryGetsTheRestOfItsTime() {
    trash("/older");
    world.pass(4 * MINUTE);
    trash("/newer");
    world.stall(DAY);
    world.log.lead();

    world.pass(World.TRASH - 2 * MINUTE);
    assertThat(world.state.trash(Optional.empty()))
        .singleElement()
        .matches(entry -> entry.path().text().equals("/newer"));
    world.pass(4 * MINUTE);
    assertThat(world.state.trashCount()).isZero();
  }

  @Test
  void leadersOfAFewSecondsEachStillExpire() {
    trash("/f");
    for (long passed = 0; passed < 2 * World.TRASH; passed += 6 * SECOND) {
      world.log.lead();
      world.pass(6 * SECOND);
    }
    assertThat(world.state.trashCount()).isZero();
  }

  @Test
  void nothingIsLoggedWhileNothingCanExpire() {
    world.pass(2 * MINUTE);
    assertThat(world.log.appended).noneMatch(Operation.AdvanceLockClock.class::isInstance);
  }

  private void scheduleSnapshots() {
    var schedule = Optional.of(new SnapshotSchedule(10_000, 120_000));
    world.get(world.client.setSnapshotSchedule(world.request(), FilePath.ROOT, schedule));
  }

  private void trash(String path) {
    world.closed(path);
    world.get(world.client.delete(world.request(), FilePath.parse(path), false, false));
  }
}
