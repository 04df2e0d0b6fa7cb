package io.leasefs.mirror;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.Optional;

/**
 * Counts how long a round has failed without progress. Its snapshot may hold a file that can never
 * be copied, and that the user has deleted since, so {@link RestartCheck} examines a stalled round.
 */
final class StallPolicy {
  private static final int MIN_FAILURES = 3;
  private static final long MIN_PATIENCE_NANOS = 3_600_000_000_000L;
  private static final int PATIENCE_FACTOR = 20;

  /** Room can appear without a change of the quota, if others have reserved it for writes. */
  private static final long QUOTA_RETRY_NANOS = 300_000_000_000L;

  private String snapshot = "";
  private long fewestBytesLeft;
  private long workedNanos;
  private long stalledSinceNanos;
  private int failures;
  private Optional<LeaseFsException> lastFailure = Optional.empty();
  private Optional<QuotaUsage> triedQuota = Optional.empty();
  private long triedNanos;

  void failed(
      String sending,
      LeaseFsException failure,
      TreeTransfer.Totals totals,
      long startNanos,
      long nowNanos) {
    if (!sending.equals(snapshot)) {
      snapshot = sending;
      fewestBytesLeft = Long.MAX_VALUE;
      workedNanos = 0;
      triedQuota = Optional.empty();
      stalledSinceNanos = nowNanos;
      failures = 0;
    }
    // A run that has sent nothing may not have counted what is left.
    if (totals.bytesSent() > 0 && totals.bytesLeft() < fewestBytesLeft) {
      fewestBytesLeft = totals.bytesLeft();
      workedNanos += nowNanos - startNanos;
      stalledSinceNanos = nowNanos;
      failures = 0;
    }
    failures++;
    lastFailure = Optional.of(failure);
  }

  /** The last failure of this round, if a quota has caused it. */
  Optional<LeaseFsException> fullQuota(String sending) {
    return lastFailure.filter(
        last -> sending.equals(snapshot) && last.code() == ErrorCode.QUOTA_EXCEEDED);
  }

  /** Whether to try again under this quota. A try that is left out counts as a failure. */
  boolean isWorthATry(QuotaUsage quota, long nowNanos) {
    if (triedQuota.equals(Optional.of(quota)) && nowNanos - triedNanos < QUOTA_RETRY_NANOS) {
      failures++;
      return false;
    }
    triedQuota = Optional.of(quota);
    triedNanos = nowNanos;
    return true;
  }

  /** The last failure of this round, if it has failed several times without progress. */
  Optional<LeaseFsException> stall(String sending) {
    return lastFailure.filter(_ -> sending.equals(snapshot) && failures >= MIN_FAILURES);
  }

  /**
   * Whether the round has stalled for so long that a new one costs little in comparison. This ends
   * a round whose obstacle the check does not recognize.
   */
  boolean isOverdue(long nowNanos) {
    return nowNanos - stalledSinceNanos
        >= Math.max(MIN_PATIENCE_NANOS, PATIENCE_FACTOR * workedNanos);
  }

  /** The same for a single round that is run now and then, and knows only its snapshot's age. */
  static boolean isOverdue(LeaseFsException failure, long ageMillis) {
    return RestartCheck.lacksRoom(failure) && ageMillis >= MIN_PATIENCE_NANOS / 1_000_000;
  }
}
