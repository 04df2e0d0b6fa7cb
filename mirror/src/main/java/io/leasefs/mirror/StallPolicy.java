package io.leasefs.mirror;

import io.leasefs.mirror.tree.TreeTransfer;

/**
 * Decides when to give up a round that keeps failing. Its snapshot may hold a file that can never
 * be copied, and that the user has deleted since. Giving up discards what the round has sent, so a
 * round may stall for as long as it has worked.
 */
final class StallPolicy {
  private static final int MIN_FAILURES = 3;

  private String snapshot = "";
  private long fewestBytesLeft;
  private long workedNanos;
  private long stalledSinceNanos;
  private int failures;

  void failed(String sending, TreeTransfer.Totals totals, long startNanos, long nowNanos) {
    if (!sending.equals(snapshot)) {
      snapshot = sending;
      fewestBytesLeft = Long.MAX_VALUE;
      workedNanos = 0;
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
  }

  boolean givesUp(String sending, long nowNanos) {
    return sending.equals(snapshot)
        && failures >= MIN_FAILURES
        && nowNanos - stalledSinceNanos >= workedNanos;
  }
}
