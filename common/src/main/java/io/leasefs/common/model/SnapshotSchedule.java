package io.leasefs.common.model;

import io.leasefs.common.error.LeaseFsException;

/** How often a directory gets a snapshot, and the age at which such a snapshot is deleted. */
public record SnapshotSchedule(long intervalMillis, long expiryMillis) {
  /** Leaves a directory room for snapshots that are taken by hand. */
  public static final int MAX_KEPT = 200;

  private static final long MIN_INTERVAL_MILLIS = 1_000;
  private static final long MAX_INTERVAL_MILLIS = 366L * 24 * 3_600_000;

  public SnapshotSchedule {
    if (intervalMillis < MIN_INTERVAL_MILLIS || intervalMillis > MAX_INTERVAL_MILLIS) {
      throw LeaseFsException.invalid("the interval of a snapshot schedule must be 1s to 366d");
    }
    if (expiryMillis < intervalMillis || expiryMillis > MAX_KEPT * intervalMillis) {
      throw LeaseFsException.invalid(
          "scheduled snapshots must be kept for 1 to " + MAX_KEPT + " intervals");
    }
  }
}
