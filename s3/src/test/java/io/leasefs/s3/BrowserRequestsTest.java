package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.KEY;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.gateway;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.s3;
import static io.leasefs.s3.TestGateways.second;
import static io.leasefs.s3.TestGateways.unsigned;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.PercentEncoding;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.model.CORSRule;

@ExtendWith(TestGateways.class)
class BrowserRequestsTest {
  private static final String APP = "https://app.example";
  private static final String FUTURE = "2100-01-01T00:00:00.000Z";
  private static final String ALLOW_ORIGIN = "access-control-allow-origin";

  private final String bucket = newBucket();
  private final String conditions =
      "{'bucket': '"
          + bucket
          + "'}, ['starts-with', '$key', 'up/'], ['starts-with', '$Content-Type', 'image/'], ['content-length-range', 2, 400000]";

  @Test
  void corsRulesHoldAtEveryGatewayAtOnce() {
    assertThat(preflight(APP, "PUT", "").statusCode()).isEqualTo(403);
    CORSRule rule =
        CORSRule.builder()
            .allowedOrigins("https://*.example")
            .allowedMethods("PUT")
            .allowedHeaders("X-Amz-*")
            .exposeHeaders("ETag")
            .maxAgeSeconds(60)
            .build();
    s3.putBucketCors(request -> request.bucket(bucket).corsConfiguration(it -> it.corsRules(rule)));

    assertThat(s3.getBucketCors(request -> request.bucket(bucket)).corsRules())
        .containsExactly(rule);
    assertThat(preflight(APP, "PUT", "x-amz-date, X-Amz-Meta-A").headers().map())
        .containsEntry(ALLOW_ORIGIN, List.of(APP))
        .containsEntry("access-control-allow-headers", List.of("x-amz-date, x-amz-meta-a"))
        .containsEntry("access-control-max-age", List.of("60"));
    assertThat(
            List.of(
                preflight(APP + ".other", "PUT", ""),
                preflight(APP, "GET", ""),
                preflight(APP, "PUT", "range")))
        .allMatch(answer ->
            answer.statusCode() == 403 && answer.headers().firstValue(ALLOW_ORIGIN).isEmpty());
    HttpResponse<String> refused =
        unsigned(second, "PUT", "/" + bucket + "/a", new byte[1], "Origin", APP);
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.headers().map())
        .containsEntry(ALLOW_ORIGIN, List.of(APP))
        .containsKey("vary");

    s3.deleteBucketCors(request -> request.bucket(bucket));
    assertThat(preflight(APP, "PUT", "").statusCode()).isEqualTo(403);
  }

  @Test
  void aVersion2UrlExplainsThatItCoversTheContentType() {
    String path = "/" + bucket + "/a";
    byte[] text = ("PUT\n\nimage/png\n4102444800\n" + path).getBytes(UTF_8);
    byte[] hmac = Digests.hmac("HmacSHA1", KEY.secret().getBytes(UTF_8), text);
    String signature = PercentEncoding.encode(Base64.getEncoder().encodeToString(hmac));
    String url = path + "?Expires=4102444800&Signature=" + signature;
    url += "&AWSAccessKeyId=" + KEY.id();

    assertThat(unsigned(gateway, "PUT", url, new byte[1], "Content-Type", "text/html").body())
        .contains("SignatureDoesNotMatch", "Content-Type");
    assertThat(unsigned(gateway, "PUT", url, new byte[1], "Content-Type", "image/png").statusCode())
        .isEqualTo(200);
  }

  @Test
  void aGatewayWithoutAnonymousAccessNamesTheOption() {
    assertThat(unsigned(second, "GET", "/" + bucket + "/a", new byte[0]).body())
        .contains("AccessDenied", "--allow-anonymous");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 400_000})
  void aFormStoresItsFileAndRedirects(int size) {
    HttpResponse<String> answer =
        post(
            Forms.signed(
                KEY,
                FUTURE,
                conditions + ", {'success_action_redirect': 'https://app.example/?a#b'}"),
            size,
            "key",
            "up/${filename}",
            "Content-Type",
            "image/png",
            "success_action_redirect",
            "https://app.example/?a#b");

    assertThat(answer.statusCode()).isEqualTo(303);
    assertThat(answer.headers().firstValue("location").orElseThrow())
        .startsWith("https://app.example/?a&bucket=" + bucket + "&key=up%2Fa%20b.png&etag=%22")
        .endsWith("#b");
    assertThat(get(bucket, "up/a b.png")).isEqualTo(bytes(size, 1));
    assertThat(s3.headObject(request -> request.bucket(bucket).key("up/a b.png")).contentType())
        .isEqualTo("image/png");
  }

  @Test
  void theFileNameIsReplacedInEveryFieldBeforeThePolicyApplies() {
    List<String> signed =
        Forms.signed(KEY, FUTURE, conditions + ", {'x-amz-meta-name': 'a b.png'}");

    assertThat(
            post(
                    signed,
                    2,
                    "key",
                    "up/1",
                    "content-type",
                    "image/png",
                    "x-amz-meta-name",
                    "${filename}")
                .statusCode())
        .isEqualTo(204);
    assertThat(s3.headObject(it -> it.bucket(bucket).key("up/1")).metadata())
        .containsEntry("name", "a b.png");
  }

  @Test
  void aFormThatBreaksItsPolicyStoresNothing() {
    List<String> signed = Forms.signed(KEY, FUTURE, conditions);
    String[] valid = {"key", "up/a", "content-type", "image/png"};
    AccessKey wrong = new AccessKey(KEY.id(), "another secret", Optional.empty());

    assertThat(post(signed, 1, valid).body()).contains("EntityTooSmall");
    assertThat(post(signed, 400_001, valid).body()).contains("EntityTooLarge");
    assertThat(post(Forms.signed(wrong, FUTURE, conditions), 2, valid).body())
        .contains("SignatureDoesNotMatch");
    assertThat(
            List.of(
                post(List.of(), 2, valid),
                post(Forms.signed(KEY, "2020-01-01T00:00:00Z", conditions), 2, valid),
                post(Forms.signed(KEY, FUTURE, conditions.replace(bucket, "other")), 2, valid),
                post(signed, 2, "key", "down/a", "content-type", "image/png"),
                post(signed, 2, "key", "up/a", "content-type", "image/png, text/html"),
                post(signed, 2, "key", "up/a", "content-type", "image/png", "x-amz-meta-a", "b")))
        .allSatisfy(answer -> assertThat(answer.body()).contains("AccessDenied"));
    TestGateways.setPolicy(
        s3,
        bucket,
        "{'Effect': 'Deny', 'Principal': '*', 'Action': 's3:PutObject', 'Resource': 'ARN/up/a'}");
    assertThat(post(signed, 2, valid).body()).contains("policy denies");
    assertThat(entries(bucket)).isZero();
  }

  private HttpResponse<String> preflight(String origin, String method, String headers) {
    return unsigned(
        second,
        "OPTIONS",
        "/" + bucket + "/a",
        new byte[0],
        "Origin",
        origin,
        "Access-Control-Request-Method",
        method,
        "Access-Control-Request-Headers",
        headers);
  }

  private HttpResponse<String> post(List<String> signature, int size, String... fields) {
    List<String> all = Stream.concat(signature.stream(), Stream.of(fields)).toList();
    return unsigned(
        gateway,
        "POST",
        "/" + bucket,
        Forms.body("a b.png", bytes(size, 1), all),
        "Content-Type",
        Forms.TYPE);
  }
}
