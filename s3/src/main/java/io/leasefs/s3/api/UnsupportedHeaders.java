package io.leasefs.s3.api;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Refuses requests that ask for a feature which the gateway would otherwise silently ignore. */
final class UnsupportedHeaders {
  private static final List<String> PREFIXES =
      List.of(
          "x-amz-server-side-encryption",
          "x-amz-copy-source-server-side-encryption",
          "x-amz-object-lock-",
          "x-amz-grant-",
          "x-amz-website-redirect-location",
          "x-amz-write-offset-bytes",
          "x-amz-if-match-",
          "x-amz-expected-bucket-owner",
          "x-amz-source-expected-bucket-owner",
          "x-amz-rename-source");

  /** Headers of unsupported features, with the values that ask for nothing. */
  private static final Map<String, Set<String>> DEFAULTS =
      Map.of(
          "x-amz-acl", Set.of("", "private", "bucket-owner-full-control"),
          "x-amz-storage-class", Set.of("", "STANDARD"),
          "x-amz-tagging", Set.of(""),
          "x-amz-bucket-object-lock-enabled", Set.of("false", "False"),
          "x-amz-object-ownership", Set.of("BucketOwnerEnforced"));

  private UnsupportedHeaders() {}

  static void check(S3Request request) {
    request
        .headersUnder(S3Request.AMZ)
        .forEach(
            (name, value) -> {
              Set<String> defaults = DEFAULTS.get(name);
              if (defaults == null
                  ? PREFIXES.stream().anyMatch(name::startsWith)
                  : !defaults.contains(value)) {
                throw S3Error.NOT_IMPLEMENTED.exception(
                    "The header " + name + " asks for a feature that is not implemented.");
              }
            });
    request.parameter("versionId").ifPresent(UnsupportedHeaders::checkVersion);
  }

  /** Without versioning, each object has the one version "null". */
  static void checkVersion(String version) {
    if (!version.equals("null")) {
      throw S3Error.NOT_IMPLEMENTED.exception("Versioning is not implemented.");
    }
  }
}
