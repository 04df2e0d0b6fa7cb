package io.leasefs.tools.bench.scale;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/**
 * Measures tasks by the CPU time of their thread, which excludes other load and garbage collection.
 */
final class CpuMeter implements TaskMeter {
  /** Reading the CPU time is a system call, which costs far more than a master's real clock. */
  private static final long READ_INTERVAL_NANOS = 200_000;

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private long startCpuNanos;
  private long lastReadNanos;
  private long elapsedNanos;

  @Override
  public void begin() {
    elapsedNanos = 0;
    lastReadNanos = System.nanoTime();
    startCpuNanos = threads.getCurrentThreadCpuTime();
  }

  @Override
  public long elapsedNanos() {
    long now = System.nanoTime();
    if (now - lastReadNanos >= READ_INTERVAL_NANOS) {
      lastReadNanos = now;
      elapsedNanos = threads.getCurrentThreadCpuTime() - startCpuNanos;
    }
    return elapsedNanos;
  }

  @Override
  public long end() {
    return threads.getCurrentThreadCpuTime() - startCpuNanos;
  }
}
