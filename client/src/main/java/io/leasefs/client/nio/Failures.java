package io.leasefs.client.nio;

import static io.leasefs.client.blocking.IoExceptions.describe;
import static io.leasefs.client.blocking.IoExceptions.wasInterrupted;

import com.google.common.collect.Lists;
import com.google.common.io.Closer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Translates the client's failures into the exceptions of {@code java.nio.file}. */
final class Failures {
  private Failures() {}

  /** Client calls that return a value. */
  interface Call<T> {
    T call() throws IOException;
  }

  /** Client calls that return nothing. */
  interface Action {
    void run() throws IOException;
  }

  /** Runs client calls and reports their failure as one of this path. */
  static <T> T call(Path path, Call<T> call) throws IOException {
    try {
      return call.call();
    } catch (LeaseFsException failure) {
      throw translate(failure, path, null);
    } catch (FileSystemException translated) {
      throw translated;
    } catch (IOException wrapper) {
      throw wrapper.getCause() instanceof LeaseFsException failure
          ? translate(failure, path, null)
          : wrapper;
    }
  }

  static void run(Path path, Action action) throws IOException {
    call(
        path,
        () -> {
          action.run();
          return true;
        });
  }

  /** The result has the failure as its cause. */
  static IOException translate(LeaseFsException failure, Path path, @Nullable Path otherPath) {
    String file = path.toString();
    String other = otherPath == null ? null : otherPath.toString();
    String reason = describe(failure);
    if (reason.startsWith(file + ": ")) {
      reason = reason.substring(file.length() + 2);
    }
    IOException translated =
        switch (failure.code()) {
          // NOT_A_DIRECTORY concerns an ancestor, so the path itself does not exist.
          case NOT_FOUND, NOT_A_DIRECTORY ->
              failure.reason() == ErrorReason.NO_SUCH_XATTR
                  ? new FileSystemException(file, other, reason)
                  : new NoSuchFileException(file, other, reason);
          case ALREADY_EXISTS -> new FileAlreadyExistsException(other == null ? file : other);
          case NOT_EMPTY -> new DirectoryNotEmptyException(other == null ? file : other);
          case PERMISSION -> new AccessDeniedException(file, other, reason);
          default ->
              wasInterrupted(failure)
                  ? new InterruptedIOException(file + ": " + reason)
                  : new FileSystemException(file, other, reason);
        };
    translated.initCause(failure);
    return translated;
  }

  static boolean hasCode(IOException translated, ErrorCode code) {
    return translated.getCause() instanceof LeaseFsException failure && failure.code() == code;
  }

  static boolean hasReason(IOException translated, ErrorReason reason) {
    return translated.getCause() instanceof LeaseFsException failure && failure.reason() == reason;
  }

  static FileSystemException of(Path path, String reason) {
    return new FileSystemException(path.toString(), null, reason);
  }

  /** Runs every step and throws the first failure, with later ones suppressed. */
  static void closeAll(List<? extends Closeable> steps) throws IOException {
    try (Closer closer = Closer.create()) {
      Lists.reverse(steps).forEach(closer::register); // It closes the last one first.
    }
  }

  /** Closes a resource because of a failure, which it returns. */
  static IOException closeAfter(IOException failure, Closeable resource) {
    try {
      resource.close();
    } catch (IOException second) {
      failure.addSuppressed(second);
    }
    return failure;
  }
}
