package io.leasefs.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.Timestamps;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Computes the signatures of AWS Signature Version 4 for one secret key, time and region. */
public final class SignatureV4 {
  public static final String ALGORITHM = "AWS4-HMAC-SHA256";
  public static final String UNSIGNED_PAYLOAD = "UNSIGNED-PAYLOAD";
  private static final String EMPTY_HASH = Digests.hex(Digests.sha256().digest());

  private final String timestamp;
  private final String scope;
  private final byte[] signingKey;

  public SignatureV4(String secretKey, Instant time, String region) {
    this(secretKey, time, region, null);
  }

  /** Takes an earlier signer of the same secret key, whose signing key is valid for a day. */
  SignatureV4(String secretKey, Instant time, String region, @Nullable SignatureV4 earlier) {
    timestamp = Timestamps.signature(time);
    scope = timestamp.substring(0, 8) + "/" + region + "/s3/aws4_request";
    signingKey =
        earlier != null && earlier.scope.equals(scope)
            ? earlier.signingKey
            : signingKey(secretKey, scope);
  }

  private static byte[] signingKey(String secretKey, String scope) {
    byte[] key = ("AWS4" + secretKey).getBytes(UTF_8);
    for (String part : Splitter.on('/').split(scope)) {
      key = hmac(key, part);
    }
    return key;
  }

  public String scope() {
    return scope;
  }

  /** Encodes and orders parameters for signing. The result is also a valid query string. */
  public static String canonicalQuery(Map<String, String> query) {
    SortedMap<String, String> encoded = new TreeMap<>();
    query.forEach(
        (name, value) -> encoded.put(PercentEncoding.encode(name), PercentEncoding.encode(value)));
    // MinIO's clients sign the values of a repeated parameter in the order in which they send them.
    encoded.computeIfPresent(
        S3Request.REPEATABLE,
        (name, values) ->
            values.replace(PercentEncoding.encode(S3Request.VALUE_SEPARATOR), "&" + name + "="));
    encoded.remove("X-Amz-Signature");
    return Joiner.on('&').withKeyValueSeparator('=').join(encoded);
  }

  /** Signs a request with the given headers, whose names are in lower case. */
  public String signRequest(
      String method,
      String encodedPath,
      Map<String, String> query,
      SortedMap<String, String> headers,
      String payloadHash) {
    StringBuilder lines = new StringBuilder(512);
    headers.forEach((name, value) ->
        lines
            .append(name)
            .append(':')
            .append(CharMatcher.anyOf(" \t").trimAndCollapseFrom(value, ' '))
            .append('\n'));
    String names = String.join(";", headers.keySet());
    String canonical =
        String.join("\n", method, encodedPath, canonicalQuery(query), lines, names, payloadHash);
    return sign(ALGORITHM, hash(canonical));
  }

  String signForm(String policy) {
    return Digests.hex(hmac(signingKey, policy));
  }

  String signChunk(String previous, byte[] sha256) {
    return sign(ALGORITHM + "-PAYLOAD", previous + "\n" + EMPTY_HASH + "\n" + Digests.hex(sha256));
  }

  String signTrailer(String previous, String trailer) {
    return sign(ALGORITHM + "-TRAILER", previous + "\n" + hash(trailer));
  }

  /** Compares in constant time. */
  static boolean same(String expected, String actual) {
    return MessageDigest.isEqual(expected.getBytes(UTF_8), actual.getBytes(UTF_8));
  }

  static S3Exception mismatch(String what) {
    return S3Error.SIGNATURE_DOES_NOT_MATCH.exception(
        "The signature of the " + what + " does not match. Check the secret key.");
  }

  private String sign(String algorithm, String subject) {
    return Digests.hex(
        hmac(signingKey, algorithm + "\n" + timestamp + "\n" + scope + "\n" + subject));
  }

  private static String hash(String headerText) {
    return Digests.hex(Digests.sha256().digest(headerText.getBytes(ISO_8859_1)));
  }

  private static byte[] hmac(byte[] key, String message) {
    return Digests.hmac("HmacSHA256", key, message.getBytes(UTF_8));
  }
}
