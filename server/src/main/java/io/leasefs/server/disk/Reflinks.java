package io.leasefs.server.disk;

import java.io.IOException;
import java.nio.file.Path;

/** Lets files share blocks, on the file systems of Linux that can, such as XFS and Btrfs. */
final class Reflinks {
  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final long FICLONE = 0x40049409L;
  private static final boolean LINUX = System.getProperty("os.name").equals("Linux");

  private Reflinks() {}

  /**
   * Returns false if that has failed. The caller then writes the bytes, which shows a real fault.
   */
  static boolean tryClone(Path from, Path to) {
    if (!LINUX) {
      return false;
    }
    try {
      int source = SystemCalls.open(from, O_RDONLY);
      try {
        cloneInto(source, to);
        return true;
      } finally {
        SystemCalls.close(source);
      }
    } catch (IOException unsupported) {
      return false;
    }
  }

  private static void cloneInto(int source, Path to) throws IOException {
    int target = SystemCalls.open(to, O_WRONLY);
    try {
      SystemCalls.ioctl(target, FICLONE, source);
    } finally {
      SystemCalls.close(target);
    }
  }
}
