package io.leasefs.client.blocking;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Translates the library's unchecked failures for the {@code java.io} streams. */
public final class IoExceptions {
  private IoExceptions() {}

  public static <T> T call(Supplier<T> call) throws IOException {
    try {
      return call.get();
    } catch (LeaseFsException failure) {
      throw of(failure);
    }
  }

  public static IOException of(LeaseFsException failure) {
    String message = failure.getMessage();
    IOException checked;
    if (wasInterrupted(failure)) {
      checked = new InterruptedIOException(message);
    } else if (failure.code() == ErrorCode.NOT_FOUND) {
      checked = new FileNotFoundException(message);
    } else {
      checked = new IOException(message);
    }
    checked.initCause(failure);
    return checked;
  }

  /** Returns the message, followed by the hint if there is one. */
  public static String describe(LeaseFsException failure) {
    return failure.getMessage() + (failure.hint() == null ? "" : "; " + failure.hint());
  }

  /** Whether an interrupt caused the failure. */
  public static boolean wasInterrupted(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof InterruptedException || wasInterrupted(failure.getCause()));
  }

  /** Runs the action and translates its failure. */
  public static void run(Runnable action) throws IOException {
    try {
      action.run();
    } catch (LeaseFsException failure) {
      throw of(failure);
    }
  }
}
