package io.leasefs.master.leader;

import static io.leasefs.common.model.LockRange.Mode.EXCLUSIVE;
import static io.leasefs.common.model.LockRange.Mode.SHARED;
import static io.leasefs.common.model.LockRange.Mode.UNLOCKED;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.RangeLockTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Range locks against the whole control loop, in stepped time. */
class RangeLockScenariosTest {
  private final World world = World.with();
  private final MasterApi master = world.client;
  private long number;

  private SessionId session(int ttlSeconds) {
    return world.get(master.openLockSession("test", ttlSeconds * SECOND, false, Optional.empty()));
  }

  private static LockRange range(LockRange.Mode mode, long first, long last) {
    return new LockRange(0, 0, mode, first, last);
  }

  private RangeRequest request(SessionId session, LockRange range) {
    return new RangeRequest(new ClaimId(session, ++number), "x", range);
  }

  private Optional<LockRange> set(SessionId session, LockRange range) {
    return world.get(master.setRangeLock(request(session, range)));
  }

  @Test
  void resultsMatchAModelWithOneModeForEachOffset() {
    Random random = new Random(1);
    List<SessionId> sessions = List.of(session(600), session(600));
    LockRange.Mode[][] held = new LockRange.Mode[4][12];
    Arrays.stream(held).forEach(modes -> Arrays.fill(modes, UNLOCKED));
    for (int step = 0; step < 1000; step++) {
      int who = random.nextInt(4);
      int first = random.nextInt(12);
      int last = first + random.nextInt(12 - first);
      LockRange.Mode mode = List.of(LockRange.Mode.values()).get(random.nextInt(3));
      boolean free = true;
      for (int other = 0; other < 4; other++) {
        for (int at = first; at <= last && other != who && mode != UNLOCKED; at++) {
          free &= held[other][at] == UNLOCKED || (held[other][at] == SHARED && mode == SHARED);
        }
      }
      LockRange range = new LockRange(who % 2, 0, mode, first, last == 11 ? Long.MAX_VALUE : last);
      assertThat(set(sessions.get(who / 2), range).isEmpty()).as("step %d", step).isEqualTo(free);
      if (free) {
        Arrays.fill(held[who], first, last + 1, mode);
      }
    }
  }

  @Test
  void pauseOfTheMasterEndsOnlyTheSessionsThatStaySilent() {
    SessionId live = session(10);
    SessionId dead = session(10);

    world.stall(30 * SECOND);
    world.pass(SECOND / 10);
    world.get(master.renewLockSession(live, Optional.empty()));
    world.pass(9 * SECOND);

    assertThat(world.state.locks().session(live)).isPresent();
    assertThat(world.state.locks().session(dead)).isEmpty();
  }

  @Test
  void delayedCopyOfARefusedRequestTakesNothing() {
    SessionId holder = session(600);
    set(holder, range(EXCLUSIVE, 0, 9));
    RangeRequest refused = request(session(600), range(SHARED, 5, 5));
    assertThat(world.get(master.setRangeLock(refused))).contains(range(EXCLUSIVE, 0, 9));
    set(holder, range(UNLOCKED, 0, 9));

    CompletableFuture<Optional<LockRange>> copy = master.setRangeLock(refused);
    world.settle();
    assertThat(copy).isCompletedExceptionally();
    assertThat(world.state.locks().ranges().count()).isZero();
  }

  @Test
  void endOfASessionFreesTheRangesOfAnOwnerAfterAnotherHasUnlocked() {
    SessionId holder = session(5);
    set(holder, range(EXCLUSIVE, 0, 9));
    set(holder, new LockRange(1, 1, EXCLUSIVE, 10, 19));
    set(holder, range(UNLOCKED, 0, 9));
    assertThat(world.state.locks().ranges().namesOf(holder)).containsExactly("x");

    world.pass(10 * SECOND);

    assertThat(set(session(600), range(EXCLUSIVE, 0, 19))).isEmpty();
  }

  @Test
  void rangesSurviveALeaderAndACheckpointButNotTheirSession() throws IOException {
    SessionId holder = session(5);
    SessionId waiter = session(600);
    set(holder, range(EXCLUSIVE, 0, Long.MAX_VALUE));
    set(holder, range(SHARED, 4, 7));
    world.log.lead();

    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(world.state, checkpoint);
    RangeLockTable restarted =
        Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray())).locks().ranges();
    assertThat(restarted.conflict("x", waiter, range(SHARED, 4, 8)))
        .contains(range(EXCLUSIVE, 8, Long.MAX_VALUE));

    CompletableFuture<Optional<LockRange>> conflict =
        master.testRangeLock(waiter, "x", range(SHARED, 0, 0), 60 * SECOND);
    world.pass(4 * SECOND);
    assertThat(conflict).isNotDone();
    world.pass(2 * SECOND);
    assertThat(conflict).isCompletedWithValue(Optional.empty());
    assertThat(world.state.locks().ranges().count()).isZero();
  }
}
