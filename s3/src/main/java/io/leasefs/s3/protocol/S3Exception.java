package io.leasefs.s3.protocol;

import io.leasefs.common.error.LeaseFsException;
import java.util.LinkedHashMap;
import java.util.Map;

/** A failure that is reported to the S3 client. */
public final class S3Exception extends RuntimeException {
  private final S3Error error;
  private final Map<String, String> details = new LinkedHashMap<>();

  S3Exception(S3Error error, String message) {
    super(message, null, false, false);
    this.error = error;
  }

  /** Translates a failure of the file system that no operation has given a more exact meaning. */
  public static S3Exception of(LeaseFsException failure) {
    S3Error error =
        switch (failure.code()) {
          case PERMISSION -> S3Error.ACCESS_DENIED;
          case QUOTA_EXCEEDED -> S3Error.QUOTA_EXCEEDED;
          case NO_SPACE -> S3Error.INSUFFICIENT_STORAGE;
          case INVALID_PATH, INVALID_ARGUMENT -> S3Error.INVALID_ARGUMENT;
          case IS_A_DIRECTORY, NOT_A_DIRECTORY -> S3Error.KEY_CONFLICT;
          case FENCED, FILE_IN_USE -> S3Error.OPERATION_ABORTED;
          case INTERNAL, CORRUPT, WRONG_CLUSTER -> S3Error.INTERNAL_ERROR;
          default -> S3Error.SERVICE_UNAVAILABLE;
        };
    return error.exception(String.valueOf(failure.getMessage()));
  }

  /** Adds an element to the error document. */
  public S3Exception with(String element, String text) {
    details.put(element, text);
    return this;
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
