package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes directories that have lost their last object, since S3 shows no such prefixes. */
final class EmptyDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(EmptyDirectories.class);
  static final int DEFAULT_MODE = 0755;

  private EmptyDirectories() {}

  /** Removes the empty directories between a key and its bucket. Never fails. */
  static void pruneAbove(LeaseFs fs, ObjectKey key) {
    FilePath directory = FilePath.parse(key.path()).parent();
    try {
      while (!directory.parent().isRoot() && isDisposable(fs, directory.text())) {
        fs.delete(directory.text(), false, true);
        directory = directory.parent();
      }
    } catch (LeaseFsException kept) {
      // Another request has filled or removed it, or the caller may not remove it.
      LOG.debug("directory not pruned path={}", directory, kept);
    }
  }

  /** A directory stays if removing it would lose a setting. */
  private static boolean isDisposable(LeaseFs fs, String path) {
    FileStatus status = fs.stat(path);
    return status.isDirectory()
        && status.chunkCount() == 0
        && status.mode() == DEFAULT_MODE
        && status.details().xattrs().isEmpty()
        && fs.quota(path).quota().equals(Quota.NONE);
  }
}
