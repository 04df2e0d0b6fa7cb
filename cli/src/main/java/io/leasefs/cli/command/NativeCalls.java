package io.leasefs.cli.command;

import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.Arena;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Calls functions of the C library by name. Their arguments are integers or addresses. */
public final class NativeCalls {
  private NativeCalls() {}

  /** If the function returns an {@code int}, cast the result to that. */
  public static long call(String function, long... arguments) {
    return NativeFunction.libc(function, arguments.length).call(arguments);
  }

  /** Calls a function that takes a path first, and returns the {@code int} -1 if it fails. */
  public static void onPath(String function, Path path, long... further)
      throws FileSystemException {
    try (Arena arena = Arena.ofConfined()) {
      long[] arguments = new long[further.length + 1];
      arguments[0] = arena.allocateFrom(path.toString()).address();
      System.arraycopy(further, 0, arguments, 1, further.length);
      NativeFunction.Result result =
          NativeFunction.libc(function, arguments.length).callWithErrno(arguments);
      if (result.intValue() < 0) {
        throw new FileSystemException(
            path.toString(), null, NativeFunction.describeError(result.errno()));
      }
    }
  }
}
