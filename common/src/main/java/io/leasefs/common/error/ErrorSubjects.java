package io.leasefs.common.error;

import java.util.Objects;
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

  /** Returns the failure's path, or else the one that its message starts with, if any. */
  public static Optional<String> path(LeaseFsException failure) {
    if (failure.path() != null) {
      return Optional.of(failure.path());
    }
    String message = message(failure);
    int end = message.indexOf(SEPARATOR);
    return message.startsWith("/") && end > 0
        ? Optional.of(message.substring(0, end))
        : Optional.empty();
  }

  /** Returns the missing directory of a {@link ErrorReason#NO_PARENT} failure. */
  public static Optional<String> missingParent(LeaseFsException failure) {
    // The text of this reason has no slash, so the last one in the message belongs to the path.
    String path = Objects.requireNonNullElse(failure.path(), message(failure));
    int slash = path.lastIndexOf('/');
    return failure.reason() == ErrorReason.NO_PARENT && slash > 0
        ? Optional.of(path.substring(0, slash))
        : Optional.empty();
  }

  /** Whether the message starts with a file id. */
  public static boolean isFileId(LeaseFsException failure) {
    return FILE_ID.matcher(message(failure)).lookingAt();
  }

  /** Returns the failure with a message that starts with the path and has no file id. */
  public static LeaseFsException withPath(String path, LeaseFsException failure) {
    String message = FILE_ID.matcher(message(failure)).replaceAll("");
    return failure.about(path, withoutPath(path, message));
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
