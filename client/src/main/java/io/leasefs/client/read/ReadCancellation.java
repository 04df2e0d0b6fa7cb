package io.leasefs.client.read;

/**
 * Lets the caller of an asynchronous read take its buffer back. Writers to the buffer hold this
 * object's monitor.
 */
public final class ReadCancellation {
  private boolean cancelled;

  /** After this returns, the read writes no more bytes to its buffer. */
  public synchronized void cancel() {
    cancelled = true;
  }

  synchronized boolean isCancelled() {
    return cancelled;
  }
}
