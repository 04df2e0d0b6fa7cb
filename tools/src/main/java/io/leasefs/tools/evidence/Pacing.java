package io.leasefs.tools.evidence;

import java.time.Duration;

/**
 * Makes a client pause in proportion to its last call. Dozens of clients that did not would keep
 * every core busy, and a restarted process would need most of a minute to serve again.
 */
public record Pacing(int factor, Duration limit) {
  public static final Pacing NONE = new Pacing(0, Duration.ZERO);

  /** The pause after a call that began at this {@link System#nanoTime} and has just ended. */
  public long nanosAfter(long begunNanos) {
    return Math.min(factor * (System.nanoTime() - begunNanos), limit.toNanos());
  }
}
