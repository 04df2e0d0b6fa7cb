package io.leasefs.master.term;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Background work that runs in slices, of which at most one is queued. A request to run is ignored
 * while a slice is queued or running. A slice that leaves work asks for the next one with {@link
 * #continueLater} or {@link #continueAfter}. Control loop only.
 */
public final class SlicedJob {
  private final TermTasks tasks;
  private final Consumer<SlicedJob> slice;
  private boolean queued;
  private boolean running;

  public SlicedJob(TermTasks tasks, Consumer<SlicedJob> slice) {
    this.tasks = tasks;
    this.slice = slice;
  }

  /** A job that continues until a slice returns true, which means that no work is left. */
  public static SlicedJob untilDone(TermTasks tasks, BooleanSupplier slice) {
    return new SlicedJob(
        tasks,
        job -> {
          boolean done = false;
          try {
            done = slice.getAsBoolean();
          } finally {
            // An item that fails must not leave the others waiting.
            if (!done) {
              job.continueLater();
            }
          }
        });
  }

  /** Runs the first slice at once, so that the usual small backlog costs no extra task. */
  public void run() {
    if (!queued && !running) {
      runSlice();
    }
  }

  public void runLater() {
    if (!queued && !running) {
      continueLater();
    }
  }

  public void runAfter(long delayNanos) {
    if (!queued && !running) {
      continueAfter(delayNanos);
    }
  }

  public void continueLater() {
    queued = true;
    tasks.background(this::runSlice);
  }

  public void continueAfter(long delayNanos) {
    queued = true;
    tasks.after(delayNanos, this::runSlice);
  }

  private void runSlice() {
    queued = false;
    running = true;
    try {
      slice.accept(this);
    } finally {
      running = false;
    }
  }
}
