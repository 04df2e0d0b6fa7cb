package io.leasefs.fuse.kernel;

import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** The system calls that the JDK does not offer. */
public final class Libc {
  private static final NativeFunction WRITE = NativeFunction.libc("write", 3);
  private static final NativeFunction WRITEV = NativeFunction.libc("writev", 3);
  private static final NativeFunction FREE = NativeFunction.libc("free", 1);
  private static final int MNT_DETACH = 2;
  private static final int UMOUNT_NOFOLLOW = 8;
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 0x80000;

  private Libc() {}

  /** Leaves the process group and the terminal, unless this process leads that group. */
  public static void startSession() {
    NativeFunction.libc("setsid", 0).call();
  }

  /** Opens an existing file for reading and writing, and returns the number of its descriptor. */
  public static int open(Path file) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(file.toString()).address();
      int descriptor = NativeFunction.libc("open", 2).callForInt(path, O_RDWR | O_CLOEXEC);
      if (descriptor < 0) {
        throw new IOException(file + ": cannot be opened");
      }
      return descriptor;
    }
  }

  public static void close(int descriptor) {
    NativeFunction.libc("close", 1).call(descriptor);
  }

  /** Unmounts lazily, without a request to the file system. Returns whether it was permitted. */
  public static boolean detach(Path mountPoint) {
    try (Arena arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(mountPoint.toString()).address();
      return NativeFunction.libc("umount2", 2).callForInt(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0;
    }
  }

  /** Whether the process of a FUSE mount has ended. Unlike stat, statfs is never cached. */
  public static boolean isDisconnected(Path mountPoint) {
    try (Arena arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(mountPoint.toString()).address();
      long statistics = arena.allocate(Structs.MAX_BYTES, Long.BYTES).address();
      NativeFunction.Result result =
          NativeFunction.libc("statfs", 2).callWithErrno(path, statistics);
      int errno = result.intValue() == 0 ? 0 : result.errno();
      return errno == Errno.ENOTCONN.number || errno == Errno.ECONNABORTED.number;
    }
  }

  static void free(long address) {
    FREE.call(address);
  }

  /** Writes these bytes and one more from the null address, at which the call fails with EFAULT. */
  static void writeWithUnreadableByte(int descriptor, ByteBuffer bytes) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment first = arena.allocate(bytes.remaining(), Long.BYTES);
      first.asByteBuffer().put(bytes);
      MemorySegment parts =
          arena.allocateFrom(ValueLayout.JAVA_LONG, first.address(), first.byteSize(), 0, 1);
      WRITEV.call(descriptor, parts.address(), 2);
    }
  }

  /** Returns whether one call has written all the bytes. */
  static boolean write(int descriptor, MemorySegment bytes) {
    return WRITE.call(descriptor, bytes.address(), bytes.byteSize()) == bytes.byteSize();
  }
}
