package io.leasefs.fuse.kernel;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** The system calls that the JDK does not offer. */
@SuppressWarnings("restricted")
public final class Libc {
  private static final SymbolLookup LIBRARY = Linker.nativeLinker().defaultLookup();
  private static final NativeFunction WRITE = new NativeFunction(LIBRARY, "write", 3);
  private static final NativeFunction WRITEV = new NativeFunction(LIBRARY, "writev", 3);
  private static final NativeFunction FREE = new NativeFunction(LIBRARY, "free", 1);
  private static final int MNT_DETACH = 2;
  private static final int UMOUNT_NOFOLLOW = 8;
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 0x80000;

  private Libc() {}

  /** Leaves the process group and the terminal, unless this process leads that group. */
  public static void startSession() {
    function("setsid", 0).call();
  }

  /** Opens an existing file for reading and writing, and returns the number of its descriptor. */
  public static int open(Path file) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(file.toString()).address();
      int descriptor = function("open", 2).callForInt(path, O_RDWR | O_CLOEXEC);
      if (descriptor < 0) {
        throw new IOException(file + ": cannot be opened");
      }
      return descriptor;
    }
  }

  public static void close(int descriptor) {
    function("close", 1).call(descriptor);
  }

  /** Unmounts lazily, without a request to the file system. Returns whether it was permitted. */
  public static boolean detach(Path mountPoint) {
    try (Arena arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(mountPoint.toString()).address();
      return function("umount2", 2).callForInt(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0;
    }
  }

  /** Whether the process of a FUSE mount has ended. Unlike stat, statfs is never cached. */
  public static boolean isDisconnected(Path mountPoint) {
    MethodHandle statfs =
        Linker.nativeLinker()
            .downcallHandle(
                LIBRARY.findOrThrow("statfs"),
                FunctionDescriptor.of(
                    ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS),
                Linker.Option.captureCallState("errno"));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      MemorySegment path = arena.allocateFrom(mountPoint.toString());
      int result =
          (int) statfs.invokeExact(state, path, arena.allocate(Structs.MAX_BYTES, Long.BYTES));
      int errno = result == 0 ? 0 : state.get(ValueLayout.JAVA_INT, 0);
      return errno == Errno.ENOTCONN.number || errno == Errno.ECONNABORTED.number;
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
  }

  static NativeFunction function(String name, int arity) {
    return new NativeFunction(LIBRARY, name, arity);
  }

  static long addressOf(String function) {
    return LIBRARY.findOrThrow(function).address();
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
