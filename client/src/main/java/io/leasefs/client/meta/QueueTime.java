package io.leasefs.client.meta;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a request waits behind the other requests of its client. A client with many
 * threads can queue more than a master answers within a timeout. An operation that has a timeout of
 * its own uses this class to leave that wait out of it.
 *
 * <p>There are two queues. A change first waits inside the client, which has only {@value
 * RequestIds#WINDOW} changes under way. Any request may then wait at the master, which is measured
 * only if the client has many requests there.
 *
 * <p>A wait is measured only up to the master's latest answer to the client, so the timeout still
 * runs when the master is silent. Measures one request at a time. Thread-safe.
 */
public final class QueueTime {
  /** Tells when the master last answered; null while no request waits. */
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
