package io.leasefs.chunkserver.pipeline;

/**
 * Slows down periodic work that a server does for each of many replicas.
 *
 * <p>A replica that waits for a failed peer retries several times a second. If a thousand replicas
 * did so, their retries would take the processor from the failovers that end their wait. So the
 * more replicas take part, the longer the pause between two rounds of retries.
 */
public final class RetryPace {
  /** Up to this many replicas need no pause beyond their usual one. */
  private static final int FEW_REPLICAS = 100;

  private static final long NANOS_PER_REPLICA = 2_000_000;
  private static final long MAX_PAUSE_NANOS = 2_000_000_000L;

  private RetryPace() {}

  /** The shortest pause between two rounds in which this many replicas take part. */
  public static long pauseNanos(int replicas) {
    return Math.clamp((replicas - FEW_REPLICAS) * NANOS_PER_REPLICA, 0, MAX_PAUSE_NANOS);
  }
}
