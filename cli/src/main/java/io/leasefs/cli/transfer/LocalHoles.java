package io.leasefs.cli.transfer;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the holes of a local file with Linux's {@code lseek}. Elsewhere it finds none. */
record LocalHoles(Path path) implements SparseInput.HoleMap {
  private static final int O_NONBLOCK_CLOEXEC = 0x80800;
  private static final int SEEK_DATA = 3;
  private static final int SEEK_HOLE = 4;
  private static final int ENXIO = 6;

  @Override
  public boolean hasHoles() throws IOException {
    long hole = seek(0, SEEK_HOLE);
    return hole >= 0 && hole < Files.size(path);
  }

  @Override
  public long holeEnd(long offset) throws IOException {
    long data = seek(offset, SEEK_DATA);
    return Math.max(offset, data == -ENXIO ? Files.size(path) : data);
  }

  /** Returns the offset, or a negative error number. */
  private long seek(long offset, int whence) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return -1;
    }
    try (Arena arena = Arena.ofConfined()) {
      int descriptor =
          (int) Libc.OPEN.invokeExact(arena.allocateFrom(path.toString()), O_NONBLOCK_CLOEXEC);
      if (descriptor < 0) {
        return -1;
      }
      MemorySegment errno = arena.allocate(Linker.Option.captureStateLayout());
      long found = (long) Libc.LSEEK.invokeExact(errno, descriptor, offset, whence);
      Libc.CLOSE.invokeExact(descriptor);
      return found < 0 ? -errno.get(JAVA_INT, 0) : found;
    } catch (Throwable e) {
      throw new IllegalStateException("lseek cannot be called", e);
    }
  }

  private static final class Libc {
    static final MethodHandle OPEN =
        link(
            "open",
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.firstVariadicArg(2));
    static final MethodHandle LSEEK =
        link(
            "lseek",
            FunctionDescriptor.of(JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_INT),
            Linker.Option.captureCallState("errno"));
    static final MethodHandle CLOSE = link("close", FunctionDescriptor.ofVoid(JAVA_INT));

    @SuppressWarnings("restricted") // the JVM is started with enable-native-access
    private static MethodHandle link(
        String name, FunctionDescriptor type, Linker.Option... options) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }
  }
}
