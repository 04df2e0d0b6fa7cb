package io.leasefs.server.threads;

import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded pool of platform threads that start on demand and exit when idle. The queue is
 * unbounded, so callers must limit what they submit. A task's exception is logged and does not end
 * its thread.
 */
public final class ThreadPool implements Executor, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(ThreadPool.class);

  private static final int MAX_GROWTH = 128;

  private final String name;
  private final ThreadPoolExecutor executor;
  private final int threads;

  /** For each busy thread, whether its task was already running at the last check. */
  private final Map<Thread, Boolean> busy = new ConcurrentHashMap<>();

  public ThreadPool(String name, int threads) {
    this.name = name;
    this.threads = threads;
    executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(name + "-", 0).factory());
    executor.allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    try {
      executor.execute(() -> run(task));
    } catch (RejectedExecutionException closed) {
      // The process is stopping, and so is anything that waits for this task.
      logger.debug("task dropped pool={}", name);
    }
  }

  /**
   * Adds a thread for each one that has been in the same task since the last call, up to a limit.
   * They exit once they are no longer needed.
   */
  public void replaceBlockedThreads() {
    int blocked = Collections.frequency(busy.values(), true);
    busy.replaceAll((_, _) -> true);
    int size = Math.min(threads + blocked, threads * MAX_GROWTH);
    if (size > executor.getCorePoolSize()) {
      executor.setMaximumPoolSize(size);
      executor.setCorePoolSize(size);
    } else if (size < executor.getCorePoolSize()) {
      executor.setCorePoolSize(size);
      executor.setMaximumPoolSize(size);
    }
  }

  private void run(Runnable task) {
    busy.put(Thread.currentThread(), false);
    try {
      task.run();
    } catch (RuntimeException bug) {
      logger.error("task failed pool={}", name, bug);
    } finally {
      busy.remove(Thread.currentThread());
    }
  }

  /** Waits up to two seconds for the submitted tasks. */
  @Override
  public void close() {
    executor.shutdown();
    try {
      if (!executor.awaitTermination(2, TimeUnit.SECONDS)) {
        logger.warn(
            "tasks unfinished at shutdown pool={} tasks={}", name, executor.getQueue().size());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
