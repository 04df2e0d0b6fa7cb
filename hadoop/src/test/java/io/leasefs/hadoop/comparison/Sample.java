package io.leasefs.hadoop.comparison;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * One timed run of one operation.
 *
 * @param rate units per second
 * @param cpu CPU time of the whole machine, in the unit's measure; NaN without /proc/stat
 */
record Sample(String operation, Unit unit, double rate, double cpu) {
  private static final Path CPU_TIMES = Path.of("/proc/stat");
  private static final double TICKS_PER_SECOND = 100;

  enum Unit {
    MEBIBYTES("MiB/s", "s/GiB", 1024),
    OPERATIONS("ops/s", "ms/op", 1000);

    final String rate;
    final String cpu;
    private final int cpuScale;

    Unit(String rate, String cpu, int cpuScale) {
      this.rate = rate;
      this.cpu = cpu;
      this.cpuScale = cpuScale;
    }
  }

  interface Work {
    /** Does one thread's share, and returns the number of units done. */
    int run(int thread) throws Exception;
  }

  static Sample measure(String operation, Unit unit, int threads, Work work) throws Exception {
    // Otherwise this run would pay for writing back the previous run's data.
    if (new ProcessBuilder("sync").inheritIO().start().waitFor() != 0) {
      throw new IOException("sync failed");
    }
    List<Callable<Integer>> shares = new ArrayList<>();
    IntStream.range(0, threads).forEach(thread -> shares.add(() -> work.run(thread)));
    try (ExecutorService executor = Executors.newFixedThreadPool(threads)) {
      double cpuAtStart = cpuSeconds();
      long start = System.nanoTime();
      long units = 0;
      for (Future<Integer> share : executor.invokeAll(shares)) {
        units += share.get();
      }
      double seconds = (System.nanoTime() - start) / 1e9;
      double cpu = cpuSeconds() - cpuAtStart;
      return new Sample(operation, unit, units / seconds, cpu * unit.cpuScale / units);
    }
  }

  /** The sum of user, nice, system, irq, softirq and steal time. */
  private static double cpuSeconds() throws IOException {
    if (!Files.exists(CPU_TIMES)) {
      return Double.NaN;
    }
    String[] columns = Files.readAllLines(CPU_TIMES).getFirst().split(" +", -1);
    return IntStream.of(1, 2, 3, 6, 7, 8).mapToLong(i -> Long.parseLong(columns[i])).sum()
        / TICKS_PER_SECOND;
  }
}
