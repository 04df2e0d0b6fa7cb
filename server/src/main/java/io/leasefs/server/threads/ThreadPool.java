package io.leasefs.server.threads;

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

  private final String name;
  private final ThreadPoolExecutor executor;

  public ThreadPool(String name, int threads) {
    this.name = name;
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

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException bug) {
      logger.error("task failed pool={}", name, bug);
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
