package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;

import io.leasefs.simulator.workload.Driver;
import java.util.Random;

/** Runs the later steps of faults, unless the storm has ended by then. */
final class Timers {
  private final Driver driver;
  private boolean cancelled;

  Timers(Driver driver) {
    this.driver = driver;
  }

  /** Ends a fault before the master can notice it, after repair has begun, or with the storm. */
  void undoLater(Runnable undo) {
    Random random = driver.random;
    if (random.nextInt(12) > 0) {
      after(random.nextInt(1, random.nextInt(3) == 0 ? 300 : 5_000) * MILLI, undo);
    }
  }

  void after(long nanos, Runnable task) {
    driver.loop.post(
        nanos,
        "storm",
        () -> {
          if (!cancelled) {
            task.run();
          }
        });
  }

  void cancelAll() {
    cancelled = true;
  }
}
