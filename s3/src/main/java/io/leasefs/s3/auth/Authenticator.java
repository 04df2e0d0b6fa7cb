package io.leasefs.s3.auth;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Verifies that a request was signed recently with a known key. Thread-safe. */
public final class Authenticator {
  /** How far a client's clock may be from the gateway's. */
  public static final Duration MAX_SKEW = Duration.ofMinutes(15);

  private static final String PAYLOAD_HASH = "x-amz-content-sha256";

  /**
   * A verified request's key, and its body, which is verified as it is read.
   *
   * @param accessKey empty if the request has no signature
   * @param signed the epoch if the signature has no time, so that it exceeds every limit on its age
   */
  public record Result(Optional<String> accessKey, Instant signed, Payload payload) {}

  private final Map<String, String> secretKeys;
  private final Map<String, SignatureV4> lastSigners = new ConcurrentHashMap<>();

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
              .orElseThrow(() ->
                  S3Error.INVALID_REQUEST.exception("The header " + PAYLOAD_HASH + " is missing.")),
          now);
    }
    if (SignatureKind.of(request).equals(SignatureKind.URL)) {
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
    return new Result(Optional.empty(), Instant.EPOCH, Payload.unsigned(request));
  }

  /**
   * Returns the key that signed a form's policy, or empty if the form has no part of a signature.
   */
  public Optional<String> authenticateForm(Map<String, String> fields) {
    if (Stream.of("policy", "signature", "awsaccesskeyid", "x-amz-signature", "x-amz-credential")
        .noneMatch(fields::containsKey)) {
      return Optional.empty();
    }
    String policy = field(fields, "policy");
    boolean version2 = SignatureKind.ofForm(fields).equals(SignatureKind.FORM_V2);
    String signature = field(fields, version2 ? "signature" : "x-amz-signature");
    String credential = field(fields, version2 ? "awsaccesskeyid" : "x-amz-credential");
    List<String> scope = Splitter.on('/').splitToList(credential);
    String accessKey = scope.getFirst();
    String expected =
        version2
            ? PresignedV2.signText(policy, secretKey(credential))
            : formSigner(fields, scope).signForm(policy);
    if (!SignatureV4.same(expected, signature)) {
      throw SignatureV4.mismatch("form");
    }
    return Optional.of(accessKey);
  }

  /** Like {@link Result#signed}, for a form that has been authenticated. */
  public static Instant timeOfForm(Map<String, String> fields) {
    return SignatureKind.ofForm(fields).equals(SignatureKind.FORM_V2)
        ? Instant.EPOCH
        : Timestamps.parseSignature(fields.getOrDefault("x-amz-date", "")).orElse(Instant.EPOCH);
  }

  private SignatureV4 formSigner(Map<String, String> fields, List<String> credential) {
    Optional<Instant> time = Timestamps.parseSignature(field(fields, "x-amz-date"));
    if (!field(fields, "x-amz-algorithm").equals(SignatureV4.ALGORITHM)
        || time.isEmpty()
        || credential.size() != 5) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "A form needs x-amz-algorithm=%s, x-amz-date=20260131T235959Z and x-amz-credential=KEY/DATE/REGION/s3/aws4_request."
              .formatted(SignatureV4.ALGORITHM));
    }
    return new SignatureV4(secretKey(credential.getFirst()), time.get(), credential.get(2));
  }

  private static String field(Map<String, String> fields, String name) {
    String value = fields.get(name);
    if (value == null) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "A signed form needs the field '" + name + "' before its file.");
    }
    return value;
  }

  private Result verify(
      S3Request request, SignatureFields fields, String payloadHash, Instant now) {
    String key = fields.accessKey();
    SignatureV4 signer =
        new SignatureV4(secretKey(key), fields.time(), fields.region(), lastSigners.get(key));
    lastSigners.put(key, signer);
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
        Optional.of(fields.accessKey()),
        fields.time(),
        Payload.of(request, payloadHash, signer, fields.signature()));
  }

  private static void checkTime(SignatureFields fields, Instant now) {
    if (fields.lifetime().isPresent()
        && !now.isBefore(fields.time().plus(fields.lifetime().get()))) {
      throw expired();
    }
    if (fields.time().isAfter(now.plus(MAX_SKEW))
        || (fields.lifetime().isEmpty() && fields.time().isBefore(now.minus(MAX_SKEW)))) {
      throw S3Error.REQUEST_TIME_TOO_SKEWED.exception(
          "The request was signed at %s, but the gateway's time is %s."
              .formatted(fields.time(), now));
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
      throw S3Error.SIGNATURE_DOES_NOT_MATCH.exception(
          "The signature of the request does not match. Check the secret key, and that the URL was"
              + " signed with this request's Content-Type and Content-MD5, as version 2 requires.");
    }
    Long expires = Longs.tryParse(request.text("Expires"));
    if (expires == null || now.getEpochSecond() >= expires) {
      throw expired();
    }
    return new Result(Optional.of(accessKey), Instant.EPOCH, Payload.unsigned(request));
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
