package io.leasefs.mirror;

import com.google.common.collect.Iterables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The files that a standby's last round does not protect, by their paths relative to the directory.
 *
 * @param skipped the round could not copy them, so the standby has an older version or none
 * @param causes the first reason of each kind for that. Only the process that ran the round knows
 *     them.
 * @param unreadable the standby cannot read its copies
 */
public record Gaps(
    List<String> skipped, Map<ErrorCode, String> causes, UnreadableFiles unreadable) {
  private static final int MAX_NAMED = 5;

  /** Gaps whose causes are unknown. */
  public Gaps(List<String> skipped, UnreadableFiles unreadable) {
    this(skipped, Map.of(), unreadable);
  }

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
              + (causes.isEmpty() ? "" : ": " + String.join("; ", causes.values())));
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
      ErrorCode code =
          causes.size() == 1 && unreadable.all().isEmpty()
              ? Iterables.getOnlyElement(causes.keySet())
              : ErrorCode.CORRUPT;
      throw new LeaseFsException(code, standby + ": " + describe(), hint(code));
    }
  }

  private String hint(ErrorCode code) {
    if (!unreadable.waiting().isEmpty()) {
      return "start that chunkserver; the files are sent again once it has been down for "
          + UnreadableSearch.BRIEF_OUTAGE.toMinutes()
          + " minutes";
    }
    return "'leasefs mirror verify' lists the files; "
        + switch (code) {
          case QUOTA_EXCEEDED -> "raise the standby's quota, or delete them at the source";
          case INVALID_PATH -> "rename them at the source";
          default -> "repair them at the source with 'leasefs mirror repair', or delete them there";
        };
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
