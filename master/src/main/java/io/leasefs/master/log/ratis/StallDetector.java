package io.leasefs.master.log.ratis;

import java.util.Arrays;

/**
 * Decides from periodic samples whether a master's log hangs. It counts samples instead of time, so
 * a pause of the whole process is not taken for a hanging disk. Not thread-safe.
 */
final class StallDetector {
  private final int limit;
  private long progress = Long.MIN_VALUE;
  private int samples;

  /** Reports a stall after {@code limit} samples without progress. */
  StallDetector(int limit) {
    this.limit = limit;
  }

  /**
   * Whether a quorum without the leader has stored an entry that the leader has not. Otherwise the
   * log is idle or all disks are slow, and another leader would do no better.
   */
  static boolean isOvertaken(long leaderIndex, long[] followerIndexes, int voters) {
    return Arrays.stream(followerIndexes).filter(index -> index > leaderIndex).count() > voters / 2;
  }

  /**
   * Takes a sample and returns whether the disk hangs. The count survives samples in which nothing
   * waits, so a master that is elected again before its disk recovers steps down at once.
   *
   * @param completed changes whenever a write completes
   * @param waiting whether a write is outstanding that other masters could do
   */
  boolean sample(long completed, boolean waiting) {
    if (completed != progress) {
      progress = completed;
      samples = 0;
    }
    if (waiting && samples < limit) {
      samples++;
    }
    return waiting && samples == limit;
  }
}
