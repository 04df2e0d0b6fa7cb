package io.leasefs.cli.transfer;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;

/** Tells the user what copies lack: for each kind the first entry, or every entry. Thread-safe. */
final class Omissions {
  enum Kind {
    OWNER,
    SET_ID,
    ACL,
    XATTRS,
    PERMISSIONS,
    NOT_SET
  }

  private final Consumer<String> warnings;
  private final boolean listsAll;
  private final Set<Kind> warned = EnumSet.noneOf(Kind.class);
  private final Set<Kind> failed = EnumSet.noneOf(Kind.class);

  Omissions(Consumer<String> warnings, boolean listsAll) {
    this.warnings = warnings;
    this.listsAll = listsAll;
  }

  /** Reports something that the command was not asked to keep. */
  synchronized void warn(Kind kind, Object path, String what) {
    print(warned.add(kind), path + ": warning: " + what);
  }

  /** Reports something that the command should have kept. */
  synchronized void fail(Kind kind, Object path, String what) {
    print(failed.add(kind), path + ": " + what);
  }

  synchronized boolean hasFailures() {
    return !failed.isEmpty();
  }

  private void print(boolean first, String line) {
    if (listsAll) {
      warnings.accept(line);
    } else if (first) {
      warnings.accept(line + "; -v lists all such entries");
    }
  }
}
