package io.leasefs.cli.lock;

import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Calls functions of the C library on 64-bit Linux that return an int. */
final class Libc {
  static final int EINTR = 4;
  static final int ENOEXEC = 8;

  /** Larger than sigset_t, struct sigaction and the opaque types of posix_spawn. */
  private static final int STRUCT_BYTES = 512;

  private Libc() {}

  /** Returns the function's result, or the negated errno in place of -1. */
  static int call(String function, long... arguments) {
    NativeFunction.Result result =
        NativeFunction.libc(function, arguments.length).callWithErrno(arguments);
    return result.intValue() == -1 ? -result.errno() : result.intValue();
  }

  /** Calls a function that returns 0 on success. */
  static void check(String function, long... arguments) throws IOException {
    int result = call(function, arguments);
    if (result != 0) {
      throw new IOException(function + " failed with error " + Math.abs(result));
    }
  }

  /** Zeroed memory for a structure whose size depends on the C library. */
  static MemorySegment struct(Arena arena) {
    return arena.allocate(STRUCT_BYTES, Long.BYTES);
  }
}
