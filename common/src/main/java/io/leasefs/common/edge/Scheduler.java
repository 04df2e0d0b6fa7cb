package io.leasefs.common.edge;

/**
 * Runs tasks after a delay. A timer only triggers work: validity is always checked against the
 * clock at the time of use.
 */
public interface Scheduler {
  /**
   * Runs the task once, no earlier than {@code delayNanos} from now, on a thread of the scheduler;
   * the task must not block.
   */
  Cancellable after(long delayNanos, Runnable task);

  /** A pending task. */
  interface Cancellable {
    /** Prevents the task from starting. A task that is already running continues. */
    void cancel();
  }
}
