package io.leasefs.cli.transfer;

import io.leasefs.cli.command.ErrorReport;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Counts and reports what a {@link TreeCopy} does, and ends it when the cluster stops serving. */
final class CopyReport {
  private static final int MAX_OUTAGES_IN_A_ROW = 8;

  private final Progress progress;
  private final BiConsumer<String, String> actions;
  private final Consumer<LeaseFsException> errors;
  private long files;
  private long bytes;
  private long unchanged;
  private long deleted;
  private long directories;
  private long adjusted;
  private long failed;
  private long inFlight;
  private int outagesInARow;

  CopyReport(
      Progress progress, BiConsumer<String, String> actions, Consumer<LeaseFsException> errors) {
    this.progress = progress;
    this.actions = actions;
    this.errors = errors;
  }

  /** The only method that worker threads call. */
  void transferred(long length) {
    progress.add(length);
  }

  void madeDirectory(String path) {
    directories++;
    actions.accept("mkdir", path);
  }

  /** An entry gets other attributes. */
  void adjusted(String path) {
    adjusted++;
    actions.accept("chmod", path);
  }

  void started() {
    inFlight++;
  }

  void copied(String path, long length) {
    inFlight--;
    files++;
    bytes += length;
    outagesInARow = 0;
    actions.accept("copy", path);
  }

  void unchanged() {
    unchanged++;
  }

  void deleted(String path) {
    deleted++;
    actions.accept("delete", path);
  }

  void copyFailed(String path, Throwable cause) {
    failed(path, cause);
    inFlight--;
  }

  /** Reports a failure, or throws it if the remaining files would fail in the same way. */
  void failed(String path, Throwable cause) {
    LeaseFsException failure = ErrorReport.explain(cause);
    boolean outage =
        switch (failure.code().reaction()) {
          case RETRY, REFRESH, BACK_OFF, TELL_TEMPORARY -> true;
          case TELL, OTHER_REPLICA -> false;
        };
    if (Thread.currentThread().isInterrupted()
        || MasterRouter.isUnanswered(failure)
        || (outage && ++outagesInARow >= MAX_OUTAGES_IN_A_ROW)) {
      throw failure;
    }
    failed++;
    String message = String.valueOf(failure.getMessage());
    errors.accept(message.contains(path) ? failure : failure.saying(path + ": " + message));
  }

  long files() {
    return files;
  }

  long bytes() {
    return bytes;
  }

  long unchangedFiles() {
    return unchanged;
  }

  long deletedEntries() {
    return deleted;
  }

  /** The entries that were copied, created or deleted. */
  long changedEntries() {
    return files + directories + deleted;
  }

  long adjustedEntries() {
    return adjusted;
  }

  void throwIfIncomplete() {
    if (failed > 0) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          failed + " of " + (files + unchanged + deleted + failed) + " entries failed; see above");
    }
  }

  /** Adds how far the copy got to the failure that ended it. */
  LeaseFsException stoppedBy(LeaseFsException failure, String resumeHint) {
    if (files + inFlight + deleted == 0) {
      return failure;
    }
    return failure
        .saying(
            failure.getMessage()
                + "; "
                + Quantities.count(files, "file was", "files were")
                + " copied, and up to "
                + inFlight
                + " more may have been")
        .hinting(failure.hint() == null ? resumeHint : failure.hint() + "; then " + resumeHint);
  }
}
