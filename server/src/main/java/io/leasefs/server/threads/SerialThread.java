package io.leasefs.server.threads;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs tasks one at a time, in submission order. While it is idle, a caller may run
 * them in its place. The queue is unbounded, so callers must limit what they submit.
 */
public final class SerialThread implements Executor, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(SerialThread.class);
  private static final long STOP_MILLIS = 2_000;

  /**
   * A caller also runs the few tasks that its own one adds, and leaves any others to the thread.
   */
  static final int MAX_CALLER_TASKS = 4;

  private final Thread thread;

  // Guarded by this.
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean running;
  private boolean stopping;

  public SerialThread(String name) {
    thread = new Thread(this::run, name);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public synchronized void execute(Runnable task) {
    tasks.add(task);
    if (!running) {
      notifyAll();
    }
  }

  /**
   * Like {@link #execute}, but if no task is running or queued, runs it on the calling thread. The
   * caller must hold no lock that a task may need.
   */
  public void executeHereIfIdle(Runnable task) {
    synchronized (this) {
      if (running || stopping || !tasks.isEmpty()) {
        execute(task);
        return;
      }
      running = true;
    }
    runFrom(task, MAX_CALLER_TASKS);
  }

  /** The number of queued tasks. */
  public synchronized int waiting() {
    return tasks.size();
  }

  private void run() {
    try {
      for (Runnable task = take(); task != null; task = take()) {
        runFrom(task, Long.MAX_VALUE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until a task may start. Returns null once stopped, when no task runs any more. */
  private synchronized @Nullable Runnable take() throws InterruptedException {
    while (running || (tasks.isEmpty() && !stopping)) {
      wait();
    }
    running = !stopping;
    return poll();
  }

  private synchronized @Nullable Runnable poll() {
    return stopping ? null : tasks.poll();
  }

  private void runFrom(Runnable first, long maxTasks) {
    try {
      long count = 0;
      for (Runnable task = first; task != null; task = ++count < maxTasks ? poll() : null) {
        try {
          task.run();
        } catch (RuntimeException e) {
          // Later tasks must still run.
          logger.error("task failed thread={}", thread.getName(), e);
        }
      }
    } finally {
      finished();
    }
  }

  private synchronized void finished() {
    running = false;
    if (stopping || !tasks.isEmpty()) {
      notifyAll();
    }
  }

  /** Drops the queued tasks and waits briefly for a running one to finish. */
  @Override
  public void close() {
    synchronized (this) {
      stopping = true;
      notifyAll();
    }
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
