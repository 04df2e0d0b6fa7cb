package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Optional;

/**
 * Divides a cluster's snapshots and schedules between its users, from feature level 4.
 *
 * <p>One user may have an eighth of each limit. Once the cluster has used three quarters, only a
 * user who has few may add more, so that a handful of users cannot shut out the others. The last
 * eighth is for administrators, and their schedules leave a part of it to mirrors and to snapshots
 * that are taken by hand.
 *
 * @param maxSnapshots the limit of the cluster
 */
public record SnapshotShares(int maxSnapshots) {
  /** The limits of the smallest heap. */
  public static final SnapshotShares SMALLEST = new SnapshotShares(2 * SnapshotApi.MAX_SNAPSHOTS);

  /** A snapshot of an unchanged directory takes less than a quarter of this. */
  private static final int HEAP_BYTES_PER_SNAPSHOT = 8 << 10;

  private static final int MOST_SNAPSHOTS = 1 << 20;
  private static final int SNAPSHOTS_PER_SCHEDULE = 32;
  private static final int FEW_SCHEDULES = 4;

  public static SnapshotShares forHeap(long heapBytes) {
    return new SnapshotShares(
        Math.clamp(heapBytes / HEAP_BYTES_PER_SNAPSHOT, SMALLEST.maxSnapshots, MOST_SNAPSHOTS));
  }

  /**
   * Throws unless there is room for another snapshot.
   *
   * @param user whose share applies; empty for an administrator
   * @param owned how many that user has
   */
  public void checkSnapshot(
      FilePath path, long total, Optional<String> user, long owned, boolean scheduled) {
    if (user.isPresent()) {
      checkShare(
          path, "snapshots", maxSnapshots, SnapshotApi.MAX_PER_DIRECTORY, total, user.get(), owned);
    } else {
      checkTotal(
          path, "snapshots", scheduled ? maxSnapshots - maxSnapshots / 32 : maxSnapshots, total);
    }
  }

  /** Like {@link #checkSnapshot}, for another schedule. */
  void checkSchedule(FilePath path, long total, Optional<String> user, long owned) {
    int limit = maxSnapshots / SNAPSHOTS_PER_SCHEDULE;
    if (user.isPresent()) {
      checkShare(path, "schedules", limit, FEW_SCHEDULES, total, user.get(), owned);
    } else {
      checkTotal(path, "schedules", limit, total);
    }
  }

  private static void checkShare(
      FilePath path, String what, int limit, int few, long total, String user, long owned) {
    int share = total < limit - limit / 4 ? limit / 8 : few;
    if (owned >= share) {
      throw refusal(
          path, "%s has %d %s, and one user's share is now %d".formatted(user, owned, what, share));
    }
    if (total >= limit - limit / 8) {
      throw refusal(
          path,
          "the cluster has %d %s, and keeps the rest of its %d for administrators"
              .formatted(total, what, limit));
    }
  }

  private static void checkTotal(FilePath path, String what, int limit, long total) {
    if (total >= limit) {
      throw refusal(path, "the cluster has reached its limit of %d %s".formatted(limit, what));
    }
  }

  private static LeaseFsException refusal(FilePath path, String why) {
    return LeaseFsException.at(
        path.text(),
        ErrorCode.QUOTA_EXCEEDED,
        why + "; remove some, or give the masters a larger heap");
  }
}
