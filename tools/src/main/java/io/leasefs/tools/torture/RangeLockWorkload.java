package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RangeLocks;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.LockRange.Mode;
import io.leasefs.tools.bench.Parallel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Two clients compete for overlapping ranges, share them and hand them over. */
final class RangeLockWorkload implements Workload {
  static final String NAME = "range-locks";

  /** How long a range is kept, so that faults occur while it is held. */
  private static final Duration KEEP = Duration.ofSeconds(1);

  private static final Duration WAIT = Duration.ofSeconds(4);
  private static final Duration RELEASE_LIMIT = Duration.ofSeconds(90);

  private final LeaseFs rival;

  RangeLockWorkload(Clients clients) {
    this.rival = clients.user(NAME);
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("range-lock", this::compete));
  }

  /** Uses a new name, because the ranges of an interrupted step last until its sessions expire. */
  private void compete(CheckedDirectory directory) throws IOException, InterruptedException {
    String name = directory.path(directory.newName());
    try (RangeLocks first = directory.client().locks().openRanges(LockOptions.DEFAULT);
        RangeLocks second = rival.locks().openRanges(LockOptions.DEFAULT)) {
      Contest contest = new Contest(name, first, second);
      List<Boolean> granted =
          Parallel.together(
              List.of(
                  () -> first.trySet(name, range(Mode.EXCLUSIVE, 0, 19)).isEmpty(),
                  () -> second.trySet(name, range(Mode.EXCLUSIVE, 10, 29)).isEmpty()));
      boolean firstWon = granted.getFirst();
      contest.check(
          firstWon != granted.getLast(),
          "exactly one of two overlapping requests must be granted: " + granted);
      RangeLocks winner = firstWon ? first : second;
      RangeLocks loser = firstWon ? second : first;

      Thread.sleep(KEEP);
      contest.expect(false, loser, range(Mode.SHARED, 19, 19));
      contest.expect(true, winner, range(Mode.SHARED, 10, 14));
      contest.expect(true, loser, range(Mode.SHARED, 10, 14));
      contest.expect(false, loser, range(Mode.SHARED, 10, 15));
      contest.expect(false, winner, range(Mode.EXCLUSIVE, 14, 14));
      contest.expect(true, winner, range(Mode.UNLOCKED, 15, 15));
      contest.expect(true, loser, range(Mode.EXCLUSIVE, 15, 15));

      winner.close();
      LockRange all = range(Mode.EXCLUSIVE, 0, Long.MAX_VALUE);
      Violation.unless(
          Waiting.until(RELEASE_LIMIT, () -> loser.conflict(name, all, WAIT).isEmpty())
              && loser.trySet(name, all).isEmpty(),
          "the ranges of a closed session are still held");
    }
  }

  private static LockRange range(Mode mode, long first, long last) {
    return new LockRange(1, 0, mode, first, last);
  }

  /** Two sessions. An answer is predictable only if both are still valid after it. */
  private record Contest(String name, RangeLocks first, RangeLocks second) {
    void expect(boolean granted, RangeLocks session, LockRange range) {
      check(
          session.trySet(name, range).isEmpty() == granted,
          range + (granted ? " was refused" : " was granted despite a conflict"));
    }

    void check(boolean condition, String failure) {
      if (!first.isValid() || !second.isValid()) {
        throw new LeaseFsException(ErrorCode.UNKNOWN_SESSION, "a lock session has ended");
      }
      Violation.unless(condition, failure);
    }
  }
}
