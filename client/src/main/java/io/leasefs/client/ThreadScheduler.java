package io.leasefs.client;

import io.leasefs.common.edge.Scheduler;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The client's timer: one daemon thread, started on first use. */
final class ThreadScheduler implements Scheduler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ThreadScheduler.class);

  private final ScheduledThreadPoolExecutor executor;

  /** Tasks that have neither run nor been cancelled, each under its own key. */
  private final Map<Object, Runnable> pending = new ConcurrentHashMap<>();

  ThreadScheduler() {
    executor =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "leasefs-client-timer");
              thread.setDaemon(true);
              return thread;
            });
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Cancellable after(long delayNanos, Runnable task) {
    Object key = new Object();
    pending.put(key, task);
    try {
      Future<?> future =
          executor.schedule(() -> run(key), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
      return () -> {
        pending.remove(key);
        future.cancel(false);
      };
    } catch (RejectedExecutionException closed) {
      run(key);
      return () -> {};
    }
  }

  private void run(Object key) {
    Runnable task = pending.remove(key);
    if (task == null) {
      return;
    }
    try {
      task.run();
    } catch (RuntimeException bug) {
      log.error("event=timerFailed", bug);
    }
  }

  /**
   * Runs pending tasks at once, so that requests waiting to retry find the client closed and fail.
   */
  @Override
  public void close() {
    executor.shutdown();
    pending.keySet().forEach(this::run);
  }

  /**
   * A thread of {@link Callbacks}; defined here to keep the library's thread creation in one class.
   */
  static final class CallbackThread extends ForkJoinWorkerThread {
    CallbackThread(ForkJoinPool pool) {
      super(pool);
      setName("leasefs-client-callback");
    }
  }
}
