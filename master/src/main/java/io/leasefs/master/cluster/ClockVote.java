package io.leasefs.master.cluster;

import io.leasefs.common.api.Problem;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * One comparison of the servers' wall clocks. Each is given as an offset: the wall clock minus the
 * leader's monotonic clock, in milliseconds.
 *
 * @param readings the leader's comes first
 * @param awaited how many servers may still report a clock
 */
public record ClockVote(List<Reading> readings, int awaited) {
  /** Clocks that differ by no more than this agree. */
  public static final long TOLERANCE_MILLIS = 60_000;

  private static final int MAX_NAMED = 100;

  /** One server's clock. */
  public record Reading(ServerId server, long offsetMillis) {
    boolean agreesWith(long other) {
      return Math.abs(offsetMillis - other) <= TOLERANCE_MILLIS;
    }
  }

  /** The clock with which more than half agree; the leader's if possible. */
  public Optional<Long> majorityOffset() {
    if (hasMajority(leaderOffset())) {
      return Optional.of(leaderOffset());
    }
    long[] sorted = readings.stream().mapToLong(Reading::offsetMillis).sorted().toArray();
    return Optional.of(sorted[sorted.length / 2]).filter(this::hasMajority);
  }

  /**
   * The clock by which things expire: the leader's if a majority agrees, and otherwise the one that
   * is furthest behind. Empty while that is not known.
   */
  public Optional<Long> expiryOffset() {
    if (hasMajority(leaderOffset())) {
      return Optional.of(leaderOffset());
    }
    return awaited > 0
        ? Optional.empty()
        : readings.stream().map(Reading::offsetMillis).min(Long::compare);
  }

  /** Names the clocks that differ from the majority or, if there is none, from the leader. */
  public List<Problem> problems() {
    Optional<Long> majority = majorityOffset();
    if (majority.isEmpty() && awaited > 0) {
      return List.of();
    }
    String leader = readings.getFirst().server.name();
    List<Problem> problems = new ArrayList<>();
    if (!hasMajority(leaderOffset())) {
      problems.add(
          new Problem(
              Problem.Kind.LEADER_CLOCK_WRONG,
              leader,
              "no majority confirms the clock of the leader, " + leader + ", so expiry waits",
              "leasefs doctor"));
    }
    long reference = majority.orElse(leaderOffset());
    readings.stream()
        .filter(reading -> !reading.agreesWith(reference))
        .limit(MAX_NAMED)
        .forEach(reading ->
            problems.add(
                wrong(reading, reference, majority.isPresent() ? "most servers" : leader)));
    return Collections.unmodifiableList(problems);
  }

  private static Problem wrong(Reading reading, long reference, String whose) {
    long seconds = Math.round((reading.offsetMillis - reference) / 1e3);
    return new Problem(
        Problem.Kind.CLOCK_WRONG,
        reading.server.name(),
        "the clock of %s is %s s %s that of %s; check the time synchronization"
            .formatted(
                reading.server, Math.abs(seconds), seconds > 0 ? "ahead of" : "behind", whose),
        "leasefs doctor");
  }

  private long leaderOffset() {
    return readings.getFirst().offsetMillis;
  }

  private boolean hasMajority(long offset) {
    return 2 * readings.stream().filter(reading -> reading.agreesWith(offset)).count()
        > readings.size() + awaited;
  }
}
