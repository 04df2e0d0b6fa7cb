package io.leasefs.tools.torture;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystemException;

/** Calls {@code renameat2} with RENAME_EXCHANGE, which Java does not offer. */
@SuppressWarnings("restricted")
final class NativeExchange {
  private static final int AT_FDCWD = -100;
  private static final int RENAME_EXCHANGE = 2;
  private static final MethodHandle RENAME =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("renameat2"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT));

  private NativeExchange() {}

  static void call(String path, String other) throws IOException {
    int result;
    try (Arena arena = Arena.ofConfined()) {
      result =
          (int)
              RENAME.invokeExact(
                  AT_FDCWD,
                  arena.allocateFrom(path),
                  AT_FDCWD,
                  arena.allocateFrom(other),
                  RENAME_EXCHANGE);
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
    if (result != 0) {
      throw new FileSystemException(path, other, "the exchange failed");
    }
  }
}
