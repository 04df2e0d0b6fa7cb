package io.leasefs.tools.cli;

import io.leasefs.cli.output.Json;
import io.leasefs.tools.torture.Resource;
import io.leasefs.tools.torture.Trend;
import io.leasefs.tools.torture.TrendReport;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the samples of {@code leasefs torture --defaults}. */
final class TrendOutput {
  private TrendOutput() {}

  static Map<String, Object> json(TrendReport report) {
    Map<String, Object> processes = new LinkedHashMap<>();
    report.processes().forEach((name, trends) -> processes.put(name, json(trends)));
    return Json.object("judged", report.judged(), "processes", processes);
  }

  private static Map<String, Object> json(Map<Resource, Trend> trends) {
    Map<String, Object> resources = new LinkedHashMap<>();
    trends.forEach((resource, trend) -> resources.put(resource.key(), trend));
    return resources;
  }

  static String text(TrendReport report) {
    StringBuilder text =
        new StringBuilder(row("process", "resource", "samples", "median of each quarter", "peak"));
    for (var process : report.processes().entrySet()) {
      String name = process.getKey();
      if (process.getValue().isEmpty()) {
        text.append(row(name, "-", 0, "-", "-"));
      }
      process.getValue().forEach((resource, trend) -> text.append(row(name, resource, trend)));
    }
    return text.append(conclusion(report)).append(System.lineSeparator()).toString();
  }

  private static String conclusion(TrendReport report) {
    if (!report.judged()) {
      return "the run was too short to judge whether resources level off; that takes 1h";
    }
    return report.failures().isEmpty()
        ? "resources levelled off in every process, and the logs stayed within their limits"
        : "not all resources were seen to level off";
  }

  private static String row(String name, Resource resource, Trend trend) {
    String medians =
        trend.medians().stream()
            .map(median -> String.format(Locale.ROOT, "%7.1f", median))
            .collect(Collectors.joining());
    return row(name, resource.label(), trend.samples(), medians, trend.peak());
  }

  private static String row(
      String name, String resource, Object samples, String medians, Object peak) {
    return String.format("%-8s %-27s %7s %28s %7s%n", name, resource, samples, medians, peak);
  }
}
