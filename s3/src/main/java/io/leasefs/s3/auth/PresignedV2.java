package io.leasefs.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.S3Request;
import java.util.Base64;
import java.util.Map;
import java.util.Set;

/** Signs presigned URLs of Signature Version 2, which boto3 creates unless told otherwise. */
final class PresignedV2 {
  /** The parameters of supported operations that this version signs, besides response- ones. */
  private static final Set<String> SUBRESOURCES =
      Set.of(
          "accelerate",
          "acl",
          "analytics",
          "cors",
          "delete",
          "inventory",
          "lifecycle",
          "location",
          "logging",
          "metrics",
          "notification",
          "object-lock",
          "ownershipControls",
          "partNumber",
          "policy",
          "publicAccessBlock",
          "replication",
          "requestPayment",
          "tagging",
          "uploadId",
          "uploads",
          "versionId",
          "versioning",
          "versions",
          "website");

  private PresignedV2() {}

  static boolean isSigned(S3Request request, String secretKey) {
    String path =
        (request.hostBucket().isEmpty() ? "" : "/" + request.hostBucket()) + request.rawPath();
    String signature = request.text("Signature");
    // Clients sign the path of a bucket with a final slash, whether or not they send it.
    return SignatureV4.same(sign(request, path, secretKey), signature)
        || (request.key().isEmpty()
            && SignatureV4.same(sign(request, path + "/", secretKey), signature));
  }

  private static String sign(S3Request request, String path, String secretKey) {
    StringBuilder text = new StringBuilder(request.method()).append('\n');
    text.append(request.header("content-md5").orElse("")).append('\n');
    text.append(request.header("content-type").orElse("")).append('\n');
    text.append(request.text("Expires")).append('\n');
    request
        .withQueryHeaders()
        .headersUnder(S3Request.AMZ)
        .forEach((name, value) -> text.append(name).append(':').append(value).append('\n'));
    text.append(path);
    char separator = '?';
    for (Map.Entry<String, String> parameter : request.query().entrySet()) {
      String name = parameter.getKey();
      if (SUBRESOURCES.contains(name) || name.startsWith("response-")) {
        text.append(separator).append(name);
        if (!parameter.getValue().isEmpty()) {
          text.append('=').append(S3Request.headerValue(name, parameter.getValue()));
        }
        separator = '&';
      }
    }
    return signText(text.toString(), secretKey);
  }

  /** Also signs the policy of a form. */
  static String signText(String text, String secretKey) {
    return Base64.getEncoder()
        .encodeToString(
            Digests.hmac("HmacSHA1", secretKey.getBytes(UTF_8), text.getBytes(ISO_8859_1)));
  }
}
