package io.leasefs.chunkserver.read;

import java.util.ArrayDeque;

/** A fair semaphore whose waiters hold no thread. Thread-safe. */
public final class Slots {
  private final int maxWaiting;

  // Guarded by this.
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private int free;

  public Slots(int count, int maxWaiting) {
    this.free = count;
    this.maxWaiting = maxWaiting;
  }

  /** Runs the task once it has a slot. Returns false instead if too many are waiting. */
  public boolean acquire(Runnable task) {
    synchronized (this) {
      if (free == 0) {
        return waiting.size() < maxWaiting && waiting.add(task);
      }
      free--;
    }
    task.run();
    return true;
  }

  public void release() {
    Runnable next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        free++;
        return;
      }
    }
    next.run();
  }
}
