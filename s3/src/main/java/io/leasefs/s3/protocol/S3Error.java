package io.leasefs.s3.protocol;

import com.google.common.base.CaseFormat;

/** The error codes that the gateway sends, each with its HTTP status. */
public enum S3Error {
  ACCESS_DENIED(403),
  AUTHORIZATION_HEADER_MALFORMED(400),
  AUTHORIZATION_QUERY_PARAMETERS_ERROR(400),
  BAD_DIGEST(400),
  BUCKET_ALREADY_EXISTS(409),
  BUCKET_NOT_EMPTY(409),
  CONDITIONAL_REQUEST_CONFLICT(409),
  ENTITY_TOO_LARGE(400),
  ENTITY_TOO_SMALL(400),
  INCOMPLETE_BODY(400),
  INSUFFICIENT_STORAGE(507),
  INTERNAL_ERROR(500),
  INVALID_ACCESS_KEY_ID(403),
  INVALID_ARGUMENT(400),
  INVALID_BUCKET_NAME(400),
  INVALID_DIGEST(400),
  INVALID_PART(400),
  INVALID_PART_ORDER(400),
  INVALID_RANGE(416),
  INVALID_REQUEST(400),
  INVALID_URI(400, "InvalidURI"),
  /** A file and a directory would have the same path. S3 itself has no such error. */
  KEY_CONFLICT(409),
  KEY_TOO_LONG_ERROR(400),
  MALFORMED_XML(400, "MalformedXML"),
  MAX_MESSAGE_LENGTH_EXCEEDED(400),
  METADATA_TOO_LARGE(400),
  MISSING_CONTENT_LENGTH(411),
  NO_SUCH_BUCKET(404),
  NO_SUCH_BUCKET_POLICY(404),
  NO_SUCH_CONFIGURATION(404),
  NO_SUCH_CORS_CONFIGURATION(404, "NoSuchCORSConfiguration"),
  NO_SUCH_KEY(404),
  NO_SUCH_LIFECYCLE_CONFIGURATION(404),
  NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION(404),
  NO_SUCH_TAG_SET(404),
  NO_SUCH_UPLOAD(404),
  NO_SUCH_WEBSITE_CONFIGURATION(404),
  NOT_IMPLEMENTED(501),
  OBJECT_LOCK_CONFIGURATION_NOT_FOUND_ERROR(404),
  OPERATION_ABORTED(409),
  OWNERSHIP_CONTROLS_NOT_FOUND_ERROR(404),
  PRECONDITION_FAILED(412),
  QUOTA_EXCEEDED(403),
  REPLICATION_CONFIGURATION_NOT_FOUND_ERROR(404),
  REQUEST_HEADER_SECTION_TOO_LARGE(400),
  REQUEST_TIME_TOO_SKEWED(403),
  SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND_ERROR(404),
  SERVICE_UNAVAILABLE(503),
  SIGNATURE_DOES_NOT_MATCH(403),
  SHA256_MISMATCH(400, "XAmzContentSHA256Mismatch");

  private final int status;
  private final String code;

  S3Error(int status) {
    this.status = status;
    this.code = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
  }

  S3Error(int status, String code) {
    this.status = status;
    this.code = code;
  }

  public int status() {
    return status;
  }

  /** The name on the wire, such as {@code NoSuchKey}. */
  public String code() {
    return code;
  }

  public S3Exception exception(String message) {
    return new S3Exception(this, message);
  }
}
