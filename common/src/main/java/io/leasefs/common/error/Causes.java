package io.leasefs.common.error;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Finds and describes the cause of a failed future. Not part of the client's API. */
public final class Causes {
  private Causes() {}

  /** Removes the exceptions that futures wrap around a failure. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /**
   * Returns the reason for a log line. Exceptions other than {@link LeaseFsException} keep their
   * class name, because their message may be missing or only a path.
   */
  public static String describe(Throwable failure) {
    Throwable cause = unwrap(failure);
    return cause instanceof LeaseFsException
        ? String.valueOf(cause.getMessage())
        : cause.toString();
  }
}
