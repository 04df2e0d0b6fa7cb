package io.leasefs.cli.admin;

import io.leasefs.common.api.Problem;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The problems at the end of {@code status}. Only a few of each kind are printed, so that a lost
 * rack does not push the summary and the other problems off the screen.
 */
final class ProblemLines {
  static final int MAX_PER_KIND = 5;

  private ProblemLines() {}

  static List<String> of(List<Problem> problems) {
    List<String> lines = new ArrayList<>();
    Map<Problem.Kind, Integer> seen = new EnumMap<>(Problem.Kind.class);
    for (Problem problem : problems) {
      int number = seen.merge(problem.kind(), 1, Integer::sum);
      if (number <= MAX_PER_KIND) {
        lines.add(line(problem));
      } else if (number == MAX_PER_KIND + 1) {
        lines.add("         and more of this kind: '" + commandThatLists(problem.kind()) + "'");
      }
    }
    return lines;
  }

  private static String line(Problem problem) {
    return (problem.kind().isWarning() ? "warning  " : "problem  ")
        + Printable.of(problem.cause())
        + (problem.command().isEmpty() ? "" : ": '" + Printable.of(problem.command()) + "'");
  }

  private static String commandThatLists(Problem.Kind kind) {
    return kind == Problem.Kind.SERVER_DOWN || kind == Problem.Kind.SERVER_UNREACHABLE
        ? "leasefs node ls --problems"
        : "leasefs status --json";
  }
}
