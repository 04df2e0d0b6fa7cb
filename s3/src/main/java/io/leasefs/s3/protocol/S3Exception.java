package io.leasefs.s3.protocol;

import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.util.LinkedHashMap;
import java.util.Map;

/** A failure that is reported to the S3 client. */
public final class S3Exception extends RuntimeException {
  private final S3Error error;
  private final Map<String, String> details = new LinkedHashMap<>();
  private final Map<String, String> headers = new LinkedHashMap<>();

  S3Exception(S3Error error, String message) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.error = error;
  }

  /** Translates a failure of the file system that no operation has given a more exact meaning. */
  public static S3Exception of(LeaseFsException failure) {
    return errorOf(failure).exception(String.valueOf(failure.getMessage()));
  }

  /** Like {@link #of}, but the text depends only on the error's code and reason. */
  public static S3Exception withFixedText(LeaseFsException failure) {
    S3Error error = errorOf(failure);
    return error.exception(
        switch (error) {
          case ACCESS_DENIED -> "Access is denied.";
          case QUOTA_EXCEEDED ->
              "The quota of the key's directory, or of one above it, is exceeded.";
          case INSUFFICIENT_STORAGE ->
              failure.reason() == ErrorReason.HEAP_FULL
                  ? "The master's heap has no room for more metadata."
                  : "The cluster has no room for the data.";
          case INVALID_ARGUMENT -> "The file system does not accept the key or another argument.";
          case KEY_CONFLICT -> "The key needs a file and a directory to have the same path.";
          case OPERATION_ABORTED -> "Another client is using the object. Try again.";
          case INTERNAL_ERROR -> "Internal error. See the gateway's log.";
          default -> "The cluster cannot serve the request now. Try again.";
        });
  }

  /** The failure of a conditional read, write or delete. */
  public static S3Exception preconditionFailed() {
    return S3Error.PRECONDITION_FAILED.exception(
        "The condition does not hold for the current object.");
  }

  private static S3Error errorOf(LeaseFsException failure) {
    return switch (failure.code()) {
      case PERMISSION -> S3Error.ACCESS_DENIED;
      case QUOTA_EXCEEDED -> S3Error.QUOTA_EXCEEDED;
      case NO_SPACE -> S3Error.INSUFFICIENT_STORAGE;
      case INVALID_PATH, INVALID_ARGUMENT -> S3Error.INVALID_ARGUMENT;
      case IS_A_DIRECTORY, NOT_A_DIRECTORY -> S3Error.KEY_CONFLICT;
      case FENCED, FILE_IN_USE -> S3Error.OPERATION_ABORTED;
      case INTERNAL, CORRUPT, WRONG_CLUSTER -> S3Error.INTERNAL_ERROR;
      default -> S3Error.SERVICE_UNAVAILABLE;
    };
  }

  /** Adds an element to the error document. */
  public S3Exception with(String element, String text) {
    details.put(element, text);
    return this;
  }

  /** Adds a header to the response. */
  public S3Exception withHeader(String name, String value) {
    headers.put(name, value);
    return this;
  }

  Map<String, String> headers() {
    return headers;
  }

  Map<String, String> details() {
    return details;
  }

  public S3Error error() {
    return error;
  }

  public String description() {
    return String.valueOf(getMessage());
  }
}
