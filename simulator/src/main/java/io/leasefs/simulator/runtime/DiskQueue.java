package io.leasefs.simulator.runtime;

import java.util.ArrayDeque;

/**
 * Runs a process's disk tasks at its disk's rate. No time passes inside a task, so its I/O delays
 * the tasks behind it.
 */
public final class DiskQueue {
  private static final long REQUEST_NANOS = 10_000_000;

  private final SimulatedProcess process;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

  /** The true time at which the I/O of all earlier tasks is done. */
  private long busyUntil;

  private long totalBusyNanos;
  private boolean inTask;

  DiskQueue(SimulatedProcess process) {
    this.process = process;
  }

  /** Accounts for a read or write. */
  public void transferred(int bytes) {
    Rates rates = process.host().rates();
    if (rates != null && inTask) {
      occupy(bytes * 1_000_000_000L / rates.diskBytesPerSecond());
    }
  }

  /** Accounts for an fsync. */
  public void forced() {
    Rates rates = process.host().rates();
    if (rates != null && inTask) {
      occupy(rates.forceNanos());
    }
  }

  private void occupy(long nanos) {
    busyUntil += nanos;
    totalBusyNanos += nanos;
  }

  /** Returns the device's counter, which also grows during a long task. */
  public long completedRequests() {
    return (totalBusyNanos - Math.max(0, busyUntil - process.host().loop().now())) / REQUEST_NANOS;
  }

  /** Runs the task now if the disk is idle, and otherwise in its turn. */
  void run(Runnable task) {
    if (process.host().rates() == null) {
      task.run();
      return;
    }
    waiting.addLast(task);
    if (waiting.size() > 1) {
      return;
    }
    if (busyUntil <= process.host().loop().now()) {
      runFirst();
    } else {
      scheduleFirst();
    }
  }

  private void scheduleFirst() {
    EventLoop loop = process.host().loop();
    var _ = loop.post(process, busyUntil - loop.now(), SimulatedProcess.DISK, this::runFirst);
  }

  private void runFirst() {
    busyUntil = process.host().loop().now();
    inTask = true;
    waiting.getFirst().run();
    inTask = false;
    waiting.removeFirst();
    if (!waiting.isEmpty()) {
      scheduleFirst();
    }
  }
}
