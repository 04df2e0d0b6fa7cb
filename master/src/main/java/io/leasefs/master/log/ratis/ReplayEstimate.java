package io.leasefs.master.log.ratis;

/** Decides from periodic samples whether applying the log will take too long. Not thread-safe. */
final class ReplayEstimate {
  /** Fewer entries are no replay, and say nothing about its rate. */
  private static final int MIN_BACKLOG = 64;

  private final long limit;
  private long lastApplied;
  private boolean wasSlow;

  /** A replay is slow if the rest of it takes more than {@code limit} samples. */
  ReplayEstimate(long limit) {
    this.limit = limit;
  }

  /** Takes a sample of two log indexes, and returns whether the last two samples were slow. */
  boolean sample(long applied, long committed) {
    boolean slow = committed - applied > Math.max(MIN_BACKLOG, limit * (applied - lastApplied));
    boolean confirmed = slow && wasSlow;
    lastApplied = applied;
    wasSlow = slow;
    return confirmed;
  }
}
