package io.leasefs.server.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.Charset;
import java.nio.file.Path;

/** The calls of Linux that the JDK does not offer. */
final class SystemCalls {
  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final int O_CLOEXEC = 0x80000;
  private static final int AT_FDCWD = -100;
  private static final int AT_SYMLINK_NOFOLLOW = 0x100;
  private static final int STATX_BLOCKS = 0x400;
  private static final int STATX_BYTES = 256;
  private static final int STATX_BLOCKS_OFFSET = 48;
  private static final int POSIX_FADV_WILLNEED = 3;
  private static final int POSIX_FADV_DONTNEED = 4;

  private static final NativeFunction OPEN = NativeFunction.libc("open", 2);
  private static final NativeFunction CLOSE = NativeFunction.libc("close", 1);
  private static final NativeFunction SYNCFS = NativeFunction.libc("syncfs", 1);
  private static final NativeFunction FADVISE = NativeFunction.libc("posix_fadvise", 4);
  private static final NativeFunction FALLOCATE = NativeFunction.libc("fallocate", 4);
  private static final NativeFunction IOCTL = NativeFunction.libc("ioctl", 3);

  private SystemCalls() {}

  /** An open file or directory. It must be closed exactly once. */
  record Descriptor(int number) implements AutoCloseable {
    void syncfs() throws IOException {
      SYNCFS.callOrThrow(number);
    }

    void fallocate(int mode, long position, long count) throws IOException {
      FALLOCATE.callOrThrow(number, mode, position, count);
    }

    /** The argument is a number or an address. */
    void ioctl(long request, long argument) throws IOException {
      IOCTL.callOrThrow(number, request, argument);
    }

    void adviseWillNeed(long position, long count) throws IOException {
      FADVISE.callOrThrow(number, position, count, POSIX_FADV_WILLNEED);
    }

    /** Drops the clean pages of a file from the page cache. */
    void adviseDontNeed() throws IOException {
      FADVISE.callOrThrow(number, 0, 0, POSIX_FADV_DONTNEED);
    }

    @Override
    public void close() {
      CLOSE.call(number);
    }
  }

  static Descriptor openForReading(Path path) throws IOException {
    return open(path, O_RDONLY);
  }

  static Descriptor openForWriting(Path path) throws IOException {
    return open(path, O_WRONLY);
  }

  private static Descriptor open(Path path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return new Descriptor(OPEN.callOrThrow(nativeName(path, arena), flags | O_CLOEXEC));
    }
  }

  /** The size of the blocks that a file has. It does not follow a symbolic link. */
  static long allocatedBytes(Path path) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      // Unlike that of stat, the result of statx has the same layout on every architecture.
      MemorySegment status = arena.allocate(STATX_BYTES, Long.BYTES);
      NativeFunction.libc("statx", 5)
          .callOrThrow(
              AT_FDCWD,
              nativeName(path, arena),
              AT_SYMLINK_NOFOLLOW,
              STATX_BLOCKS,
              status.address());
      return 512 * status.get(ValueLayout.JAVA_LONG, STATX_BLOCKS_OFFSET);
    }
  }

  /** Returns the address of the path as a C string. */
  private static long nativeName(Path path, Arena arena) {
    Charset charset = Charset.forName(System.getProperty("native.encoding"), UTF_8);
    return arena.allocateFrom(ValueLayout.JAVA_BYTE, (path + "\0").getBytes(charset)).address();
  }
}
