package io.leasefs.tools.bench.scale;

/**
 * Measures the tasks of a master, one at a time, and so decides how much simulated time they take.
 */
interface TaskMeter {
  void begin();

  /** How long the running task has taken so far. Never decreases during a task. */
  long elapsedNanos();

  /** Ends the task, and returns how long it took. */
  long end();
}
