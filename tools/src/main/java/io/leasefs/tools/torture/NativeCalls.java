package io.leasefs.tools.torture;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/** The Linux system calls that Java does not offer. */
@SuppressWarnings("restricted")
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

  private record Function(String name, MethodHandle handle) {
    static Function of(String name, MemoryLayout result, MemoryLayout... arguments) {
      Linker linker = Linker.nativeLinker();
      return new Function(
          name,
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(result, arguments)));
    }

    int call(Object... arguments) throws IOException {
      int result;
      try {
        result = ((Number) handle.invokeWithArguments(arguments)).intValue();
      } catch (Throwable failure) {
        throw new IllegalStateException("cannot call " + name, failure);
      }
      if (result < 0) {
        throw new IOException(name + " failed");
      }
      return result;
    }
  }

  private static final Function OPEN = Function.of("open", JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final Function WRITE =
      Function.of("write", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
  private static final Function FSYNC = Function.of("fsync", JAVA_INT, JAVA_INT);
  private static final Function CLOSE = Function.of("close", JAVA_INT, JAVA_INT);
  private static final Function FALLOCATE =
      Function.of("fallocate", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);
  private static final Function IOCTL =
      Function.of("ioctl", JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS);
  private static final Function LINK =
      Function.of("linkat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT);
  private static final Function RENAME =
      Function.of("renameat2", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT);

  private NativeCalls() {}

  static void exchange(String path, String other) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      RENAME.call(
          AT_FDCWD, arena.allocateFrom(path), AT_FDCWD, arena.allocateFrom(other), RENAME_EXCHANGE);
    }
  }

  static void punchHole(String path, long length) throws IOException {
    int descriptor = open(path, O_WRONLY);
    try {
      FALLOCATE.call(descriptor, PUNCH_HOLE_KEEP_SIZE, 0L, length);
    } finally {
      CLOSE.call(descriptor);
    }
  }

  static void putThroughUnnamedFile(String path, byte[] bytes) throws IOException {
    int descriptor = open(path.substring(0, path.lastIndexOf('/')), O_TMPFILE | O_WRONLY);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment rest = arena.allocateFrom(JAVA_BYTE, bytes);
      while (rest.byteSize() > 0) {
        rest = rest.asSlice(WRITE.call(descriptor, rest, rest.byteSize()));
      }
      FSYNC.call(descriptor);
      LINK.call(
          AT_FDCWD,
          arena.allocateFrom("/proc/self/fd/" + descriptor),
          AT_FDCWD,
          arena.allocateFrom(path),
          AT_SYMLINK_FOLLOW);
    } finally {
      CLOSE.call(descriptor);
    }
  }

  /** Stops the XFS that holds this directory, without a flush. Runs the action just before. */
  static void shutDown(String directory, Runnable before) throws IOException {
    int descriptor = open(directory, O_RDONLY);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment flags = arena.allocateFrom(JAVA_INT, NO_LOG_FLUSH);
      before.run();
      IOCTL.call(descriptor, XFS_IOC_GOINGDOWN, flags);
    } finally {
      CLOSE.call(descriptor);
    }
  }

  private static int open(String path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return OPEN.call(arena.allocateFrom(path), flags, 0644);
    }
  }
}
