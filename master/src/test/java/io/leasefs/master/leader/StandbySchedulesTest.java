package io.leasefs.master.leader;

import static io.leasefs.master.leader.ScriptedMirror.DATA;
import static io.leasefs.master.leader.ScriptedMirror.UNLEASED;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The schedules of a standby, when its mirror stops in a round or removes their directories. */
class StandbySchedulesTest {
  private static final FilePath DB = DATA.child("db");
  private static final FilePath ASIDE = FilePath.PUT_ASIDE.child("1-db");
  private static final SnapshotSchedule OFTEN = new SnapshotSchedule(5_000, 20_000);
  private static final MirrorStep COPYING =
      new MirrorStep.Save(new Progress("copying", List.of()), /* knowsAcls= */ true);

  private final World world = World.with("a", "b", "c");
  private final ScriptedMirror mirror = new ScriptedMirror(world, 1);
  private long rounds;

  @BeforeEach
  void copyOnce() {
    mirror.pair(Role.STANDBY, UNLEASED);
    world.get(mirror.mkdir(DB.text()));
    completeRound();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/data", "/data/db"})
  void theLastRoundStaysLockedWhileTheMirrorIsDeadInARound(String directory) {
    lock(new FilePath(directory), OFTEN);
    world.pass(10 * SECOND);
    mirror.take(COPYING);
    world.pass(12 * SECOND);

    for (int i = 0; i < 10; i++) {
      assertThat(lockedRounds()).singleElement().matches(one -> one.lockedMillis() <= 31_000);
      assertThat(warnings()).singleElement().asString().contains("waits").doesNotContain("/data");
      if (i == 5) {
        world.log.lead();
      }
      world.pass(8 * SECOND);
    }

    completeRound();
    world.pass(2 * SECOND);
    assertThat(warnings()).isEmpty();
    assertThat(world.refusal(world.client.deleteSnapshot(world.request(), DATA, "mirror-1")))
        .isEqualTo(ErrorCode.PERMISSION);
    world.pass(25 * SECOND);
    assertThat(lockedRounds()).isEmpty();
  }

  @Test
  void aScheduleWithoutALockOnlyWarns() {
    world.get(world.client.setSnapshotSchedule(world.request(), DATA, Optional.of(OFTEN)));
    mirror.take(COPYING);
    world.pass(30 * SECOND);

    assertThat(warnings()).hasSize(1);
    assertThat(lockedRounds()).isEmpty();
  }

  @Test
  void shortRoundsCauseNeitherLocksNorWarnings() {
    lock(DATA, OFTEN);
    for (int i = 0; i < 8; i++) {
      mirror.take(COPYING);
      world.pass(3 * SECOND);
      assertThat(warnings()).isEmpty();
      completeRound();
    }
    assertThat(lockedRounds()).isEmpty();
  }

  @Test
  void slowRoundsLeaveRoomForTheSnapshotsOfTheSchedule() {
    lock(DATA, new SnapshotSchedule(2_000, 400_000));
    for (int i = 0; i < 52; i++) {
      mirror.take(COPYING);
      world.pass(6 * SECOND);
      completeRound();
    }
    assertThat(lockedRounds()).hasSize(48);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aScheduleThatWasPutAsideKeepsItsSnapshotsAndWarns(boolean locked) {
    world.get(world.client.setSnapshotSchedule(world.request(), DB, Optional.of(OFTEN)));
    if (locked) {
      lock(DB, OFTEN);
    }
    world.pass(12 * SECOND);
    mirror.take(COPYING);
    List<String> good = snapshots(DB).stream().map(SnapshotStatus::name).toList();
    world.get(mirror.mkdir(FilePath.PUT_ASIDE.text()));
    world.get(mirror.change(DB.text(), new PathChange.Rename(ASIDE, false)));
    completeRound();
    world.pass(40 * SECOND);

    assertThat(snapshots(ASIDE)).map(SnapshotStatus::name).isNotEmpty().isEqualTo(good);
    assertThat(warnings())
        .singleElement()
        .asString()
        .contains("put aside", "directory " + world.state.lookUp(ASIDE));
    world.get(
        world.client.acknowledgeScheduleMove(new SnapshotApi.ScheduleMove(world.request(), ASIDE)));
    assertThat(warnings()).isEmpty();
  }

  private void completeRound() {
    Round round = new Round(++rounds, "mirror-" + rounds, 0);
    world.get(world.client.createSnapshot(mirror.request(), DATA, round.snapshot()));
    mirror.take(new MirrorStep.Complete(round, Progress.NONE, 0));
  }

  private void lock(FilePath directory, SnapshotSchedule schedule) {
    world.get(world.client.lockSnapshotSchedule(world.request(), directory, schedule, 3_600_000));
  }

  private List<SnapshotStatus> snapshots(FilePath directory) {
    return world.get(world.client.listSnapshots(directory, false, "", 300));
  }

  private List<SnapshotStatus> lockedRounds() {
    return snapshots(DATA).stream()
        .filter(one -> one.name().startsWith("mirror-") && one.lockedMillis() > 0)
        .toList();
  }

  private List<String> warnings() {
    return world.get(world.operator.status()).leaderProblems().stream()
        .filter(problem -> problem.kind() == Problem.Kind.SNAPSHOTS_FAILING)
        .map(Problem::cause)
        .toList();
  }
}
