package io.leasefs.hadoop;

import static io.leasefs.client.blocking.IoExceptions.describe;
import static io.leasefs.client.blocking.IoExceptions.wasInterrupted;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.function.Function;
import org.apache.hadoop.HadoopIllegalArgumentException;
import org.apache.hadoop.fs.ChecksumException;
import org.apache.hadoop.fs.ClusterStorageCapacityExceededException;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.InvalidPathException;
import org.apache.hadoop.fs.ParentNotDirectoryException;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.security.AccessControlException;
import org.apache.hadoop.util.functional.CallableRaisingIOE;

/**
 * Translates client errors into the exceptions that HDFS throws. The exception for a path of the
 * wrong type depends on what the operation expected to find there.
 */
final class Failures {
  /** HDFS reports this one by name too, so its class need not be on the class path. */
  private static final String ALREADY_BEING_CREATED =
      "org.apache.hadoop.hdfs.protocol.AlreadyBeingCreatedException";

  private Failures() {}

  /** Runs an operation that needs an existing file or directory. */
  static <T> T onEntry(String path, Function<String, T> operation) throws IOException {
    try {
      return operation.apply(path);
    } catch (LeaseFsException failure) {
      throw ofEntry(path, failure);
    }
  }

  static IOException ofEntry(String path, LeaseFsException failure) {
    if (failure.reason() == ErrorReason.NO_SUCH_XATTR) {
      return withCause(new IOException(describe(failure)), failure);
    }
    if (isMissing(failure)) {
      return withCause(new FileNotFoundException("File does not exist: " + path), failure);
    }
    if (failure.code() == ErrorCode.IS_A_DIRECTORY) {
      return withCause(new FileNotFoundException("Path is not a file: " + path), failure);
    }
    return of(failure);
  }

  static boolean isMissing(LeaseFsException failure) {
    return failure.code() == ErrorCode.NOT_FOUND || failure.code() == ErrorCode.NOT_A_DIRECTORY;
  }

  /** Returns the checked exception, or throws Hadoop's unchecked one for an invalid path. */
  static IOException of(LeaseFsException failure) {
    String message = describe(failure);
    if (wasInterrupted(failure)) {
      return withCause(new InterruptedIOException(message), failure);
    }
    IOException translated =
        switch (failure.code()) {
          case NOT_FOUND -> new FileNotFoundException(message);
          case ALREADY_EXISTS, IS_A_DIRECTORY -> new FileAlreadyExistsException(message);
          case NOT_A_DIRECTORY -> new ParentNotDirectoryException(message);
          case PERMISSION -> new AccessControlException(message);
          case NO_SPACE, QUOTA_EXCEEDED -> new ClusterStorageCapacityExceededException(message);
          case FILE_IN_USE -> new RemoteException(ALREADY_BEING_CREATED, message);
          case INVALID_PATH -> throw withCause(new InvalidPathException(message), failure);
          default -> new IOException(message);
        };
    return withCause(translated, failure);
  }

  static IOException ofRead(long position, LeaseFsException failure) {
    return failure.code() == ErrorCode.CORRUPT
        ? withCause(new ChecksumException(describe(failure), position), failure)
        : of(failure);
  }

  /** For the operations whose specification makes a bad argument an unchecked exception. */
  static void throwIfIllegalArgument(LeaseFsException failure) {
    if (failure.code() == ErrorCode.INVALID_ARGUMENT) {
      throw withCause(new HadoopIllegalArgumentException(describe(failure)), failure);
    }
  }

  private static <E extends Exception> E withCause(E exception, LeaseFsException cause) {
    exception.initCause(cause);
    return exception;
  }

  /** Runs the action and translates its failure. */
  static void run(Runnable action) throws IOException {
    try {
      action.run();
    } catch (LeaseFsException failure) {
      throw of(failure);
    }
  }

  /** Returns the result of the call or translates its failure. */
  static <T> T call(CallableRaisingIOE<T> call) throws IOException {
    try {
      return call.apply();
    } catch (LeaseFsException failure) {
      throw of(failure);
    }
  }
}
