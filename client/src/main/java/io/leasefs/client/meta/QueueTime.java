package io.leasefs.client.meta;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a change waits inside the client before it is sent. A client has only {@value
 * RequestIds#WINDOW} changes under way, so one with many threads can queue more than a master
 * answers within a timeout. An operation that has a timeout of its own uses this class to leave
 * that wait out of it.
 *
 * <p>The wait is measured only up to the master's latest answer to one of the client's changes, so
 * the timeout still runs when the master is silent. Measures one change at a time. Thread-safe.
 */
public final class QueueTime {
  /** Tells when the master last answered; null while no change waits. */
  private @Nullable LongSupplier lastAnswer;

  private long measuredUntil;
  private long nanos;

  synchronized void entered(long now, LongSupplier lastAnswerNanos) {
    lastAnswer = lastAnswerNanos;
    measuredUntil = now;
  }

  synchronized void left() {
    measure();
    lastAnswer = null;
  }

  /** Returns the time that has been added since the previous call. */
  public synchronized long takeNanos() {
    measure();
    long taken = nanos;
    nanos = 0;
    return taken;
  }

  private void measure() {
    if (lastAnswer != null) {
      long until = Math.max(measuredUntil, lastAnswer.getAsLong());
      nanos += until - measuredUntil;
      measuredUntil = until;
    }
  }
}
