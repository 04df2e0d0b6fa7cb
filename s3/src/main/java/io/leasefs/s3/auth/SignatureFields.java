package io.leasefs.s3.auth;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of a version 4 signature, from the Authorization header or from a presigned URL.
 *
 * @param lifetime how long a presigned URL is valid; empty for a header
 */
record SignatureFields(
    String accessKey,
    String region,
    String scope,
    Instant time,
    Optional<Duration> lifetime,
    List<String> signedHeaders,
    String signature) {
  private static final Duration MAX_LIFETIME = Duration.ofDays(7);

  static SignatureFields ofHeader(S3Request request, String authorization) {
    if (!authorization.startsWith(SignatureV4.ALGORITHM + " ")) {
      throw S3Error.INVALID_REQUEST.exception(
          "This kind of signature is not supported. Use " + SignatureV4.ALGORITHM + ".");
    }
    Map<String, String> fields = new HashMap<>();
    for (String field :
        Splitter.on(',')
            .trimResults()
            .split(authorization.substring(SignatureV4.ALGORITHM.length()))) {
      int equals = field.indexOf('=');
      fields.put(field.substring(0, Math.max(0, equals)), field.substring(equals + 1));
    }
    Instant time =
        request
            .header("x-amz-date")
            .or(() -> request.header("date"))
            .flatMap(text -> Timestamps.parseSignature(text).or(() -> Timestamps.parseHttp(text)))
            .orElseThrow(() ->
                S3Error.ACCESS_DENIED.exception(
                    "The request has no valid x-amz-date or Date header."));
    return of(fields, "", time, Optional.empty(), S3Error.AUTHORIZATION_HEADER_MALFORMED);
  }

  static SignatureFields ofQuery(S3Request request) {
    S3Error malformed = S3Error.AUTHORIZATION_QUERY_PARAMETERS_ERROR;
    if (!request.text("X-Amz-Algorithm").equals(SignatureV4.ALGORITHM)) {
      throw malformed.exception("X-Amz-Algorithm must be " + SignatureV4.ALGORITHM + ".");
    }
    Instant time =
        Timestamps.parseSignature(request.text("X-Amz-Date"))
            .orElseThrow(
                () -> malformed.exception("X-Amz-Date must have the form 20260131T235959Z."));
    Long seconds = Longs.tryParse(request.text("X-Amz-Expires"));
    if (seconds == null || seconds < 0 || seconds > MAX_LIFETIME.toSeconds()) {
      throw S3Error.ACCESS_DENIED.exception(
          "X-Amz-Expires must be 0 to " + MAX_LIFETIME.toSeconds() + " seconds.");
    }
    return of(request.query(), "X-Amz-", time, Optional.of(Duration.ofSeconds(seconds)), malformed);
  }

  private static SignatureFields of(
      Map<String, String> fields,
      String prefix,
      Instant time,
      Optional<Duration> lifetime,
      S3Error malformed) {
    List<String> credential =
        Splitter.on('/').splitToList(fields.getOrDefault(prefix + "Credential", ""));
    String headers = fields.get(prefix + "SignedHeaders");
    String signature = fields.get(prefix + "Signature");
    if (credential.size() != 5 || headers == null || signature == null) {
      throw malformed.exception(
          "A signature needs Credential=KEY/DATE/REGION/s3/aws4_request, SignedHeaders and Signature.");
    }
    return new SignatureFields(
        credential.getFirst(),
        credential.get(2),
        String.join("/", credential.subList(1, 5)),
        time,
        lifetime,
        Splitter.on(';').splitToList(headers),
        signature);
  }
}
