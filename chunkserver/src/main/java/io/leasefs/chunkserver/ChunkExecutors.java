package io.leasefs.chunkserver;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayDeque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Gives each chunk its own serial executor, so that a task that hangs on a disk holds up no other
 * chunk. An executor takes memory only while it has tasks. Thread-safe.
 */
final class ChunkExecutors {
  /** After this many tasks, a chunk gives its thread to others. */
  private static final int TASKS_PER_TURN = 64;

  private final Executor pool;
  private final ConcurrentHashMap<ChunkHandle, Tasks> busy = new ConcurrentHashMap<>();

  ChunkExecutors(Executor pool) {
    this.pool = pool;
  }

  void execute(ChunkHandle chunk, Runnable task) {
    Tasks fresh = new Tasks(chunk, task);
    while (true) {
      Tasks known = busy.putIfAbsent(chunk, fresh);
      if (known == null) {
        pool.execute(fresh);
        return;
      } else if (known.add(task)) {
        return;
      }
    }
  }

  /** The tasks of one chunk until it is idle again. Usually there is only one. */
  private final class Tasks implements Runnable {
    private final ChunkHandle chunk;
    private Runnable current;

    // Guarded by this.
    private @Nullable ArrayDeque<Runnable> waiting;
    private boolean ended;

    Tasks(ChunkHandle chunk, Runnable first) {
      this.chunk = chunk;
      this.current = first;
    }

    /** Returns false if the last task has ended meanwhile. */
    synchronized boolean add(Runnable task) {
      if (waiting == null) {
        waiting = new ArrayDeque<>();
      }
      return !ended && waiting.add(task);
    }

    @Override
    public void run() {
      boolean more = true;
      try {
        for (int i = 0; more && i < TASKS_PER_TURN; i++) {
          try {
            current.run();
          } finally {
            more = advance();
          }
        }
      } finally {
        if (more) {
          pool.execute(this);
        }
      }
    }

    private synchronized boolean advance() {
      Runnable next = waiting == null ? null : waiting.poll();
      if (next == null) {
        ended = true;
        busy.remove(chunk);
        return false;
      }
      current = next;
      return true;
    }
  }
}
