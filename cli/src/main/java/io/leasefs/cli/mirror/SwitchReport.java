package io.leasefs.cli.mirror;

import com.google.common.base.CaseFormat;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What {@code mirror switch --dry-run} has found. */
final class SwitchReport {
  private static final int MAX_LISTED = 1_000;

  enum Kind {
    MIRROR,
    FILES,
    QUOTA,
    SCHEDULE,
    ERASURE_POLICY,
    REPLICATION,
    BUCKET_SETTINGS,
    S3_KEY,
    USER,
    CERTIFICATES
  }

  private record Finding(Kind kind, String subject, String message, boolean refuses) {}

  private final List<Finding> refusals = new ArrayList<>();
  private final List<Finding> differences = new ArrayList<>();
  private final List<String> notChecked = new ArrayList<>();
  private long count;

  /** Adds something that would be different after the switch. */
  void differs(Kind kind, String subject, String message) {
    add(differences, new Finding(kind, subject, message, /* refuses= */ false));
  }

  /** Adds a reason for which the switch would fail. */
  void refuses(Kind kind, String subject, String message) {
    add(refusals, new Finding(kind, subject, message, /* refuses= */ true));
  }

  void notChecked(String what) {
    notChecked.add(what);
  }

  private void add(List<Finding> findings, Finding finding) {
    count++;
    if (findings.size() < MAX_LISTED) {
      findings.add(finding);
    }
  }

  boolean isRefused() {
    return !refusals.isEmpty();
  }

  Map<String, Object> json() {
    return Json.object(
        "refused",
        isRefused(),
        "findingCount",
        count,
        "findings",
        listed().stream().map(SwitchReport::json).toList(),
        "notChecked",
        notChecked);
  }

  private static Map<String, Object> json(Finding finding) {
    return Json.object(
        "kind", CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_CAMEL, finding.kind().name()),
        "subject", finding.subject(),
        "message", finding.message(),
        "refuses", finding.refuses());
  }

  /** One line for each finding. */
  List<String> lines() {
    return listed().stream()
        .map(one -> (one.refuses() ? "refused: " : "") + one.subject() + ": " + one.message())
        .toList();
  }

  String text() {
    List<String> lines = new ArrayList<>(lines());
    notChecked.forEach(what -> lines.add("not checked: " + what));
    lines.add(
        "the switch would be %s; %s%s"
            .formatted(
                isRefused() ? "refused" : "accepted",
                Quantities.count(count, "finding", "findings"),
                count > listed().size() ? ", of which " + listed().size() + " are listed" : ""));
    return String.join("\n", lines.stream().map(Printable::of).toList());
  }

  private List<Finding> listed() {
    List<Finding> all = new ArrayList<>(refusals);
    all.addAll(differences);
    return all;
  }
}
