package io.leasefs.tools.hdfs;

import io.leasefs.tools.bench.BenchResult;
import io.leasefs.tools.bench.Turns;
import java.util.List;
import java.util.Locale;

/** Prints the results as a Markdown table, row by row. */
final class Table {
  private Table() {}

  static void printHeader() {
    System.out.println(
        "| Workload | LeaseFS (range) | HDFS (range) | Ratio | CPU, LeaseFS | CPU, HDFS |");
    System.out.println("|---|---|---|---|---|---|");
  }

  /** HDFS ran the reference, which is the same workload if HDFS supports it. */
  static void printRow(String workload, String reference, Turns turns) {
    BenchResult ours = turns.firstMedian();
    BenchResult theirs = turns.secondMedian();
    System.out.printf(
        Locale.ROOT,
        "| %s %s, %s | %s | %s | %.2f | %s | %s |%n",
        workload,
        ours.what(),
        ours.isStreaming() ? "MiB/s" : "per second",
        rates(ours, turns.first()),
        rates(theirs, turns.second()) + (reference.equals(workload) ? "" : ", " + reference),
        ours.perSecond() / theirs.perSecond(),
        cpu(ours),
        cpu(theirs));
  }

  private static String rates(BenchResult median, List<BenchResult> rounds) {
    return String.format(
        Locale.ROOT,
        "%,.0f (%,.0f to %,.0f)",
        rate(median),
        rate(rounds.getFirst()),
        rate(rounds.getLast()));
  }

  private static double rate(BenchResult result) {
    return result.isStreaming() ? result.mebibytesPerSecond() : result.perSecond();
  }

  private static String cpu(BenchResult result) {
    return result.isStreaming()
        ? String.format(Locale.ROOT, "%.2f s/GiB", result.cpuSecondsPerGibibyte())
        : String.format(Locale.ROOT, "%.2f ms", result.cpuMillisPerOperation());
  }
}
