package io.leasefs.master.log.ratis;

/**
 * Decides when one follower gets new entries. Thread-safe; reads no clock.
 *
 * <p>A commit needs only a majority. A follower that had stored the latest committed entry in time
 * gets the next one at once. Any other follower gets its entries in batches, each of which costs
 * one message and one fsync. If a follower of the majority stalls, one commit waits for the next
 * batch, and the follower that stores that batch takes its place.
 */
final class FollowerPace {
  /** The time between two batches, and so the longest delay of a commit. */
  static final long BATCH_NANOS = 10_000_000;

  private long commitIndex = -1;
  private boolean inMajority = true;
  private long sentNanos;

  FollowerPace(long nowNanos) {
    this.sentNanos = nowNanos - BATCH_NANOS;
  }

  /** Records the leader's commit index, and the follower's match index as read after it. */
  synchronized void observe(long leaderCommitIndex, long matchIndex) {
    if (leaderCommitIndex > commitIndex) {
      commitIndex = leaderCommitIndex;
      inMajority = matchIndex >= leaderCommitIndex;
    }
  }

  synchronized void entriesSent(long nowNanos) {
    sentNanos = nowNanos;
  }

  /** How long new entries must still wait; 0 if they may be sent. */
  synchronized long delayNanos(long nowNanos) {
    return inMajority ? 0 : Math.max(0, BATCH_NANOS - (nowNanos - sentNanos));
  }
}
