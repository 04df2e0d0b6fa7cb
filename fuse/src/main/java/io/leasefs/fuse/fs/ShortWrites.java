package io.leasefs.fuse.fs;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.Operations.WriteCall;
import java.util.OptionalLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Repeats an error that the kernel has turned into a short write. Thread-safe.
 *
 * <p>The kernel splits a system call into requests. If any but the first fails, the call returns
 * the number of bytes before it, and the program writes the rest. That write must fail, or it would
 * continue behind lost bytes.
 */
final class ShortWrites {
  private final IntFunction<OptionalLong> callBytes;
  private long lastEnd = -1;
  private @Nullable LeaseFsException unreported;
  private long unreportedOffset;

  /**
   * @param callBytes returns the size of the call that a thread is making, if that can be found out
   */
  ShortWrites(IntFunction<OptionalLong> callBytes) {
    this.callBytes = callBytes;
  }

  /** Runs one request, unless it writes the rest of a call that has failed. */
  void run(long offset, int bytes, WriteCall call, Runnable request) {
    boolean continues = begin(offset, call);
    try {
      request.run();
    } catch (LeaseFsException failure) {
      if (continues && !callBytes.apply(call.thread()).equals(OptionalLong.of(bytes))) {
        remember(offset, failure);
      }
      throw failure;
    }
    succeeded(offset + bytes);
  }

  /** Returns whether the request starts where the last one ended successfully. */
  private synchronized boolean begin(long offset, WriteCall call) {
    boolean continues = offset == lastEnd;
    lastEnd = -1;
    LeaseFsException failure = unreported;
    if (failure != null && (call.append() || offset == unreportedOffset)) {
      unreported = null;
      throw failure;
    }
    return continues;
  }

  private synchronized void remember(long offset, LeaseFsException failure) {
    unreported = failure;
    unreportedOffset = offset;
  }

  private synchronized void succeeded(long end) {
    lastEnd = end;
  }
}
