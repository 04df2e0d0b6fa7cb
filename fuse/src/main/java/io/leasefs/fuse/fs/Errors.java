package io.leasefs.fuse.fs;

import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates failures to error numbers, and logs those whose cause a number cannot convey. */
final class Errors {
  private static final Logger log = LoggerFactory.getLogger(Errors.class);

  private Errors() {}

  static Errno errnoOf(Throwable thrown, Function<LeaseFsException, String> message) {
    Throwable failure = Causes.unwrap(thrown);
    if (failure instanceof ErrnoException known) {
      return known.errno();
    }
    if (!(failure instanceof LeaseFsException cause)) {
      log.error("request failed", failure);
      return Errno.EIO;
    }
    Errno errno =
        switch (cause.reason()) {
          case NO_SUCH_XATTR -> Errno.ENODATA;
          case LINK_LIMIT -> Errno.EMLINK;
          case READ_ONLY_SNAPSHOT, READ_ONLY_MIRROR -> Errno.EROFS;
          case MUST_COPY -> Errno.EXDEV;
          case OBJECT_LOCKED -> Errno.EPERM;
          case XATTRS_TOO_LARGE -> Errno.ENOSPC;
          default -> errnoOf(cause.code());
        };
    if (errno == Errno.EIO || errno == Errno.ENOSPC || errno == Errno.EBUSY) {
      log.warn("request failed errno={} code={}: {}", errno, cause.code(), message.apply(cause));
    }
    return errno;
  }

  /** Runs a call and reports one of its error codes with another number than usual. */
  static <T> T mapping(ErrorCode code, Errno errno, Supplier<T> call) {
    try {
      return call.get();
    } catch (LeaseFsException failure) {
      throw failure.code() == code ? errno.exception() : failure;
    }
  }

  /**
   * NOT_FOUND means that something the kernel has just looked up is gone. After ESTALE the kernel
   * looks up the path again, and finds its replacement or reports ENOENT.
   */
  private static Errno errnoOf(ErrorCode code) {
    return switch (code) {
      case NOT_FOUND -> Errno.ESTALE;
      case ALREADY_EXISTS -> Errno.EEXIST;
      case PERMISSION -> Errno.EACCES;
      case INVALID_PATH -> Errno.ENAMETOOLONG;
      case INVALID_ARGUMENT -> Errno.EINVAL;
      case NOT_A_DIRECTORY -> Errno.ENOTDIR;
      case IS_A_DIRECTORY -> Errno.EISDIR;
      case NOT_EMPTY -> Errno.ENOTEMPTY;
      case NO_SPACE -> Errno.ENOSPC;
      case QUOTA_EXCEEDED -> Errno.EDQUOT;
      case RECORD_TOO_LARGE -> Errno.EFBIG;
      case FILE_IN_USE -> Errno.EBUSY;
      case LOG_SHORT -> Errno.EROFS;
      default -> Errno.EIO;
    };
  }
}
