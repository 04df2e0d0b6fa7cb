package io.leasefs.tools.bench;

import com.google.common.primitives.ImmutableLongArray;
import com.sun.management.ThreadMXBean;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Measures an operation that several threads repeat. */
public final class Meter {
  /** Does not measure the servers' heap. */
  public static final Meter LOCAL = new Meter(() -> -1);

  private static final double TICKS_PER_SECOND = 100;

  /** The bytes that all chunkservers have allocated since they started, or -1. */
  private final LongSupplier serverHeapBytes;

  /** One thread's share: it opens what it needs and calls {@link Loop#repeat} once. */
  interface Work {
    void run(int thread, Loop loop) throws IOException;
  }

  interface Loop {
    void repeat(Step step) throws IOException;
  }

  interface Step {
    void run(int number) throws IOException;
  }

  private Meter(LongSupplier serverHeapBytes) {
    this.serverHeapBytes = serverHeapBytes;
  }

  /** Returns a meter that also measures the heap that the chunkservers allocate. */
  public static Meter of(MiniCluster cluster) {
    MetricsClient metrics = new MetricsClient();
    return new Meter(() -> {
      try {
        return metrics.sum(cluster, "leasefs_heap_allocated_bytes_total");
      } catch (IOException e) {
        return -1;
      }
    });
  }

  /**
   * Runs {@code each} steps on every thread.
   *
   * @param bytes the payload of one step
   * @param copies the number of chunkservers that handle each payload byte
   */
  BenchResult measure(String what, int threads, int each, long bytes, int copies, Work work)
      throws IOException, InterruptedException {
    long[][] latencies = new long[threads][each];

    ThreadMXBean jvm = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long serversBefore = serverHeapBytes.getAsLong();
    Duration compilersBefore = CompilerTime.LOCAL.ofMachine();
    long heapBefore = jvm.getTotalThreadAllocatedBytes();
    double cpuBefore = busySeconds();
    long start = System.nanoTime();
    var _ =
        Parallel.run(
            threads,
            threads,
            thread -> {
              work.run(thread, step -> repeat(step, latencies[thread]));
              return true;
            });
    long nanos = System.nanoTime() - start;
    double busy = busySeconds() - cpuBefore;
    long heap = jvm.getTotalThreadAllocatedBytes() - heapBefore;
    double compiling = CompilerTime.LOCAL.ofMachine().minus(compilersBefore).toMillis() / 1e3;
    return new BenchResult(
        what,
        (long) each * threads,
        bytes * each * threads,
        nanos,
        cpuBefore < 0 ? -1 : Math.max(0, busy - compiling),
        heap,
        serversBefore < 0 ? -1 : serverHeapBytes.getAsLong() - serversBefore,
        copies,
        ImmutableLongArray.copyOf(Arrays.stream(latencies).flatMapToLong(Arrays::stream).sorted()));
  }

  private static void repeat(Step step, long[] latencies) throws IOException {
    for (int i = 0; i < latencies.length; i++) {
      long start = System.nanoTime();
      step.run(i);
      latencies[i] = System.nanoTime() - start;
    }
  }

  /** Returns the machine's user, nice, system, irq, softirq and steal time since boot, or -1. */
  public static double busySeconds() {
    try {
      String[] columns = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
      return IntStream.of(1, 2, 3, 6, 7, 8).mapToLong(i -> Long.parseLong(columns[i])).sum()
          / TICKS_PER_SECOND;
    } catch (IOException e) {
      return -1;
    }
  }
}
