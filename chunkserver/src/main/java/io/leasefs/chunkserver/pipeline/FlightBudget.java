package io.leasefs.chunkserver.pipeline;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the payload bytes that this server has received from clients or peers and not yet
 * released. While the count is above the limit, the server's streams report that they are not
 * ready, which applies backpressure to the senders. Thread-safe.
 */
public final class FlightBudget {
  private final long limitBytes;
  private final AtomicLong used = new AtomicLong();

  /** Guarded by this. */
  private final List<Runnable> listeners = new ArrayList<>();

  public FlightBudget(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Counts received payload. This never fails, because the payload is already in memory. */
  public void take(long bytes) {
    used.addAndGet(bytes);
  }

  /** Subtracts payload that is no longer in use. */
  public void release(long bytes) {
    long after = used.addAndGet(-bytes);
    if (after <= limitBytes && after + bytes > limitBytes) {
      List<Runnable> snapshot;
      synchronized (this) {
        snapshot = List.copyOf(listeners);
      }
      snapshot.forEach(Runnable::run);
    }
  }

  /** Whether usage is within the limit. */
  public boolean isOpen() {
    return used.get() <= limitBytes;
  }

  /** Whether usage exceeds twice the limit, in which case new mutations must be refused. */
  public boolean isOverrun() {
    return used.get() > 2 * limitBytes;
  }

  public long usedBytes() {
    return used.get();
  }

  /** Registers a task to run whenever usage falls back within the limit. */
  public synchronized void onOpen(Runnable task) {
    listeners.add(task);
  }

  /** Removes a task registered with {@link #onOpen}. */
  public synchronized void forget(Runnable task) {
    listeners.remove(task);
  }
}
