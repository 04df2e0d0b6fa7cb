package io.leasefs.simulator.runtime;

import org.jspecify.annotations.Nullable;

/**
 * Specifies which task of a process to pause, at which point and for how long. Applies to one task
 * only.
 */
public final class PauseTarget {
  private final PausePoint point;
  private final @Nullable String task;
  private final long pauseNanos;
  private int left;

  /**
   * @param task the kind of task, or null for any
   * @param skipped how many matching points to skip first
   * @param pauseNanos the length of the pause in true time
   */
  public PauseTarget(PausePoint point, @Nullable String task, int skipped, long pauseNanos) {
    this.point = point;
    this.task = task;
    this.left = skipped;
    this.pauseNanos = pauseNanos;
  }

  /** Returns whether tasks of this kind match. */
  boolean isAt(String what) {
    return task == null || task.equals(what);
  }

  /** Counts a point that a matching task passes, and returns whether to pause there. */
  boolean hits(PausePoint passed) {
    return passed == point && left-- <= 0;
  }

  long pauseNanos() {
    return pauseNanos;
  }

  @Override
  public String toString() {
    return point + (task == null ? "" : " of " + task);
  }
}
