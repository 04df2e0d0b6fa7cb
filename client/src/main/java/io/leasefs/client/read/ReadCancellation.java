package io.leasefs.client.read;

import org.jspecify.annotations.Nullable;

/**
 * Lets the caller of an asynchronous read take its buffer back. Writers to the buffer hold this
 * object's monitor.
 */
public final class ReadCancellation {
  private boolean cancelled;
  private @Nullable ReadCancellation attempt;

  /** After this returns, the read writes no more bytes to its buffer. */
  public synchronized void cancel() {
    cancelled = true;
    if (attempt != null) {
      attempt.cancel();
    }
  }

  /** Returns one that is cancelled with this one, or alone. The previous attempt must be over. */
  synchronized ReadCancellation newAttempt() {
    ReadCancellation next = new ReadCancellation();
    if (cancelled) {
      next.cancel();
    }
    attempt = next;
    return next;
  }

  synchronized boolean isCancelled() {
    return cancelled;
  }
}
