package io.leasefs.cli.content;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayDeque;
import java.util.StringJoiner;

/** Tracks which records or bytes of an input were appended, in input order. Not thread-safe. */
final class Fates {
  enum Fate {
    IN("in the file"),
    UNKNOWN("unknown"),
    NOT_IN("not in the file");

    private final String text;

    Fate(String text) {
      this.text = text;
    }
  }

  private record Run(Fate fate, long first, long last) {}

  private final String units;
  private final ArrayDeque<Run> runs = new ArrayDeque<>();
  private long count;

  Fates(String units) {
    this.units = units;
  }

  /** Records the outcome of the next {@code more} units. */
  void add(Fate fate, long more) {
    if (more > 0) {
      boolean continues = !runs.isEmpty() && runs.getLast().fate() == fate;
      long first = continues ? runs.removeLast().first() : count;
      count += more;
      runs.add(new Run(fate, first, count - 1));
    }
  }

  long count() {
    return count;
  }

  /**
   * Adds the outcomes to a failure. If anything may have been appended, neither the hint nor the
   * exit code suggests that a retry is safe: the command exits as a partial failure.
   */
  LeaseFsException addTo(LeaseFsException failure) {
    if (runs.stream().allMatch(run -> run.fate() == Fate.NOT_IN)) {
      return failure.saying(failure.getMessage() + "; nothing was appended");
    }
    StringJoiner details = new StringJoiner(", ", "; " + units + " of the input: ", "");
    for (Run run : runs) {
      String last = run.last() == run.first() ? "" : ".." + run.last();
      details.add(run.first() + last + " " + run.fate().text);
    }
    details.add("any from " + count + " on " + Fate.NOT_IN.text);
    boolean unknown = runs.stream().anyMatch(run -> run.fate() == Fate.UNKNOWN);
    boolean invitesRetry = failure.code().exitCode() == ErrorCode.TIMED_OUT.exitCode();
    return new LeaseFsException(
        invitesRetry ? ErrorCode.INTERNAL : failure.code(),
        String.valueOf(failure.getMessage()) + details,
        (unknown ? "check the file for the unknown part once the cluster is healthy; " : "")
            + "resend only what is missing, to avoid duplicates",
        failure);
  }
}
