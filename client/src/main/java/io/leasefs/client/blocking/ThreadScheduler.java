package io.leasefs.client.blocking;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.leasefs.common.edge.Scheduler;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The client's timer: one daemon thread, started on first use. */
public final class ThreadScheduler implements Scheduler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ThreadScheduler.class);

  /** After close, every task runs this soon, so that its request finds the client closed. */
  private static final long CLOSED_DELAY_MILLIS = 10;

  private final ScheduledThreadPoolExecutor executor;

  private final long origin = System.nanoTime();

  // Guarded by this.
  private final TreeMap<Due, Runnable> pending = new TreeMap<>();
  private long sequence;
  private long wakeAt = Long.MAX_VALUE;
  private @Nullable Future<?> wakeUp;

  private record Due(long nanos, long sequence) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      return nanos != other.nanos
          ? Long.compare(nanos, other.nanos)
          : Long.compare(sequence, other.sequence);
    }
  }

  public ThreadScheduler() {
    executor =
        new ScheduledThreadPoolExecutor(
            1,
            new ThreadFactoryBuilder()
                .setNameFormat("leasefs-client-timer")
                .setDaemon(true)
                .build());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Cancellable after(long delayNanos, Runnable task) {
    synchronized (this) {
      if (!executor.isShutdown()) {
        Due due =
            new Due(now() + Math.max(0, Math.min(delayNanos, Long.MAX_VALUE / 2)), sequence++);
        pending.put(due, task);
        wakeBy(due.nanos());
        return () -> cancel(due);
      }
    }
    // Not inline: a timer that sets itself again until its request ends would recurse.
    CompletableFuture<Void> late =
        CompletableFuture.runAsync(
            () -> run(task),
            CompletableFuture.delayedExecutor(CLOSED_DELAY_MILLIS, TimeUnit.MILLISECONDS));
    return () -> late.cancel(false);
  }

  /** Leaves the wake-up in place, so that the next request's timeout need not wake the thread. */
  private synchronized void cancel(Due due) {
    pending.remove(due);
  }

  private long now() {
    return System.nanoTime() - origin;
  }

  private void wakeBy(long nanos) {
    if (nanos < wakeAt) {
      if (wakeUp != null) {
        wakeUp.cancel(false);
      }
      wakeAt = nanos;
      wakeUp = executor.schedule(this::runDue, nanos - now(), TimeUnit.NANOSECONDS);
    }
  }

  private void runDue() {
    for (Runnable task = takeDue(); task != null; task = takeDue()) {
      run(task);
    }
  }

  private synchronized @Nullable Runnable takeDue() {
    Due first = pending.isEmpty() ? null : pending.firstKey();
    if (first != null && (first.nanos() <= now() || executor.isShutdown())) {
      return pending.remove(first);
    }
    wakeAt = Long.MAX_VALUE;
    if (first != null) {
      wakeBy(first.nanos());
    }
    return null;
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error bug) {
      log.error("event=timerFailed", bug);
    }
  }

  /**
   * Runs pending tasks at once, so that requests waiting to retry find the client closed and fail.
   */
  @Override
  public void close() {
    synchronized (this) {
      executor.shutdown();
    }
    runDue();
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
