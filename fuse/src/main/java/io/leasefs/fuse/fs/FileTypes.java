package io.leasefs.fuse.fs;

import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Stat;
import java.util.Optional;

/** The POSIX types of the cluster's entries. */
final class FileTypes {
  private FileTypes() {}

  /** Returns the type bits of the mode. */
  static int of(FileStatus status) {
    if (status.isDirectory()) {
      return Stat.DIRECTORY;
    }
    if (status.details().linkTarget().isPresent()) {
      return Stat.SYMLINK;
    }
    return special(status).map(SpecialFile::type).orElse(Stat.REGULAR);
  }

  static long deviceOf(FileStatus status) {
    return special(status).map(SpecialFile::device).orElse(0L);
  }

  /** Returns the attributes that give a new file this type. */
  static Xattrs xattrsFor(int type, long device) {
    return SpecialFile.of(type, device).map(SpecialFile::toXattrs).orElse(Xattrs.NONE);
  }

  private static Optional<SpecialFile> special(FileStatus status) {
    return SpecialFile.of(status.details().xattrs());
  }
}
