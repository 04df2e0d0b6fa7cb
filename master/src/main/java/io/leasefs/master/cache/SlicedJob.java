package io.leasefs.master.cache;

import io.leasefs.master.term.TermTasks;
import java.util.function.BooleanSupplier;

/**
 * Works off a backlog. The first slice runs at once, so that the usual small backlog costs no extra
 * task, and the others run in the background. Control loop only.
 */
final class SlicedJob {
  private final TermTasks tasks;
  private final BooleanSupplier slice;

  /** Whether a slice is running or queued. */
  private boolean active;

  /**
   * @param slice does one slice of the work, and returns whether none is left
   */
  SlicedJob(TermTasks tasks, BooleanSupplier slice) {
    this.tasks = tasks;
    this.slice = slice;
  }

  void run() {
    if (!active) {
      active = true;
      runSlice();
    }
  }

  /** Like {@link #run}, but the first slice runs in the background too. */
  void runLater() {
    if (!active) {
      active = true;
      tasks.background(this::runSlice);
    }
  }

  private void runSlice() {
    boolean finished = false;
    try {
      finished = slice.getAsBoolean();
    } finally {
      // An item that fails must not leave the others waiting.
      active = false;
      if (!finished) {
        runLater();
      }
    }
  }
}
