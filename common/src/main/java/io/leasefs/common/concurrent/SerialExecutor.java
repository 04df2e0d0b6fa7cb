package io.leasefs.common.concurrent;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks one at a time in submission order. A task that submits another is not re-entered, and
 * a task that throws does not stop later ones. Callers bound the queue. Thread-safe.
 */
public final class SerialExecutor implements Executor {
  private static final Logger log = LoggerFactory.getLogger(SerialExecutor.class);

  private final Executor pool;
  private final long tasksPerTurn;

  // Guarded by this.
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean busy;

  /** Runs tasks on the pool, yielding its thread every 64 tasks. The pool sees their exceptions. */
  public SerialExecutor(Executor pool) {
    this(pool, 64);
  }

  private SerialExecutor(Executor pool, long tasksPerTurn) {
    this.pool = pool;
    this.tasksPerTurn = tasksPerTurn;
  }

  /**
   * Runs tasks on the submitting thread that finds the executor idle. Tasks must not block; their
   * exceptions are logged.
   */
  public static SerialExecutor direct() {
    return new SerialExecutor(SerialExecutor::runAndLog, Long.MAX_VALUE);
  }

  private static void runAndLog(Runnable turn) {
    try {
      turn.run();
    } catch (RuntimeException bug) {
      log.error("event=taskFailed", bug);
    }
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      tasks.addLast(task);
      if (busy) {
        return;
      }
      busy = true;
    }
    pool.execute(this::turn);
  }

  private void turn() {
    for (long i = 0; i < tasksPerTurn; i++) {
      Runnable task = next();
      if (task == null) {
        return;
      }
      boolean done = false;
      try {
        task.run();
        done = true;
      } finally {
        if (!done) {
          pool.execute(this::turn);
        }
      }
    }
    pool.execute(this::turn);
  }

  private synchronized @Nullable Runnable next() {
    Runnable task = tasks.pollFirst();
    busy = task != null;
    return task;
  }
}
