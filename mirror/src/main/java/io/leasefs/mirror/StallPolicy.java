package io.leasefs.mirror;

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

  void failed(String sending, long bytesLeft, long startNanos, long nowNanos) {
    if (!sending.equals(snapshot)) {
      snapshot = sending;
      fewestBytesLeft = Long.MAX_VALUE;
      workedNanos = 0;
    }
    if (bytesLeft < fewestBytesLeft) {
      fewestBytesLeft = bytesLeft;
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
