package io.leasefs.cli.namespace;

import io.leasefs.cli.output.FileRows;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Counts the files that a command is about to affect, so that it can ask first. */
public final class FileCount {
  private FileCount() {}

  /** Leaves out the directories that the caller may not list, or that vanish meanwhile. */
  public static long of(LeaseFs client, FileStatus top, Predicate<FileStatus> affected) {
    AtomicLong count = new AtomicLong();
    TreeWalk.walk(
        top,
        Integer.MAX_VALUE,
        directory ->
            Tolerated.get(
                    () -> client.entries(directory).iterator(),
                    ErrorCode.PERMISSION,
                    ErrorCode.NOT_FOUND,
                    ErrorCode.NOT_A_DIRECTORY)
                .orElse(Collections.emptyIterator()),
        (entry, _, _) -> {
          if (FileRows.isRegular(entry) && affected.test(entry)) {
            count.incrementAndGet();
          }
        });
    return count.get();
  }
}
