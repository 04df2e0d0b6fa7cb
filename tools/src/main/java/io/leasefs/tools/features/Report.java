package io.leasefs.tools.features;

import static java.util.Comparator.comparingDouble;

import io.leasefs.cli.output.Json;
import io.leasefs.tools.bench.Results;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Prints each row beside its references, and at the end the rows that need attention. */
final class Report {
  static final String HEADING =
      "job                 via    scale  seconds      CPU   calls     disk  times the best";

  /** Allows for the variation between two measurements. */
  private static final double MAX_GROWTH = 1.5 * Plan.LARGE;

  private static final int GAPS = 10;

  record Row(String job, Interface via, int scale, double seconds, double cpuSeconds, long calls) {}

  private record Compared(Row row, Row best, @Nullable Double diskSeconds) {
    double ratio() {
      return row.seconds() / best.seconds();
    }
  }

  private final Results results;
  private final List<Compared> all = new ArrayList<>();

  Report(Results results) {
    this.results = results;
  }

  /** Takes the rows of one job on one input. */
  void add(List<Row> rows) {
    var disk = rows.stream().filter(row -> row.via() == Interface.DISK).map(Row::seconds).findAny();
    List<Row> ours = rows.stream().filter(row -> row.via() != Interface.DISK).toList();
    for (Row row : ours) {
      Row best = Collections.min(ours, comparingDouble(Row::seconds));
      all.add(new Compared(row, best, disk.orElse(null)));
      print("row", all.getLast(), "");
    }
  }

  /** Prints the worst gaps on the input of this scale, and the rows that grow too fast. */
  void finish(int scale) {
    all.stream()
        .filter(each -> each.row().scale() == scale && each.ratio() > 1)
        .sorted(comparingDouble(Compared::ratio).reversed())
        .limit(GAPS)
        .forEach(each -> print("gap", each, "  among the worst gaps"));
    for (Compared large : all) {
      Row row = large.row();
      all.stream()
          .map(Compared::row)
          .filter(small -> small.job().equals(row.job()) && small.via() == row.via())
          .filter(small -> small.scale() < row.scale())
          .filter(small ->
              row.seconds() > MAX_GROWTH * small.seconds()
                  || row.calls() > MAX_GROWTH * Math.max(1, small.calls()))
          .forEach(_ -> print("growth", large, "  grows faster than its input"));
    }
  }

  private void print(String kind, Compared compared, String remark) {
    Row row = compared.row();
    Double disk = compared.diskSeconds();
    results.accept(
        Json.object(
            "kind", kind,
            "job", row.job(),
            "interface", row.via().toString(),
            "scale", row.scale(),
            "seconds", row.seconds(),
            "cpuSeconds", row.cpuSeconds(),
            "masterCalls", row.calls(),
            "diskSeconds", disk,
            "best", compared.best().via().toString(),
            "timesBest", compared.ratio()),
        String.format(
            Locale.ROOT,
            "%-19s %-6s %5d %8.3f %8.2f %7d %8s %7.1f %s%s",
            row.job(),
            row.via(),
            row.scale(),
            row.seconds(),
            row.cpuSeconds(),
            row.calls(),
            disk == null ? "-" : String.format(Locale.ROOT, "%.3f", disk),
            compared.ratio(),
            compared.best().via(),
            remark));
  }
}
