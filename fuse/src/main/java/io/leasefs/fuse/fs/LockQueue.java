package io.leasefs.fuse.fs;

import io.leasefs.common.model.LockRange;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lines up the processes of a mount that wait for the same lock on one file. Only the first of them
 * watches the lock, so a thousand waiters cost the master as much as one. Thread-safe.
 */
final class LockQueue {
  private record Wanted(FileLock.Family family, LockRange.Mode mode, long first, long last) {}

  private static final class Line {
    final Semaphore front = new Semaphore(1, /* fair= */ true);
    int waiters;
  }

  /** One waiter's place in a line. Not thread-safe. */
  final class Place implements AutoCloseable {
    private final Wanted wanted;
    private final Line line;
    private boolean atFront;

    private Place(Wanted wanted, Line line) {
      this.wanted = wanted;
      this.line = line;
    }

    /** Returns whether this waiter is the first, after at most this long. */
    boolean awaitFront(Duration wait) {
      try {
        atFront = atFront || line.front.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS);
        return atFront;
      } catch (InterruptedException unmounting) {
        Thread.currentThread().interrupt();
        throw Errno.ENOTCONN.exception();
      }
    }

    @Override
    public void close() {
      if (atFront) {
        line.front.release();
      }
      synchronized (LockQueue.this) {
        if (--line.waiters == 0) {
          lines.remove(wanted);
        }
      }
    }
  }

  /** Guarded by this. */
  private final Map<Wanted, Line> lines = new HashMap<>();

  synchronized Place join(FileLock lock) {
    LockRange range = lock.range();
    Wanted wanted = new Wanted(lock.family(), range.mode(), range.first(), range.last());
    Line line = lines.computeIfAbsent(wanted, _ -> new Line());
    line.waiters++;
    return new Place(wanted, line);
  }
}
