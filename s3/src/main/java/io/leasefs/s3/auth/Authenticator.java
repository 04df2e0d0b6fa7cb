package io.leasefs.s3.auth;

import com.google.common.primitives.Longs;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Verifies that a request was signed recently with a known key. Thread-safe. */
public final class Authenticator {
  private static final Duration MAX_SKEW = Duration.ofMinutes(15);
  private static final String PAYLOAD_HASH = "x-amz-content-sha256";

  /** A verified request's key, and its body, which is verified as it is read. */
  public record Result(String accessKey, Payload payload) {}

  private final Map<String, String> secretKeys;

  /** Takes the secret key of each access key. */
  public Authenticator(Map<String, String> secretKeys) {
    this.secretKeys = Map.copyOf(secretKeys);
  }

  public Result authenticate(S3Request request, Instant now) {
    Optional<String> authorization = request.header("authorization");
    if (authorization.isPresent()) {
      SignatureFields fields = SignatureFields.ofHeader(request, authorization.get());
      return verify(
          request,
          fields,
          request
              .header(PAYLOAD_HASH)
              .orElseThrow(
                  () ->
                      S3Error.INVALID_REQUEST.exception(
                          "The header " + PAYLOAD_HASH + " is missing.")),
          now);
    }
    if (request.parameter("X-Amz-Algorithm").isPresent()) {
      String payloadHash =
          request
              .header(PAYLOAD_HASH)
              .or(() -> request.parameter("X-Amz-Content-Sha256"))
              .orElse(SignatureV4.UNSIGNED_PAYLOAD);
      return verify(request, SignatureFields.ofQuery(request), payloadHash, now);
    }
    if (request.parameter("AWSAccessKeyId").isPresent()) {
      return verifyVersion2(request, now);
    }
    throw S3Error.ACCESS_DENIED.exception(
        "The request is not signed. Configure an access key and a secret key.");
  }

  private Result verify(
      S3Request request, SignatureFields fields, String payloadHash, Instant now) {
    SignatureV4 signer =
        new SignatureV4(secretKey(fields.accessKey()), fields.time(), fields.region());
    if (!signer.scope().equals(fields.scope())) {
      throw S3Error.AUTHORIZATION_HEADER_MALFORMED.exception(
          "The credential's scope must be " + signer.scope() + ".");
    }
    checkTime(fields, now);
    SortedMap<String, String> headers = signedHeaders(request, fields.signedHeaders());
    Predicate<String> isSignedPath =
        path ->
            SignatureV4.same(
                signer.signRequest(request.method(), path, request.query(), headers, payloadHash),
                fields.signature());
    // Some clients sign the path as they send it, and some proxies encode it differently.
    if (!isSignedPath.test(request.rawPath())
        && !isSignedPath.test(
            PercentEncoding.encodePath(PercentEncoding.decode(request.rawPath())))) {
      throw SignatureV4.mismatch("request");
    }
    return new Result(
        fields.accessKey(), Payload.of(request, payloadHash, signer, fields.signature()));
  }

  private static void checkTime(SignatureFields fields, Instant now) {
    if (fields.lifetime().isPresent()
        && !now.isBefore(fields.time().plus(fields.lifetime().get()))) {
      throw expired();
    }
    if (fields.time().isAfter(now.plus(MAX_SKEW))
        || (fields.lifetime().isEmpty() && fields.time().isBefore(now.minus(MAX_SKEW)))) {
      throw S3Error.REQUEST_TIME_TOO_SKEWED.exception(
          "The request was signed at "
              + fields.time()
              + ", but the gateway's time is "
              + now
              + ".");
    }
  }

  /** Fails if the signature leaves out the host or a header that changes the request's meaning. */
  private static SortedMap<String, String> signedHeaders(S3Request request, List<String> names) {
    SortedMap<String, String> signed = new TreeMap<>();
    names.forEach(name -> signed.put(name, request.header(name).orElse("")));
    for (String name : request.headers().keySet()) {
      boolean required =
          name.equals("host") || (name.startsWith(S3Request.AMZ) && !name.equals(PAYLOAD_HASH));
      if (required && !signed.containsKey(name)) {
        throw S3Error.ACCESS_DENIED.exception("The header " + name + " is not signed.");
      }
    }
    return signed;
  }

  private Result verifyVersion2(S3Request request, Instant now) {
    String accessKey = request.text("AWSAccessKeyId");
    if (!PresignedV2.isSigned(request, secretKey(accessKey))) {
      throw SignatureV4.mismatch("request");
    }
    Long expires = Longs.tryParse(request.text("Expires"));
    if (expires == null || now.getEpochSecond() >= expires) {
      throw expired();
    }
    return new Result(accessKey, Payload.unsigned(request));
  }

  private String secretKey(String accessKey) {
    String secret = secretKeys.get(accessKey);
    if (secret == null) {
      throw S3Error.INVALID_ACCESS_KEY_ID.exception("The access key is not known to this gateway.");
    }
    return secret;
  }

  private static S3Exception expired() {
    return S3Error.ACCESS_DENIED.exception("The presigned URL has expired.");
  }
}
