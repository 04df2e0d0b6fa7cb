package io.leasefs.s3.store;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;

/**
 * The modes of new directories and objects: 0755 and 0644, and writable by whoever may write to
 * their directory. They never have fewer bits, so that one chmod above them opens or closes all.
 */
final class InheritedModes {
  static final int DEFAULT_DIRECTORY = 0755;
  private static final int SHARED_WRITE = 0022;

  private InheritedModes() {}

  static int directoryIn(FileStatus parent) {
    return DEFAULT_DIRECTORY | (parent.mode() & (SHARED_WRITE | FileMode.STICKY));
  }

  /** In a sticky directory only its owner may replace an object, so nobody else may write it. */
  static CreateOptions fileIn(FileStatus parent) {
    int shared = (parent.mode() & FileMode.STICKY) == 0 ? parent.mode() & SHARED_WRITE : 0;
    return CreateOptions.DEFAULT.withMode(CreateOptions.DEFAULT.mode() | shared);
  }

  static boolean isShared(FileStatus directory) {
    return (directory.mode() & SHARED_WRITE) != 0;
  }
}
