package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.function.Supplier;

/** Lookups for which a missing path, or a file in place of its directory, is not an error. */
final class Lookups {
  private Lookups() {}

  static boolean isMissing(LeaseFsException failure) {
    return failure.code() == ErrorCode.NOT_FOUND || failure.code() == ErrorCode.NOT_A_DIRECTORY;
  }

  /** Whether a rename failed because a file or directory is at its target. */
  static boolean isOccupied(LeaseFsException failure) {
    return failure.code() == ErrorCode.ALREADY_EXISTS || failure.code() == ErrorCode.IS_A_DIRECTORY;
  }

  /** Whether a path exists and grants the caller these {@link FileMode} bits. */
  static boolean permits(LeaseFs fs, String path, int access) {
    return Tolerated.run(
        () -> checkPermissions(fs, path, access),
        ErrorCode.PERMISSION,
        ErrorCode.NOT_FOUND,
        ErrorCode.NOT_A_DIRECTORY);
  }

  /** A standby is read-only for everyone, which says nothing about whose directory it is. */
  private static void checkPermissions(LeaseFs fs, String path, int access) {
    try {
      fs.checkAccess(path, access);
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.READ_ONLY_MIRROR) {
        throw failure;
      }
    }
  }

  static <T> Optional<T> ifPresent(Supplier<T> lookup) {
    return Tolerated.get(lookup, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
  }

  /** Returns false if the path is missing. */
  static boolean runIfPresent(Runnable call) {
    return Tolerated.run(call, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
  }

  /** Runs a call on an object, and reports a missing path as a missing key. */
  static void runOn(ObjectKey key, Runnable call) {
    if (!runIfPresent(call)) {
      throw key.missing();
    }
  }

  /** Returns false if a file or directory is in the way of a new one. */
  static boolean tryCreate(Runnable creation) {
    return Tolerated.run(creation, ErrorCode.ALREADY_EXISTS, ErrorCode.IS_A_DIRECTORY);
  }

  static Optional<FileStatus> find(LeaseFs fs, String path) {
    return ifPresent(() -> fs.stat(path));
  }

  static Optional<StoredObject> findObject(LeaseFs fs, ObjectKey key) {
    return find(fs, key.path())
        .filter(status -> StoredObject.isObjectAt(key.text(), status))
        .map(status -> StoredObject.of(fs, key.text(), status));
  }

  static FileStatus requireBucket(LeaseFs fs, Bucket bucket) {
    return Buckets.find(fs, bucket).orElseThrow(bucket::missing);
  }

  /** Deletes a file or an empty directory permanently. */
  static void deleteEntry(LeaseFs fs, String path) {
    fs.delete(path, /* recursive= */ false, /* skipTrash= */ true);
  }

  /** Deletes a file or a tree permanently, if it exists. */
  static void discard(LeaseFs fs, String path) {
    runIfPresent(() -> fs.delete(path, /* recursive= */ true, /* skipTrash= */ true));
  }
}
