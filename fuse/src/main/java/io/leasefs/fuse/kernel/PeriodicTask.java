package io.leasefs.fuse.kernel;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/** Repeats a task even after it has failed. An executor alone would silently drop it. */
public final class PeriodicTask {
  private PeriodicTask() {}

  /** Runs the task now, and then after each pause. Consecutive failures are logged once. */
  public static void start(ScheduledExecutorService timer, long pauseMillis, Runnable task) {
    AtomicBoolean failing = new AtomicBoolean();
    Runnable guarded =
        () -> {
          try {
            task.run();
            failing.set(false);
          } catch (RuntimeException | Error bug) {
            if (!failing.getAndSet(true)) {
              LoggerFactory.getLogger(PeriodicTask.class).error("a periodic task failed", bug);
            }
          }
        };
    var _ = timer.scheduleWithFixedDelay(guarded, 0, pauseMillis, TimeUnit.MILLISECONDS);
  }
}
