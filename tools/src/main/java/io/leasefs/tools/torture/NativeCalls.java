package io.leasefs.tools.torture;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The Linux system calls that Java does not offer. */
final class NativeCalls {
  private static final int AT_FDCWD = -100;
  private static final int AT_SYMLINK_FOLLOW = 0x400;
  private static final int RENAME_EXCHANGE = 2;
  private static final int PUNCH_HOLE_KEEP_SIZE = 3;
  private static final long XFS_IOC_GOINGDOWN = 0x8004587DL;
  private static final int NO_LOG_FLUSH = 2;
  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final int O_TMPFILE =
      "aarch64".equals(System.getProperty("os.arch")) ? 020040000 : 020200000;

  private static final NativeFunction OPEN = NativeFunction.libc("open", 3);
  private static final NativeFunction WRITE = NativeFunction.libc("write", 3);
  private static final NativeFunction FSYNC = NativeFunction.libc("fsync", 1);
  private static final NativeFunction CLOSE = NativeFunction.libc("close", 1);
  private static final NativeFunction FALLOCATE = NativeFunction.libc("fallocate", 4);
  private static final NativeFunction IOCTL = NativeFunction.libc("ioctl", 3);
  private static final NativeFunction LINK = NativeFunction.libc("linkat", 5);
  private static final NativeFunction RENAME = NativeFunction.libc("renameat2", 5);

  private NativeCalls() {}

  static void exchange(String path, String other) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      RENAME.callOrThrow(
          AT_FDCWD,
          arena.allocateFrom(path).address(),
          AT_FDCWD,
          arena.allocateFrom(other).address(),
          RENAME_EXCHANGE);
    }
  }

  static void punchHole(String path, long length) throws IOException {
    int descriptor = open(path, O_WRONLY);
    try {
      FALLOCATE.callOrThrow(descriptor, PUNCH_HOLE_KEEP_SIZE, 0L, length);
    } finally {
      CLOSE.callOrThrow(descriptor);
    }
  }

  static void putThroughUnnamedFile(String path, byte[] bytes) throws IOException {
    int descriptor = open(path.substring(0, path.lastIndexOf('/')), O_TMPFILE | O_WRONLY);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment rest = arena.allocateFrom(JAVA_BYTE, bytes);
      while (rest.byteSize() > 0) {
        rest = rest.asSlice(WRITE.callOrThrow(descriptor, rest.address(), rest.byteSize()));
      }
      FSYNC.callOrThrow(descriptor);
      LINK.callOrThrow(
          AT_FDCWD,
          arena.allocateFrom("/proc/self/fd/" + descriptor).address(),
          AT_FDCWD,
          arena.allocateFrom(path).address(),
          AT_SYMLINK_FOLLOW);
    } finally {
      CLOSE.callOrThrow(descriptor);
    }
  }

  /** Stops the XFS that holds this directory, without a flush. Runs the action just before. */
  static void shutDown(String directory, Runnable before) throws IOException {
    int descriptor = open(directory, O_RDONLY);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment flags = arena.allocateFrom(JAVA_INT, NO_LOG_FLUSH);
      before.run();
      IOCTL.callOrThrow(descriptor, XFS_IOC_GOINGDOWN, flags.address());
    } finally {
      CLOSE.callOrThrow(descriptor);
    }
  }

  private static int open(String path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return OPEN.callOrThrow(arena.allocateFrom(path).address(), flags, 0644);
    }
  }
}
