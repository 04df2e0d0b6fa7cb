package io.leasefs.client.retry;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Backoff;

/**
 * Decides whether and when a failed request is retried. Stateless.
 *
 * @param firstPauseNanos the pause before the second attempt
 * @param maxPauseNanos pauses double up to this limit
 * @param maxBackOffs how often to retry a request that was refused for overload or lack of servers
 */
public record RetryPolicy(long firstPauseNanos, long maxPauseNanos, int maxBackOffs) {
  /** Pauses from 20 ms to 1 s, and at most eight such refusals. */
  public static final RetryPolicy DEFAULT = new RetryPolicy(20_000_000, 1_000_000_000, 8);

  public RetryPolicy {
    if (firstPauseNanos <= 0 || maxPauseNanos < firstPauseNanos || maxBackOffs < 0) {
      throw new IllegalArgumentException(
          "0 < " + firstPauseNanos + " <= " + maxPauseNanos + ", 0 <= " + maxBackOffs);
    }
  }

  /**
   * Whether to retry a request to the master that failed with this code.
   *
   * @param failures how often the request has failed, including this time
   */
  public boolean asksAgain(ErrorCode code, int failures) {
    return switch (code.reaction()) {
      case RETRY -> true;
      case BACK_OFF -> failures <= maxBackOffs;
      case TELL, TELL_TEMPORARY, REFRESH, OTHER_REPLICA -> false;
    };
  }

  /**
   * Returns the pause before the next attempt. It doubles each time, and a quarter of it is random,
   * so that clients that failed together do not retry together.
   *
   * @param failures at least 1
   * @param random 64 random bits
   */
  public long pauseNanos(int failures, long random) {
    long pause = new Backoff(firstPauseNanos, maxPauseNanos).pauseNanos(failures - 1);
    long quarter = Math.max(1, pause / 4);
    return pause - Long.remainderUnsigned(random, quarter);
  }
}
