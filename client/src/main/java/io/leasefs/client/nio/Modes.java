package io.leasefs.client.nio;

import io.leasefs.common.model.FileMode;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Converts between permission bits and sets of {@link PosixFilePermission}. */
public final class Modes {
  private static final int PERMISSION_BITS = 0777;

  private Modes() {}

  public static Set<PosixFilePermission> permissions(int mode) {
    return PosixFilePermissions.fromString(FileMode.format(mode & PERMISSION_BITS));
  }

  /** Replaces the permissions in a mode. The sticky bit, which Java cannot express, stays. */
  public static int with(int mode, Set<?> permissions) {
    int bits = mode & ~PERMISSION_BITS;
    for (Object permission : permissions) {
      bits |= bit((PosixFilePermission) permission);
    }
    return bits;
  }

  /** Returns the mode of a new file or directory. */
  static int initial(int defaultMode, FileAttribute<?>... attributes) {
    int mode = defaultMode;
    for (FileAttribute<?> attribute : attributes) {
      if (!attribute.name().equals("posix:permissions")) {
        throw new UnsupportedOperationException(
            "'" + attribute.name() + "' cannot be set at creation; only posix:permissions can");
      }
      mode = with(0, (Set<?>) attribute.value());
    }
    return mode;
  }

  private static int bit(PosixFilePermission permission) {
    return switch (permission) {
      case OWNER_READ -> 0400;
      case OWNER_WRITE -> 0200;
      case OWNER_EXECUTE -> 0100;
      case GROUP_READ -> 040;
      case GROUP_WRITE -> 020;
      case GROUP_EXECUTE -> 010;
      case OTHERS_READ -> 04;
      case OTHERS_WRITE -> 02;
      case OTHERS_EXECUTE -> 01;
    };
  }
}
