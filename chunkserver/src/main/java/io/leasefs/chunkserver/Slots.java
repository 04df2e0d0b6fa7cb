package io.leasefs.chunkserver;

import java.util.ArrayDeque;

/** A fair semaphore whose waiters hold no thread. Thread-safe. */
final class Slots {
  private final int maxWaiting;

  // Guarded by this.
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private int free;

  Slots(int count, int maxWaiting) {
    this.free = count;
    this.maxWaiting = maxWaiting;
  }

  /** Runs the task once it has a slot. Returns false instead if too many are waiting. */
  boolean acquire(Runnable task) {
    synchronized (this) {
      if (free == 0) {
        return waiting.size() < maxWaiting && waiting.add(task);
      }
      free--;
    }
    task.run();
    return true;
  }

  void release() {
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
