package io.leasefs.tools.torture;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A clock that pauses during injected outages. Each pause is bounded, so that a process that never
 * recovers still exceeds a deadline. Thread-safe.
 */
final class ServingClock {
  private final LongSupplier source;
  private final long longestPause;
  private long earlierPauses;
  private long pausedAt;
  private boolean paused;

  ServingClock(LongSupplier source, Duration longestPause) {
    this.source = source;
    this.longestPause = longestPause.toNanos();
  }

  synchronized long nanos() {
    long now = source.getAsLong();
    return now - earlierPauses - currentPause(now);
  }

  synchronized void pause() {
    resume();
    pausedAt = source.getAsLong();
    paused = true;
  }

  synchronized void resume() {
    earlierPauses += currentPause(source.getAsLong());
    paused = false;
  }

  private long currentPause(long now) {
    return paused ? Math.min(now - pausedAt, longestPause) : 0;
  }
}
