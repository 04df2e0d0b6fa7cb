package io.leasefs.s3.api;

import com.google.common.collect.Maps;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses a request with a header that the gateway would otherwise silently ignore. Amazon keeps
 * adding headers, so this class lists those that are understood.
 */
final class UnsupportedHeaders {
  /** The headers that any request may have. Those that ask for something are checked elsewhere. */
  private static final Pattern GENERAL =
      Pattern.compile(
          "x-amz-(algorithm|content-sha256|credential|date|expires|security-token|signature"
              + "|signedheaders|decoded-content-length|te|trailer|api-version|cf-id|user-agent"
              + "|sdk-.*|checksum-.*|meta-.*|acl|server-side-encryption|expected-bucket-owner"
              + "|request-payer|optional-object-attributes)");

  private static final String NEW_OBJECT =
      "x-amz-(tagging|object-lock-(mode|retain-until-date|legal-hold))";
  private static final String WRITE_CONDITIONS = "if-(none-)?match";
  private static final String SOURCE =
      "x-amz-(source-expected-bucket-owner"
          + "|copy-source(-if-((none-)?match|(un)?modified-since))?)";
  private static final String BYPASS = "x-amz-bypass-governance-retention";

  private static final Map<Operation, Pattern> OF_OPERATION =
      Maps.toMap(
          List.of(Operation.values()),
          operation -> Pattern.compile(String.join("|", headersOf(operation))));

  /** The headers of HTTP that restrict a change. */
  private static final Pattern RESTRICTIONS =
      Pattern.compile("if-((none-)?match|unmodified-since)|content-range");

  /** Headers of unsupported features, with the values that ask for nothing. */
  private static final Map<String, Set<String>> DEFAULTS =
      Map.of(
          "x-amz-storage-class",
          Set.of("", "STANDARD"),
          "x-amz-server-side-encryption-bucket-key-enabled",
          Set.of("false", "False"),
          "x-amz-bucket-namespace",
          Set.of("global"),
          "x-amz-object-ownership",
          Set.of("BucketOwnerEnforced"));

  private static final Set<String> PRIVATE_ACLS =
      Set.of("", "private", "bucket-owner-full-control");

  private UnsupportedHeaders() {}

  static S3Exception noAcls(S3Error error) {
    return error.exception("ACLs are disabled. Leave the ACL out, and use a bucket policy.");
  }

  private static List<String> headersOf(Operation operation) {
    return switch (operation) {
      case PUT_OBJECT -> List.of(NEW_OBJECT, WRITE_CONDITIONS);
      case COPY_OBJECT ->
          List.of(NEW_OBJECT, WRITE_CONDITIONS, SOURCE, "x-amz-(metadata|tagging)-directive");
      case CREATE_MULTIPART_UPLOAD -> List.of(NEW_OBJECT);
      case UPLOAD_PART_COPY -> List.of(SOURCE, "x-amz-copy-source-range");
      case COMPLETE_MULTIPART_UPLOAD -> List.of(WRITE_CONDITIONS, "x-amz-mp-object-size");
      case DELETE_OBJECT -> List.of(BYPASS, "if-match", "x-amz-if-match-(size|last-modified-time)");
      case DELETE_OBJECTS, PUT_OBJECT_RETENTION -> List.of(BYPASS);
      // MinIO's client offers to take the tags with the object. As with Amazon, it works without.
      case GET_OBJECT, HEAD_OBJECT -> List.of("x-amz-tagging-directive");
      case GET_OBJECT_ATTRIBUTES ->
          List.of("x-amz-(object-attributes|max-parts|part-number-marker)");
      case CREATE_BUCKET -> List.of("x-amz-bucket-object-lock-enabled");
      case PUT_OBJECT_LOCK_CONFIGURATION -> List.of("x-amz-bucket-object-lock-token");
      case PUT_BUCKET_POLICY -> List.of("x-amz-confirm-remove-self-bucket-access");
      case PUT_BUCKET_LIFECYCLE_CONFIGURATION ->
          List.of("x-amz-transition-default-minimum-object-size");
      default -> List.of();
    };
  }

  static void check(Operation operation, S3Request request) {
    if (!PRIVATE_ACLS.contains(request.header("x-amz-acl").orElse(""))
        || !request.headersUnder("x-amz-grant-").isEmpty()) {
      throw noAcls(
          request.key().isEmpty() && request.parameter("acl").isEmpty()
              ? S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP
              : S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED);
    }
    request
        .headers()
        .forEach((name, value) -> {
          if (!isUnderstood(operation, name, value)) {
            throw S3Error.NOT_IMPLEMENTED.exception(
                "%s with the header %s is not implemented.".formatted(operation.label(), name));
          }
        });
  }

  private static boolean isUnderstood(Operation operation, String name, String value) {
    Set<String> defaults = DEFAULTS.get(name);
    if (defaults != null) {
      return defaults.contains(value);
    }
    boolean asks =
        name.startsWith(S3Request.AMZ)
            || name.startsWith("x-minio-")
            || (!operation.isRead() && RESTRICTIONS.matcher(name).matches());
    return !asks
        || value.isEmpty()
        || GENERAL.matcher(name).matches()
        || Objects.requireNonNull(OF_OPERATION.get(operation)).matcher(name).matches();
  }
}
