package io.leasefs.server.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;

/** The calls of Linux that the JDK does not offer. */
final class SystemCalls {
  private static final int O_CLOEXEC = 0x80000;
  private static final int AT_FDCWD = -100;
  private static final int AT_SYMLINK_NOFOLLOW = 0x100;
  private static final int STATX_BLOCKS = 0x400;
  private static final int STATX_BYTES = 256;
  private static final int STATX_BLOCKS_OFFSET = 48;
  private static final int POSIX_FADV_WILLNEED = 3;
  private static final int POSIX_FADV_DONTNEED = 4;

  private static final Linker.Option ERRNO = Linker.Option.captureCallState("errno");
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle STATE_ERRNO =
      STATE.varHandle(MemoryLayout.PathElement.groupElement("errno"));

  private static final MethodHandle OPEN =
      function(
          "open",
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
          ERRNO,
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle SYNCFS =
      function("syncfs", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT), ERRNO);
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

  private static final MethodHandle FADVISE =
      function(
          "posix_fadvise",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));

  private SystemCalls() {}

  @SuppressWarnings("restricted") // the JVM is started with enable-native-access
  static MethodHandle function(String name, FunctionDescriptor type, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
  }

  static int open(Path path, int flags) throws IOException {
    byte[] name = nativeName(path);
    return call(
        "open",
        (arena, state) ->
            (int)
                OPEN.invokeExact(
                    state, arena.allocateFrom(ValueLayout.JAVA_BYTE, name), flags | O_CLOEXEC));
  }

  private static byte[] nativeName(Path path) {
    return (path + "\0").getBytes(Charset.forName(System.getProperty("native.encoding"), UTF_8));
  }

  /** The size of the blocks that a file has. It does not follow a symbolic link. */
  static long allocatedBytes(Path path) throws IOException {
    try (Arena results = Arena.ofConfined()) {
      MemorySegment status = results.allocate(STATX_BYTES, Long.BYTES);
      MemorySegment name = results.allocateFrom(ValueLayout.JAVA_BYTE, nativeName(path));
      var _ =
          call(
              "statx",
              (_, state) ->
                  (int)
                      Statx.HANDLE.invokeExact(
                          state, AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, STATX_BLOCKS, status));
      return 512 * status.get(ValueLayout.JAVA_LONG, STATX_BLOCKS_OFFSET);
    }
  }

  static void syncfs(int descriptor) throws IOException {
    var _ = call("syncfs", (_, state) -> (int) SYNCFS.invokeExact(state, descriptor));
  }

  static void fallocate(int descriptor, int mode, long position, long count) throws IOException {
    var _ =
        call(
            "fallocate",
            (_, state) ->
                (int) Rare.FALLOCATE.invokeExact(state, descriptor, mode, position, count));
  }

  /** The argument is a number or an address. */
  static void ioctl(int descriptor, long request, long argument) throws IOException {
    var _ =
        call(
            "ioctl",
            (_, state) -> (int) Rare.IOCTL.invokeExact(state, descriptor, request, argument));
  }

  static void adviseWillNeed(int descriptor, long position, long count) throws IOException {
    var _ =
        call(
            "posix_fadvise",
            (_, _) -> (int) FADVISE.invokeExact(descriptor, position, count, POSIX_FADV_WILLNEED));
  }

  /** Drops the clean pages of a file from the page cache. */
  static void adviseDontNeed(int descriptor) throws IOException {
    var _ =
        call(
            "posix_fadvise",
            (_, _) -> (int) FADVISE.invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED));
  }

  /** Linked at the first use instead of at start-up. */
  private static final class Rare {
    static final MethodHandle IOCTL =
        function(
            "ioctl",
            FunctionDescriptor.of(
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_LONG,
                ValueLayout.JAVA_LONG),
            ERRNO,
            Linker.Option.firstVariadicArg(2));
    static final MethodHandle FALLOCATE =
        function(
            "fallocate",
            FunctionDescriptor.of(
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_LONG,
                ValueLayout.JAVA_LONG),
            ERRNO);
  }

  /** Unlike that of stat, its result has the same layout on every architecture. */
  private static final class Statx {
    static final MethodHandle HANDLE =
        function(
            "statx",
            FunctionDescriptor.of(
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.ADDRESS,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.ADDRESS),
            ERRNO);
  }

  private interface Call {
    int invoke(Arena arena, MemorySegment state) throws Throwable;
  }

  private static int call(String function, Call call) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      int result = call.invoke(arena, state);
      if (result < 0) {
        throw new IOException(function + ": " + Errno.describe((int) STATE_ERRNO.get(state, 0L)));
      }
      return result;
    } catch (IOException | RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(function + " cannot be called", e);
    }
  }

  static void close(int descriptor) {
    try {
      var _ = (int) CLOSE.invokeExact(descriptor);
    } catch (Throwable e) {
      throw new IllegalStateException("close cannot be called", e);
    }
  }
}
