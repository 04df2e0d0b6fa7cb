package io.leasefs.s3.api;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Refuses requests that ask for a feature which the gateway would otherwise silently ignore. */
final class UnsupportedHeaders {
  private static final List<String> PREFIXES =
      List.of(
          "x-amz-server-side-encryption-",
          "x-amz-copy-source-server-side-encryption",
          "x-amz-website-redirect-location",
          "x-amz-write-offset-bytes",
          "x-amz-if-match-initiated-time",
          "x-amz-rename-source");

  /** Headers of unsupported features, with the values that ask for nothing. */
  private static final Map<String, Set<String>> DEFAULTS =
      Map.of(
          "x-amz-storage-class", Set.of("", "STANDARD"),
          "x-amz-server-side-encryption-bucket-key-enabled", Set.of("false", "False"),
          "x-amz-object-ownership", Set.of("BucketOwnerEnforced"));

  private static final Set<String> PRIVATE_ACLS =
      Set.of("", "private", "bucket-owner-full-control");

  private UnsupportedHeaders() {}

  static S3Exception noAcls(S3Error error) {
    return error.exception("ACLs are disabled. Leave the ACL out, and use a bucket policy.");
  }

  static void check(S3Request request) {
    if (!PRIVATE_ACLS.contains(request.header("x-amz-acl").orElse(""))
        || !request.headersUnder("x-amz-grant-").isEmpty()) {
      throw noAcls(
          request.key().isEmpty() && request.parameter("acl").isEmpty()
              ? S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP
              : S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED);
    }
    request
        .headersUnder(S3Request.AMZ)
        .forEach((name, value) -> {
          Set<String> defaults = DEFAULTS.get(name);
          if (defaults == null
              ? PREFIXES.stream().anyMatch(name::startsWith)
              : !defaults.contains(value)) {
            throw S3Error.NOT_IMPLEMENTED.exception(
                "The header " + name + " asks for a feature that is not implemented.");
          }
        });
  }
}
