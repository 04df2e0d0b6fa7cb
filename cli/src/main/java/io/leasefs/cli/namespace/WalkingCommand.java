package io.leasefs.cli.namespace;

import com.google.common.collect.AbstractIterator;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A command that reports the parts of a tree that it cannot process, and does the rest. It exits
 * with 5 if access was denied, and with 1 if an entry vanished during the walk or its size is not
 * known.
 */
abstract class WalkingCommand extends BaseCommand {
  private int skipped = ExitCode.DONE;

  /** Does the work and returns the exit code. */
  abstract int walk() throws Exception;

  @Override
  protected final int run() throws Exception {
    int exit = walk();
    return exit == ExitCode.DONE ? skipped : exit;
  }

  /** Lists a directory. If that fails, at any page, the listing ends there. */
  final Iterator<FileStatus> listOrSkip(String directory) {
    return new AbstractIterator<>() {
      private @Nullable Iterator<FileStatus> entries;

      @Override
      protected @Nullable FileStatus computeNext() {
        try {
          if (entries == null) {
            entries = client().list(directory);
          }
          FileStatus next = entries.hasNext() ? entries.next() : null;
          // A file that has replaced the directory lists as itself.
          return next == null || next.path().text().equals(directory) ? endOfData() : next;
        } catch (LeaseFsException e) {
          skip(e);
          return endOfData();
        }
      }
    };
  }

  /** Does the work on one entry of a tree, unless it is not permitted or the entry is gone. */
  final void doOrSkip(Runnable work) {
    try {
      work.run();
    } catch (LeaseFsException e) {
      skip(e);
    }
  }

  final void warnOfIncompleteLength(FilePath path) {
    warn(path + ": the size is a lower bound, because an open chunk could not be measured");
    skipped = Math.max(skipped, ExitCode.FAILED);
  }

  private void skip(LeaseFsException failure) {
    int exit =
        switch (failure.code()) {
          case PERMISSION -> ErrorCode.PERMISSION.exitCode();
          case NOT_FOUND, NOT_A_DIRECTORY, NOT_EMPTY -> ExitCode.FAILED;
          default -> throw failure;
        };
    skipped = Math.max(skipped, exit);
    report(failure);
  }
}
