package io.leasefs.master.term;

import io.leasefs.common.api.Copies;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.snapshot.SnapshotShares;
import java.time.Duration;

/**
 * Settings of the control loop.
 *
 * @param self this master
 * @param clusterId empty until the first master initializes the cluster
 * @param version the program's version
 * @param terms the lease parameters of chunkserver sessions
 * @param clientTtlNanos the TTL of client sessions
 * @param chunkBytes the default capacity of a chunk
 * @param replication the default replication factor
 * @param repairDelays how long repair waits for a chunkserver that is down
 * @param copyRate applies unless an operator has set another
 * @param initialLevel the feature level of a new cluster
 */
public record ControlSettings(
    ServerId self,
    String clusterId,
    String version,
    LeaseTerms terms,
    long clientTtlNanos,
    long chunkBytes,
    int replication,
    Retention retention,
    RepairDelays repairDelays,
    Limits limits,
    Copies.Rate copyRate,
    FeatureLevel initialLevel) {
  /**
   * How long data is kept.
   *
   * @param quarantineNanos for replicas of chunks that are not in the log
   * @param maxSnapshotLock the longest lock that a request may put on a snapshot or schedule
   */
  public record Retention(
      TrashExpiry trash,
      long quarantineNanos,
      Duration maxSnapshotLock,
      ObjectLockLimits objectLocks) {}

  /**
   * Bounds on the work of the control loop.
   *
   * @param maxPending the maximum number of client requests in progress; further ones get BUSY
   * @param copySlice the most inodes and chunks that one log entry of a snapshot or clone copies
   */
  public record Limits(
      int maxPending, int copySlice, CacheLimits caches, SnapshotShares snapshots) {}

  /** A lock cannot be undone, so a mistyped duration must not hold space for years. */
  public static final Duration MAX_SNAPSHOT_LOCK = Duration.ofDays(90);

  /** Takes some tens of milliseconds to apply. */
  public static final int COPY_SLICE = 8192;

  /** Time to live of a client's session. */
  public static final long CLIENT_TTL_NANOS = 60_000_000_000L;

  /** The maximum number of concurrent reconfigurations per server. */
  public static final int MOVES_PER_SERVER = 64;

  /** The minimum number of members of an active configuration, for this replication factor. */
  public static int minReplicas(int goal) {
    return Math.min(goal, 2);
  }
}
