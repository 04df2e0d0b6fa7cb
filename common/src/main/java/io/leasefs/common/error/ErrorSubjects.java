package io.leasefs.common.error;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads and rewrites the subject of an error message, for display. A message about a file starts
 * with {@code PATH: }, or with {@code file ID: } if its author does not know the path.
 */
public final class ErrorSubjects {
  private static final String SEPARATOR = ": ";
  private static final Pattern FILE_ID = Pattern.compile("(^|(?<=: ))(write to )?file \\d+: ");

  private ErrorSubjects() {}

  /** Returns the path that the message starts with, if any. */
  public static Optional<String> path(LeaseFsException failure) {
    String message = message(failure);
    int end = message.indexOf(SEPARATOR);
    return message.startsWith("/") && end > 0
        ? Optional.of(message.substring(0, end))
        : Optional.empty();
  }

  /** Returns the missing directory of a {@link ErrorReason#NO_PARENT} failure. */
  public static Optional<String> missingParent(LeaseFsException failure) {
    String message = message(failure);
    int slash = message.lastIndexOf('/', message.lastIndexOf(ErrorReason.NO_PARENT.text()));
    return failure.reason() == ErrorReason.NO_PARENT && slash > 0
        ? Optional.of(message.substring(0, slash))
        : Optional.empty();
  }

  /** Whether the message starts with a file id. */
  public static boolean isFileId(LeaseFsException failure) {
    return FILE_ID.matcher(message(failure)).lookingAt();
  }

  /** Returns the failure with a message that starts with the path and has no file id. */
  public static LeaseFsException withPath(String path, LeaseFsException failure) {
    String message = FILE_ID.matcher(message(failure)).replaceAll("");
    return failure.saying(path + SEPARATOR + withoutPath(path, message));
  }

  /** Returns the message without the path, if it starts with it. */
  public static String withoutPath(String path, String message) {
    String prefix = path + SEPARATOR;
    return message.startsWith(prefix) ? message.substring(prefix.length()) : message;
  }

  private static String message(LeaseFsException failure) {
    return String.valueOf(failure.getMessage());
  }
}
