package io.leasefs.cli.command;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Calls functions of the C library whose arguments are at most five integers or addresses. They all
 * share one method handle, because each further one delays the start of a command.
 */
@SuppressWarnings("restricted") // The JVM is started with enable-native-access.
public final class NativeCalls {
  private static final int ARGUMENTS = 5;
  private static final Linker LINKER = Linker.nativeLinker();
  private static final MethodHandle FUNCTION =
      LINKER.downcallHandle(
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
          Linker.Option.captureCallState("errno"));

  private NativeCalls() {}

  /** If the function returns an {@code int}, cast the result to that. */
  public static long call(String function, long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      return call(function, arena.allocate(Linker.Option.captureStateLayout()), arguments);
    }
  }

  /** Calls a function that takes a path first, and returns the {@code int} -1 if it fails. */
  public static void onPath(String function, Path path, long... further)
      throws FileSystemException {
    try (Arena arena = Arena.ofConfined()) {
      long[] arguments = new long[further.length + 1];
      arguments[0] = arena.allocateFrom(path.toString()).address();
      System.arraycopy(further, 0, arguments, 1, further.length);
      MemorySegment errno = arena.allocate(Linker.Option.captureStateLayout());
      if ((int) call(function, errno, arguments) < 0) {
        throw new FileSystemException(
            path.toString(), null, string(call("strerror", errno.get(JAVA_INT, 0))));
      }
    }
  }

  private static long call(String function, MemorySegment errno, long[] arguments) {
    MemorySegment address = LINKER.defaultLookup().findOrThrow(function);
    long[] all = Arrays.copyOf(arguments, ARGUMENTS);
    try {
      return (long) FUNCTION.invokeExact(address, errno, all[0], all[1], all[2], all[3], all[4]);
    } catch (Throwable e) {
      throw new IllegalStateException(function + " cannot be called", e);
    }
  }

  /** The memory at an address that a function has returned. */
  public static MemorySegment memory(long address) {
    return MemorySegment.ofAddress(address).reinterpret(Long.MAX_VALUE);
  }

  public static String string(long address) {
    return memory(address).getString(0);
  }
}
