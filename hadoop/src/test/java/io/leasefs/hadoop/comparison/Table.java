package io.leasefs.hadoop.comparison;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Prints the results as a Markdown table, row by row. */
final class Table {
  private static final String ROW =
      "| %-8s | %-20s | %21s | %-10s | %21s | %6s | %12s | %13s | %9s |%n";

  private Table() {}

  static void printHeader() {
    System.out.printf(
        ROW,
        "Workload",
        "Operation",
        "LeaseFS (range)",
        "Reference",
        "Reference (range)",
        "Ratio",
        "LeaseFS CPU",
        "Reference CPU",
        "CPU ratio");
    System.out.print(ROW.formatted("", "", "", "", "", "", "", "", "").replace(' ', '-'));
  }

  /** Each side has one list per round, with a sample for each operation of the workload. */
  static void printRows(
      String workload, List<List<Sample>> ours, String reference, List<List<Sample>> theirs) {
    for (int i = 0; i < ours.getFirst().size(); i++) {
      Sample first = ours.getFirst().get(i);
      Spread ourRate = Spread.of(ours, i, Sample::rate);
      Spread theirRate = Spread.of(theirs, i, Sample::rate);
      double ourCpu = Spread.of(ours, i, Sample::cpu).median();
      double theirCpu = Spread.of(theirs, i, Sample::cpu).median();
      System.out.printf(
          ROW,
          workload,
          first.operation() + ", " + first.unit().rate,
          ourRate,
          reference,
          theirRate,
          decimal(ourRate.median() / theirRate.median()),
          decimal(ourCpu) + " " + first.unit().cpu,
          decimal(theirCpu) + " " + first.unit().cpu,
          decimal(ourCpu / theirCpu));
    }
  }

  private static String decimal(double value) {
    return Double.isFinite(value) ? String.format(Locale.ROOT, "%.2f", value) : "-";
  }

  private record Spread(double median, double lowest, double highest) {
    static Spread of(List<List<Sample>> rounds, int operation, ToDoubleFunction<Sample> figure) {
      double[] sorted =
          rounds.stream().map(round -> round.get(operation)).mapToDouble(figure).sorted().toArray();
      int last = sorted.length - 1;
      return new Spread((sorted[last / 2] + sorted[(last + 1) / 2]) / 2, sorted[0], sorted[last]);
    }

    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%.0f (%.0f-%.0f)", median, lowest, highest);
    }
  }
}
