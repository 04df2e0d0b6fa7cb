package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Changes that the master makes only if a file or directory is still as it was seen. */
final class GuardedChanges {
  private static final int MAX_ATTEMPTS = 32;

  private GuardedChanges() {}

  /** Repeats a guarded change until no other request has come in between. */
  static <T> T repeat(Supplier<Optional<T>> change, String conflict) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Optional<T> result = change.get();
      if (result.isPresent()) {
        return result.get();
      }
    }
    throw S3Error.CONDITIONAL_REQUEST_CONFLICT.exception(conflict);
  }

  /** Requires the same file with the same content and attributes. It needs read permission. */
  static PathChange.At unchanged(FileStatus seen, FilePath path) {
    Optional<Long> content =
        seen.isDirectory() ? Optional.empty() : Optional.of(seen.details().contentVersion());
    return new PathChange.Require(seen.id(), content, Optional.of(seen.details().xattrs()))
        .at(path);
  }

  /** Deletes a path unless it is in use or a precondition fails, and returns whether it did. */
  static boolean deleteIfUnused(
      LeaseFs fs, List<PathChange.At> preconditions, PathChange.At delete) {
    List<PathChange.At> changes = new ArrayList<>(preconditions);
    changes.addFirst(new PathChange.RequireUnused().at(delete.path()));
    changes.add(delete);
    return apply(fs, changes);
  }

  /** Returns false, having changed nothing, if a precondition fails or its path is gone. */
  static boolean apply(LeaseFs fs, List<PathChange.At> changes) {
    try {
      fs.apply(changes);
      return true;
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.CONDITION_FAILED || Lookups.isMissing(failure)) {
        return false;
      }
      throw failure;
    }
  }
}
