package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.KEY;
import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.client;
import static io.leasefs.s3.TestGateways.credentials;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.gateway;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.protocol.S3Request;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

@ExtendWith(TestGateways.class)
class BadRequestsTest {
  private final String bucket = newBucket();

  @Test
  void wrongChecksumsAndBrokenUploadsLeaveNothing() throws IOException {
    for (int size : new int[] {100, 1_500_000}) {
      String body = "x".repeat(size);
      String chunks = Integer.toHexString(size) + "\r\n" + body + "\r\n0\r\n";
      assertRefused("BadDigest", upload().header("content-md5", "A".repeat(22) + "==").send(body));
      assertRefused("BadDigest", upload().header("x-amz-checksum-crc32c", "AAAAAA==").send(body));
      assertRefused(
          "XAmzContentSHA256Mismatch",
          upload().header("x-amz-content-sha256", "0".repeat(64)).send(body));
      assertRefused("IncompleteBody", upload().header("content-length", size + 1).send(body));
      assertRefused(
          "BadDigest", withTrailer(size).send(chunks + "x-amz-checksum-crc32:AAAAAA==\r\n\r\n"));
      assertRefused("InvalidRequest", withTrailer(size).send(chunks + "\r\n"));
      assertRefused(
          "IncompleteBody", withTrailer(size).send(chunks.substring(0, chunks.length() - 3)));
      assertRefused("IncompleteBody", withTrailer(size - 1).send(chunks + "\r\n"));
      assertRefused(
          "SignatureDoesNotMatch",
          upload()
              .header("x-amz-content-sha256", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD")
              .send(
                  chunks.replaceFirst("\r", ";chunk-signature=" + "0".repeat(64) + "\r") + "\r\n"));
    }
    assertThat(
            withTrailer(9)
                .send("4\r\n1234\r\n5\r\n56789\r\n0\r\nx-amz-checksum-crc32:y/Q5Jg==\r\n\r\n"))
        .startsWith("HTTP/1.1 200");
    assertThat(get(bucket, "new/key")).asString(UTF_8).isEqualTo("123456789");
  }

  @Test
  void keysThatAreNotPathsAreRefused() throws IOException {
    String neighbour = newBucket();
    for (String key :
        List.of(
            "../" + neighbour + "/x",
            "%2e%2e%2f" + neighbour + "%2fx",
            "a//b",
            "/a",
            "a/./b",
            "a//",
            "n".repeat(256),
            ".leasefs-s3-0",
            "a/.leasefs-put-0")) {
      assertRefused("InvalidArgument", RawRequest.put("/" + bucket + "/" + key).send(""));
    }
    assertRefused("KeyTooLongError", RawRequest.put("/" + bucket + "/ab".repeat(400)).send(""));
    assertRefused(
        "InvalidBucketName", RawRequest.put("/" + bucket + "%2f..%2f" + neighbour + "/x").send(""));
    assertRefused(
        "InvalidArgument",
        upload().header("x-amz-copy-source", bucket + "/../" + neighbour + "/x").send(""));
    assertThat(entries(neighbour)).isZero();
  }

  @Test
  void limitsAreEnforcedBeforeTheBodyIsRead() throws IOException {
    assertRefused("EntityTooLarge", upload().header("content-length", 6L << 30).send(""));
    assertRefused("MetadataTooLarge", upload().header("x-amz-meta-a", "x".repeat(2048)).send(""));
    assertRefused(
        "RequestHeaderSectionTooLarge", upload().header("padding", "x".repeat(17_000)).send(""));
    assertRefused(
        "MaxMessageLengthExceeded", batchDelete().header("content-length", 5 << 20).send(""));
    assertRefused("MalformedXML", batchDelete().send("<Delete>" + "<a>".repeat(20_000)));
    assertRefused(
        "MalformedXML",
        batchDelete()
            .send(
                "<!DOCTYPE Delete [<!ENTITY k 'key'>]><Delete><Object><Key>&k;</Key></Object></Delete>"));
    assertRefused(
        "InvalidArgument",
        new RawRequest("PUT", "/" + bucket + "/key", Map.of("uploadId", "0", "partNumber", "10001"))
            .send(""));
  }

  @Test
  void requestsNeedACurrentAndCompleteSignature() throws IOException {
    assertThat(status(gateway.endpoint().resolve("/" + bucket).toString())).isEqualTo(403);
    assertRefused(
        "RequestTimeTooSkewed",
        upload().signedAt(Instant.now().minus(Duration.ofMinutes(16))).send(""));
    assertRefused("AccessDenied", upload().unsignedHeader("x-amz-meta-added", "1").send(""));
    try (S3Client unknown = client(gateway, AccessKey.random()).build();
        S3Client wrong =
            client(gateway, new AccessKey(KEY.id(), "wrong secret", Optional.empty())).build()) {
      assertFails("InvalidAccessKeyId", unknown::listBuckets);
      assertFails("SignatureDoesNotMatch", wrong::listBuckets);
    }
  }

  @Test
  void aPresignedUrlGrantsOneRequestUntilItExpires() throws IOException {
    put(bucket, "a b", new byte[1]);
    URL url;
    try (S3Presigner presigner =
        S3Presigner.builder()
            .endpointOverride(gateway.endpoint())
            .region(Region.EU_WEST_1)
            .credentialsProvider(credentials(KEY))
            .build()) {
      url =
          presigner
              .presignGetObject(presign ->
                  presign
                      .signatureDuration(Duration.ofHours(1))
                      .getObjectRequest(request -> request.bucket(bucket).key("a b")))
              .url();
    }
    assertThat(status(url.toString())).isEqualTo(200);
    assertThat(status(url.toString().replace("a%20b", "other"))).isEqualTo(403);
    assertThat(status(url + "&response-content-type=text/html")).isEqualTo(403);

    S3Request request =
        new S3Request(
            "GET",
            url.getPath(),
            S3Request.parseQuery(url.getQuery()),
            new TreeMap<>(Map.of("host", url.getAuthority())),
            "",
            InputStream.nullInputStream());
    Authenticator authenticator = new Authenticator(Map.of(KEY.id(), KEY.secret()));
    assertThat(
            authenticator
                .authenticate(request, Instant.now().plus(Duration.ofMinutes(30)))
                .accessKey())
        .contains(KEY.id());
    assertThatThrownBy(
            () -> authenticator.authenticate(request, Instant.now().plus(Duration.ofHours(1))))
        .hasMessageContaining("expired");
  }

  @Test
  void healthAndMetricsNeedNoSignature() throws IOException {
    String admin = "http://" + gateway.adminAddress();
    assertThat(status(admin + "/health")).isEqualTo(200);
    try (InputStream metrics = open(admin + "/metrics").getInputStream()) {
      assertThat(metrics.readAllBytes())
          .asString(UTF_8)
          .contains("leasefs_s3_active_requests", "leasefs_s3_received_bytes_total");
    }
  }

  private void assertRefused(String code, String response) {
    assertThat(response).contains("<Code>" + code + "</Code>");
    assertThat(entries(bucket)).isZero();
  }

  private RawRequest upload() {
    return RawRequest.put("/" + bucket + "/new/key");
  }

  private RawRequest withTrailer(int length) {
    return upload()
        .header("x-amz-content-sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
        .header("x-amz-decoded-content-length", length)
        .header("x-amz-trailer", "x-amz-checksum-crc32");
  }

  private RawRequest batchDelete() {
    return new RawRequest("POST", "/" + bucket, Map.of("delete", ""));
  }

  private static int status(String url) throws IOException {
    return open(url).getResponseCode();
  }

  private static HttpURLConnection open(String url) throws IOException {
    return (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
  }
}
