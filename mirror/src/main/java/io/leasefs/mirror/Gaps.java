package io.leasefs.mirror;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;

/**
 * The files that a standby's last round does not protect, by their paths relative to the directory.
 *
 * @param skipped the source could not read them, so the standby has an older version or none
 * @param unreadable the standby cannot read its copies
 */
public record Gaps(List<String> skipped, UnreadableFiles unreadable) {
  private static final int MAX_NAMED = 5;

  public boolean isEmpty() {
    return skipped.isEmpty() && unreadable.all().isEmpty();
  }

  /** Counts the files of each kind, and names the first few. Empty if there are none. */
  public String describe() {
    String atLeast = unreadable.isPartial() ? "at least " : "";
    List<String> parts = new ArrayList<>();
    if (!skipped.isEmpty()) {
      parts.add(
          "the standby lacks the last version of "
              + list(skipped)
              + ", which the source could not read");
    }
    if (!unreadable.lost().isEmpty()) {
      parts.add("the standby has lost " + atLeast + list(unreadable.lost()));
    }
    if (!unreadable.waiting().isEmpty()) {
      parts.add(
          "the standby waits for a chunkserver to read " + atLeast + list(unreadable.waiting()));
    }
    return String.join("; ", parts);
  }

  /** Fails a command that needs a complete standby. */
  void requireNone(Site standby) {
    if (!isEmpty()) {
      String hint =
          unreadable.waiting().isEmpty()
              ? "'leasefs mirror verify' lists the files; repair them at the source with 'leasefs mirror repair', or delete them there"
              : "start that chunkserver; the files are sent again once it has been down for "
                  + UnreadableSearch.BRIEF_OUTAGE.toMinutes()
                  + " minutes";
      throw new LeaseFsException(ErrorCode.CORRUPT, standby + ": " + describe(), hint);
    }
  }

  private static String list(List<String> paths) {
    int named = Math.min(paths.size(), MAX_NAMED);
    return "%d %s (%s%s)"
        .formatted(
            paths.size(),
            paths.size() == 1 ? "file" : "files",
            String.join(", ", paths.subList(0, named)),
            named < paths.size() ? ", ..." : "");
  }
}
