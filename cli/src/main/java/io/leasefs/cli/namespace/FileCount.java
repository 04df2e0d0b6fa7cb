package io.leasefs.cli.namespace;

import com.google.common.collect.Streams;
import io.leasefs.cli.output.FileRows;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.lookup.TreeWalk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Counts the files that a command is about to affect, so that it can ask first. */
public final class FileCount {
  private static final Set<ErrorCode> SKIPPED =
      Set.of(ErrorCode.PERMISSION, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);

  private FileCount() {}

  /** Leaves out the directories that the caller may not list, or that vanish meanwhile. */
  public static long of(LeaseFs client, FileStatus top, Predicate<FileStatus> affected) {
    Consumer<LeaseFsException> skip =
        failure -> {
          if (!SKIPPED.contains(failure.code())) {
            throw failure;
          }
        };
    TreeWalk walk =
        new TreeWalk(
            List.of(top).iterator(),
            Integer.MAX_VALUE,
            directory -> InternalAccess.lookups(client).startListing(directory.path(), skip));
    return Streams.stream(walk).filter(FileRows::isRegular).filter(affected).count();
  }
}
