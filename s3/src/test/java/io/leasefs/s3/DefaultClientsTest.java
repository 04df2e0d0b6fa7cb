package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.minio.BucketExistsArgs;
import io.minio.CopyObjectArgs;
import io.minio.GetBucketPolicyArgs;
import io.minio.GetBucketTagsArgs;
import io.minio.GetObjectArgs;
import io.minio.ListObjectsArgs;
import io.minio.MakeBucketArgs;
import io.minio.MinioClient;
import io.minio.PutObjectArgs;
import io.minio.RemoveBucketArgs;
import io.minio.RemoveObjectArgs;
import io.minio.SourceObject;
import io.minio.StatObjectArgs;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Java clients that are given only an endpoint and keys. */
@ExtendWith(TestGateways.class)
class DefaultClientsTest {
  private static final byte[] CONTENT = bytes(6 << 20, 1);

  @Test
  @SuppressWarnings("try") // MinioClient.close declares Exception.
  @Tag("slow")
  void minioClient() throws Exception {
    String bucket = "minio";
    try (MinioClient minio =
        MinioClient.builder()
            .endpoint(TestGateways.gateway.endpoint().toString())
            .credentials(TestGateways.KEY.id(), TestGateways.KEY.secret())
            .build()) {
      assertThat(minio.bucketExists(BucketExistsArgs.builder().bucket(bucket).build())).isFalse();
      minio.makeBucket(MakeBucketArgs.builder().bucket(bucket).build());
      assertThat(minio.listBuckets()).anyMatch(listed -> listed.name().equals(bucket));
      assertThat(minio.getBucketPolicy(GetBucketPolicyArgs.builder().bucket(bucket).build()))
          .isEmpty();
      assertThat(minio.getBucketTags(GetBucketTagsArgs.builder().bucket(bucket).build()).get())
          .isEmpty();

      minio.putObject(
          PutObjectArgs.builder().bucket(bucket).object("a b/parts").stream(
                  new ByteArrayInputStream(CONTENT), (long) CONTENT.length, 5L << 20)
              .build());
      minio.putObject(
          PutObjectArgs.builder().bucket(bucket).object("small").stream(
                  new ByteArrayInputStream(CONTENT), 10L, -1L)
              .build());
      minio.copyObject(
          CopyObjectArgs.builder()
              .bucket(bucket)
              .object("copy")
              .source(SourceObject.builder().bucket(bucket).object("a b/parts").build())
              .build());
      assertThat(
              minio
                  .statObject(StatObjectArgs.builder().bucket(bucket).object("small").build())
                  .size())
          .isEqualTo(10);
      try (InputStream copy =
          minio.getObject(GetObjectArgs.builder().bucket(bucket).object("copy").build())) {
        assertThat(Arrays.equals(copy.readAllBytes(), CONTENT)).isTrue();
      }

      List<String> names = new ArrayList<>();
      for (var item :
          minio.listObjects(ListObjectsArgs.builder().bucket(bucket).recursive(true).build())) {
        names.add(item.get().objectName());
        minio.removeObject(
            RemoveObjectArgs.builder().bucket(bucket).object(names.getLast()).build());
      }
      assertThat(names).containsExactly("a b/parts", "copy", "small");
      minio.removeBucket(RemoveBucketArgs.builder().bucket(bucket).build());
    }
  }

  /** The SDK puts the bucket into a host name, which the gateway as its proxy need not resolve. */
  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "localhost"})
  void awsSdk(String host) {
    URI endpoint = TestGateways.gateway.endpoint();
    String bucket = "java-" + host.replace('.', '-');
    try (S3Client sdk =
        S3Client.builder()
            .endpointOverride(URI.create("http://" + host + ":" + endpoint.getPort()))
            .region(Region.US_EAST_1)
            .credentialsProvider(TestGateways.credentials(TestGateways.KEY))
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .proxyConfiguration(proxy ->
                        proxy
                            .useSystemPropertyValues(false)
                            .useEnvironmentVariablesValues(false)
                            .endpoint(endpoint)))
            .build()) {
      sdk.createBucket(request -> request.bucket(bucket));
      sdk.putObject(
          request -> request.bucket(bucket).key("logs/today"), RequestBody.fromBytes(CONTENT));

      assertThat(sdk.listBuckets().buckets()).extracting(Bucket::name).contains(bucket);
      assertThat(sdk.listObjectsV2(request -> request.bucket(bucket)).contents())
          .extracting(S3Object::key)
          .containsExactly("logs/today");
      assertThat(
              Arrays.equals(
                  sdk.getObjectAsBytes(request -> request.bucket(bucket).key("logs/today"))
                      .asByteArray(),
                  CONTENT))
          .isTrue();
      sdk.deleteObject(request -> request.bucket(bucket).key("logs/today"));
      sdk.deleteBucket(request -> request.bucket(bucket));
    }
  }
}
