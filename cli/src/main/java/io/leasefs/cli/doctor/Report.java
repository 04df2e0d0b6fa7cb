package io.leasefs.cli.doctor;

import com.google.common.collect.Iterables;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of an examination, with the worst findings first.
 *
 * @param examined the servers that described their hosts
 * @param links the connections that were tested
 * @param secure whether those use TLS
 */
record Report(int servers, int examined, int links, boolean secure, List<Finding> findings) {
  private static final int MAX_LINES_PER_CHECK = 10;

  Report {
    findings =
        findings.stream()
            .sorted(
                Comparator.comparing(Finding::level)
                    .thenComparing(Finding::check)
                    .thenComparing(Finding::server))
            .toList();
  }

  boolean passes(boolean strict) {
    return strict ? findings.isEmpty() : count(Level.ERROR) == 0;
  }

  Map<String, Object> json(boolean strict) {
    return Json.object(
        "ok",
        passes(strict),
        "servers",
        servers,
        "serversExamined",
        examined,
        "linksTested",
        links,
        "errors",
        count(Level.ERROR),
        "warnings",
        count(Level.WARNING),
        "notChecked",
        notChecked(),
        "findings",
        findings.stream().map(Report::json).toList());
  }

  private static Map<String, Object> json(Finding finding) {
    return Json.object(
        "level",
        words(finding.level()),
        "check",
        words(finding.check()),
        "server",
        finding.server(),
        "message",
        finding.message(),
        "hint",
        finding.hint());
  }

  String text() {
    List<String> lines = new ArrayList<>();
    for (Check check : Check.values()) {
      List<Finding> own = findings.stream().filter(finding -> finding.check() == check).toList();
      lines.add(
          "%-13s %s"
              .formatted(
                  words(check),
                  own.isEmpty() ? withoutFindings(check) : words(own.getFirst().level())));
      lines.addAll(details(own));
    }
    lines.add(
        "examined %d of %s and %s: %s, %s, %d not checked"
            .formatted(
                examined,
                Quantities.count(servers, "server", "servers"),
                Quantities.count(links, "connection", "connections"),
                Quantities.count(count(Level.ERROR), "error", "errors"),
                Quantities.count(count(Level.WARNING), "warning", "warnings"),
                notChecked()));
    return lines.stream().map(Printable::of).collect(Collectors.joining("\n"));
  }

  private String withoutFindings(Check check) {
    if (examined == 0) {
      return words(Level.NOT_CHECKED);
    }
    if (check == Check.CERTIFICATES && !secure) {
      return "none (TLS is off)";
    }
    return examined == servers ? "ok" : "ok on " + examined + " of " + servers + " servers";
  }

  /** Servers with the same finding share a line, and consecutive lines share their hint. */
  private static List<String> details(List<Finding> findings) {
    Map<List<Object>, List<Finding>> groups = new LinkedHashMap<>();
    for (Finding finding : findings) {
      groups
          .computeIfAbsent(
              List.of(finding.level(), finding.message(), finding.hint()), _ -> new ArrayList<>())
          .add(finding);
    }
    List<String> lines = new ArrayList<>();
    for (List<Finding> group : Iterables.limit(groups.values(), MAX_LINES_PER_CHECK)) {
      Finding first = group.getFirst();
      String hint = "    hint: " + first.hint();
      if (!lines.isEmpty() && lines.getLast().equals(hint)) {
        lines.removeLast();
      }
      lines.add(
          "  %s: %s: %s"
              .formatted(
                  words(first.level()),
                  Finding.some(group.stream().map(Finding::server).toList()),
                  first.message()));
      lines.add(hint);
    }
    if (groups.size() > MAX_LINES_PER_CHECK) {
      lines.add("  and " + (groups.size() - MAX_LINES_PER_CHECK) + " more, which --json lists");
    }
    return lines;
  }

  /** Includes the checks that had no server to examine. */
  private long notChecked() {
    long withoutFindings =
        Check.values().length - findings.stream().map(Finding::check).distinct().count();
    return count(Level.NOT_CHECKED) + (examined == 0 ? withoutFindings : 0);
  }

  private long count(Level level) {
    return findings.stream().filter(finding -> finding.level() == level).count();
  }

  private static String words(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
