package io.leasefs.cli.content;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayDeque;
import java.util.StringJoiner;

/** What has become of the records, or bytes, of an input, from its beginning on. One thread. */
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

  /** The next so many have this fate. */
  void add(Fate fate, long more) {
    if (more > 0) {
      boolean goesOn = !runs.isEmpty() && runs.getLast().fate() == fate;
      long first = goesOn ? runs.removeLast().first() : count;
      count += more;
      runs.add(new Run(fate, first, count - 1));
    }
  }

  long count() {
    return count;
  }

  /**
   * The failure with all fates. Where something may be in the file, neither hint nor exit code says
   * that it is safe to try again: it ends as any command of which a part has failed.
   */
  LeaseFsException toldWith(LeaseFsException failure) {
    if (runs.stream().allMatch(run -> run.fate() == Fate.NOT_IN)) {
      return failure.saying(failure.getMessage() + "; nothing was appended");
    }
    StringJoiner told = new StringJoiner(", ", "; " + units + " of the input: ", "");
    for (Run run : runs) {
      String last = run.last() == run.first() ? "" : ".." + run.last();
      told.add(run.first() + last + " " + run.fate().text);
    }
    told.add("any from " + count + " on " + Fate.NOT_IN.text);
    boolean unknown = runs.stream().anyMatch(run -> run.fate() == Fate.UNKNOWN);
    boolean invitesRetry = failure.code().exitCode() == ErrorCode.TIMED_OUT.exitCode();
    return new LeaseFsException(
        invitesRetry ? ErrorCode.INTERNAL : failure.code(),
        String.valueOf(failure.getMessage()) + told,
        (unknown ? "check the file for the unknown part once the cluster is healthy; " : "")
            + "resend only what is missing, to avoid duplicates",
        failure);
  }
}
