package io.leasefs.server.disk;

import com.google.common.base.Throwables;
import io.leasefs.server.linux.NativeFunction;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.stream.Stream;

/**
 * Recognizes Linux error numbers in Java exceptions, in any locale. The JDK exposes only the C
 * library's translated message, so this asks the same library for each number's message.
 */
public enum Errno {
  EIO(5, "Input/output error"),
  EAGAIN(11, "Resource temporarily unavailable"),
  ENOMEM(12, "Cannot allocate memory"),
  ENOTDIR(20, "Not a directory"),
  ENFILE(23, "Too many open files in system"),
  EMFILE(24, "Too many open files"),
  EFBIG(27, "File too large"),
  ENOSPC(28, "No space left on device"),
  EROFS(30, "Read-only file system"),
  EDQUOT(122, "Disk quota exceeded");

  private static final int MAX_CAUSES = 16;

  private final int number;
  private final String untranslated;

  Errno(int number, String untranslated) {
    this.number = number;
    this.untranslated = untranslated;
  }

  /** Whether the failure, or one of its causes, is this error. */
  public boolean caused(Throwable failure) {
    String translated = NativeFunction.describeError(number);
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
      // Without a reason, a FileSystemException's message ends in the file's name.
      String text = cause instanceof FileSystemException e ? e.getReason() : cause.getMessage();
      if (text != null && (endsIn(text, translated) || endsIn(text, untranslated))) {
        return true;
      }
      cause = cause.getCause();
    }
    return false;
  }

  /** Whether a file does not exist. The JDK reports that by a class, and gives no reason. */
  public static boolean isMissingFile(Throwable failure) {
    return Throwables.getRootCause(failure) instanceof NoSuchFileException;
  }

  /** Whether the disk is full or the quota is used up. */
  public static boolean isDiskFull(Throwable failure) {
    return ENOSPC.caused(failure) || EDQUOT.caused(failure);
  }

  /** Whether a limit of the process or the kernel, other than disk space, was reached. */
  public static boolean isLimitReached(Throwable failure) {
    return Stream.of(EMFILE, ENFILE, ENOMEM, EAGAIN, EFBIG).anyMatch(e -> e.caused(failure));
  }

  private static boolean endsIn(String text, String reason) {
    return text.endsWith(reason) || text.endsWith("(" + reason + ")");
  }
}
