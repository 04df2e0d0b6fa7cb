package io.leasefs.server.threads;

import com.google.common.math.LongMath;
import io.leasefs.common.edge.Scheduler;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A timer thread. Its tasks must not block. Cancelled tasks are removed from the queue at once. */
public final class TimerThread implements Scheduler, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(TimerThread.class);

  private final ScheduledThreadPoolExecutor executor;
  private final long slackNanos;

  public TimerThread(String name) {
    this(name, 0);
  }

  /**
   * @param slackNanos how long a task may be postponed, so that it shares a wake-up with others.
   *     This applies only to delays that are at least twice as long.
   */
  public TimerThread(String name, long slackNanos) {
    this.slackNanos = slackNanos;
    executor =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name(name).factory());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Cancellable after(long delayNanos, Runnable task) {
    try {
      long delay = withSlack(System.nanoTime(), Math.max(0, delayNanos));
      Future<?> future = executor.schedule(() -> run(task), delay, TimeUnit.NANOSECONDS);
      return () -> future.cancel(/* mayInterruptIfRunning= */ false);
    } catch (RejectedExecutionException closed) {
      // The process is stopping, so the task never runs.
      return () -> {};
    }
  }

  /** Lengthens a delay so that it ends at a multiple of the slack. */
  long withSlack(long now, long delayNanos) {
    return slackNanos == 0 || delayNanos < 2 * slackNanos
        ? delayNanos
        : LongMath.saturatedAdd(delayNanos, Math.floorMod(-(now + delayNanos), slackNanos));
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException bug) {
      logger.error("timer task failed", bug);
    } catch (Error fatal) {
      // Otherwise the executor would store the error in a future that is never read.
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, fatal);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
