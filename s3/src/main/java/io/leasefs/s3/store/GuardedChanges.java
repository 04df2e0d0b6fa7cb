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
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Changes that the master makes only if a file or directory is still as it was seen. */
final class GuardedChanges {
  private GuardedChanges() {}

  /** Requires the same file with the same content and attributes. It needs read permission. */
  static PathChange.At unchanged(FileStatus seen, FilePath path) {
    Optional<Long> content =
        seen.isDirectory() ? Optional.empty() : Optional.of(seen.details().contentVersion());
    return new PathChange.Require(seen.id(), content, Optional.of(seen.details().xattrs()))
        .at(path);
  }

  /**
   * Deletes a path unless it is in use or a precondition fails, and returns whether it did.
   *
   * @param belowLevel makes the changes in a cluster that cannot tell what is in use
   */
  static boolean deleteIfUnused(
      LeaseFs fs,
      List<PathChange.At> preconditions,
      PathChange.At delete,
      Predicate<List<PathChange.At>> belowLevel) {
    List<PathChange.At> changes = new ArrayList<>(preconditions);
    changes.add(delete);
    List<PathChange.At> guarded = new ArrayList<>(changes);
    guarded.addFirst(new PathChange.RequireUnused().at(delete.path()));
    return ifPreconditionsHold(
        () -> fs.tryAtomically(guarded).isPresent() || belowLevel.test(changes));
  }

  /** Returns false, having changed nothing, if a precondition fails or its path is gone. */
  static boolean apply(LeaseFs fs, List<PathChange.At> changes) {
    return ifPreconditionsHold(() -> {
      if (fs.tryAtomically(changes).isEmpty()) {
        throw S3Error.NOT_IMPLEMENTED.exception(
            "The masters are too old for this request. Upgrade them.");
      }
      return true;
    });
  }

  private static boolean ifPreconditionsHold(BooleanSupplier change) {
    try {
      return change.getAsBoolean();
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.CONDITION_FAILED || Lookups.isMissing(failure)) {
        return false;
      }
      throw failure;
    }
  }
}
