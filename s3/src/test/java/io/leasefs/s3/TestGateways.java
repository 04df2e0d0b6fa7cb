package io.leasefs.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** One cluster and two gateways, shared by all test classes. Each test uses its own bucket. */
final class TestGateways implements BeforeAllCallback {
  static final AccessKey KEY = AccessKey.random();

  /** A second key of the first gateway, which also allows unsigned requests. */
  static final AccessKey GUEST = AccessKey.random();

  static MiniCluster cluster;
  static LeaseFs fs;
  static S3Gateway gateway;
  static S3Gateway second;
  static S3Client s3;
  static S3Client guest;

  /** A client of the second gateway. */
  static S3Client other;

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();
  private static final AtomicInteger BUCKETS = new AtomicInteger();

  static {
    System.setProperty("aws.disableEc2Metadata", "true");
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (cluster != null) {
      return;
    }
    cluster =
        MiniCluster.start(
            MiniConfig.inNewFolder("leasefs-s3-", false, 3, List.of("--lease-ttl", "3s"), List.of())
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    fs = cluster.connect();
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    gateway =
        S3Gateway.start(
            new GatewayConfig(
                cluster.clientConfig(),
                List.of(KEY, GUEST),
                free,
                free,
                Optional.empty(),
                "s3.test",
                Duration.ofDays(1),
                false,
                true,
                Duration.ofDays(1),
                /* privateBuckets= */ false,
                TrustedProxies.NONE,
                /* encryptedDisks= */ false));
    second = S3Gateway.start(GatewayConfig.onLoopback(cluster.clientConfig(), KEY));
    guest = client(gateway, GUEST).build();
    s3 = client(gateway, KEY).build();
    other = client(second, KEY).build();
    // JUnit closes these in reverse order after the last test.
    ExtensionContext.Store store = context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL);
    List.of(cluster, fs, gateway, second, s3, other, guest)
        .forEach(resource -> store.put(resource, resource));
  }

  /**
   * Starts a further gateway, which creates private buckets, trusts a proxy on this host and has
   * encrypted disks.
   */
  static S3Gateway startWith(AccessKey... keys) {
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    return S3Gateway.start(
        new GatewayConfig(
            cluster.clientConfig(),
            List.of(keys),
            free,
            free,
            Optional.empty(),
            "",
            Duration.ofDays(1),
            false,
            true,
            Duration.ofDays(1),
            true,
            TrustedProxies.parse("127.0.0.1, 10.0.0.0/8"),
            /* encryptedDisks= */ true));
  }

  /** The client never retries, so that it hides no failure. */
  static S3ClientBuilder client(S3Gateway target, AccessKey key) {
    return S3Client.builder()
        .endpointOverride(target.endpoint())
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .credentialsProvider(credentials(key))
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .proxyConfiguration(proxy ->
                    proxy.useSystemPropertyValues(false).useEnvironmentVariablesValues(false)))
        .overrideConfiguration(settings -> settings.retryStrategy(AwsRetryStrategy.doNotRetry()));
  }

  static StaticCredentialsProvider credentials(AccessKey key) {
    return StaticCredentialsProvider.create(AwsBasicCredentials.create(key.id(), key.secret()));
  }

  static String newBucket() {
    String name = "bucket-" + BUCKETS.incrementAndGet();
    s3.createBucket(request -> request.bucket(name));
    return name;
  }

  static String put(String bucket, String key, byte[] content) {
    return s3.putObject(request -> request.bucket(bucket).key(key), RequestBody.fromBytes(content))
        .eTag();
  }

  static byte[] get(String bucket, String key) {
    return other.getObjectAsBytes(request -> request.bucket(bucket).key(key)).asByteArray();
  }

  /** Sends a request without a signature. The headers are names and values in turn. */
  static HttpResponse<String> unsigned(
      S3Gateway target, String method, String path, byte[] body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(target.endpoint() + path))
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  static int unsignedGet(S3Gateway target, String path) {
    return unsigned(target, "GET", path, new byte[0]).statusCode();
  }

  /** Takes statements in which ' stands for " and ARN for the bucket's. */
  static void setPolicy(S3Client client, String bucket, String statements) {
    String policy = "{'Statement': [" + statements.replace("ARN", "arn:aws:s3:::" + bucket) + "]}";
    client.putBucketPolicy(request -> request.bucket(bucket).policy(policy.replace('\'', '"')));
  }

  static byte[] bytes(int length, long seed) {
    byte[] content = new byte[length];
    new SplittableRandom(seed).nextBytes(content);
    return content;
  }

  static void assertFails(String code, ThrowableAssert.ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            S3Exception.class,
            failure ->
                assertThat(failure.awsErrorDetails().errorCode())
                    .as(failure.getMessage())
                    .isEqualTo(code));
  }

  /** The number of entries of a bucket's directory, including hidden ones. */
  static int entries(String bucket) {
    return fs.stat("/" + bucket).chunkCount();
  }

  /** The keys and common prefixes of a bucket, listed one to a page. */
  static List<String> keys(String bucket, String delimiter) {
    List<String> found = new ArrayList<>();
    for (var page :
        other.listObjectsV2Paginator(
            request -> request.bucket(bucket).delimiter(delimiter).maxKeys(1))) {
      page.contents().forEach(object -> found.add(object.key()));
      page.commonPrefixes().forEach(common -> found.add(common.prefix()));
    }
    return found;
  }
}
