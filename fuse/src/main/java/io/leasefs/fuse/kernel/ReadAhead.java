package io.leasefs.fuse.kernel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The kernel's read-ahead for one mount, which FUSE itself can only lower from 128 KiB. */
public final class ReadAhead {
  private ReadAhead() {}

  /** Raises it to the largest request, if this process may. That usually needs root. */
  public static void tryRaise(Path mountPoint) {
    try {
      // This also waits for the kernel's first request, whose reply would reset the value.
      long device = (Long) Files.getAttribute(mountPoint, "unix:dev");
      Files.writeString(setting(device), Integer.toString(Dispatcher.MAX_IO_BYTES >> 10));
    } catch (IOException notPermitted) {
      // Sequential reads are slower, and nothing else changes.
    }
  }

  /** The major number of a FUSE mount is 0, and its minor number is split around that. */
  static Path setting(long device) {
    long minor = (device & 0xff) | (device >>> 12 & 0xffffff00L);
    return Path.of("/sys/class/bdi", "0:" + minor, "read_ahead_kb");
  }
}
