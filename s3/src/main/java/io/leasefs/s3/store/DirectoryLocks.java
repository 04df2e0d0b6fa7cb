package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.S3Error;
import java.util.Optional;
import java.util.function.Consumer;

/** Changes the locks of directories, which the master accepts only under a directory's id. */
final class DirectoryLocks {
  private DirectoryLocks() {}

  /** Gives a directory the lock of a PUT. */
  static void add(LeaseFs fs, FileStatus directory, ObjectLock lock) {
    String path = directory.path().text();
    if (lock.retention().isPresent()) {
      change(
          fs,
          directory,
          id ->
              fs.versions()
                  .setRetention(path, id, lock.retention(), /* bypassGovernance= */ false));
    }
    if (lock.legalHold()) {
      change(fs, directory, id -> fs.versions().setLegalHold(path, id, /* on= */ true));
    }
  }

  static void change(LeaseFs fs, FileStatus directory, Consumer<Optional<VersionId>> change) {
    try {
      change.accept(Optional.of(VersionId.of(directory.id())));
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.NO_SUCH_VERSION
          && Lookups.find(fs, directory.path().text())
              .filter(now -> now.id().equals(directory.id()))
              .isPresent()) {
        throw S3Error.INVALID_REQUEST.exception(
            "A key that ends in '/' can be locked only after 'leasefs upgrade finalize'.");
      }
      throw failure;
    }
  }
}
