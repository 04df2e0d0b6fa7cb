package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static io.leasefs.s3.TestGateways.setPolicy;
import static io.leasefs.s3.TestGateways.unsigned;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.s3.access.KeyLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

@ExtendWith(TestGateways.class)
@Tag("slow")
class LimitedKeysTest {
  private static final String BUCKET = "limited";
  private static final AccessKey APP =
      key("app", "write=limited/own,read=limited/shared,write=limited-new");
  private static final AccessKey READER = key("reader", "read=*");
  private static final AccessKey INVITED = key("invited", "policy");

  private static S3Gateway gateway;
  private static S3Client owner;
  private static S3Client app;
  private static S3Client reader;
  private static S3Client invited;

  @BeforeAll
  static void start() {
    gateway = TestGateways.startWith(TestGateways.KEY, APP, READER, INVITED);
    owner = TestGateways.client(gateway, TestGateways.KEY).build();
    app = TestGateways.client(gateway, APP).build();
    reader = TestGateways.client(gateway, READER).build();
    invited = TestGateways.client(gateway, INVITED).build();
    s3.createBucket(it -> it.bucket(BUCKET));
    List.of("own/a", "owner/a", "shared/a").forEach(key -> put(BUCKET, key, new byte[1]));
  }

  @AfterAll
  static void stop() {
    List.of(owner, app, reader, invited).forEach(S3Client::close);
    gateway.close();
  }

  @Test
  void aKeyWorksWithinItsLimits() {
    String foreign = TestGateways.newBucket();
    app.createBucket(it -> it.bucket(BUCKET));
    app.createBucket(it -> it.bucket("limited-new"));
    app.headBucket(it -> it.bucket(BUCKET));
    app.getBucketLocation(it -> it.bucket(BUCKET));
    copy("shared/a", "own/copy");

    assertThat(app.listObjectsV2(it -> it.bucket(BUCKET).prefix("own/c")).keyCount()).isEqualTo(1);
    assertThat(buckets(app)).containsExactly(BUCKET, "limited-new");
    assertThat(buckets(reader)).contains(BUCKET, foreign);
    assertThat(fs.stat("/limited-new").mode()).isEqualTo(0700);
  }

  @Test
  void aKeyHasOnlyTheVersionsInItsPlaces() {
    String name = "limited-versions";
    s3.createBucket(it -> it.bucket(name));
    VersionedBucket bucket = new VersionedBucket(name);
    bucket.setStatus("Enabled");
    String own = bucket.put("own/a", "1");
    String foreign = bucket.put("owner/a", "1");
    List.of("own/a", "owner/a").forEach(key -> bucket.delete(key, null));
    AccessKey key = key("versions", "write=limited-versions/own");

    try (S3Gateway limited = TestGateways.startWith(key);
        S3Client client = TestGateways.client(limited, key).build()) {
      assertDenied(
          () -> client.getObjectAsBytes(it -> it.bucket(name).key("owner/a").versionId(foreign)),
          () -> client.deleteObject(it -> it.bucket(name).key("owner/a").versionId(foreign)),
          () -> client.listObjectVersions(it -> it.bucket(name).prefix("own")),
          () ->
              client.putBucketVersioning(
                  it -> it.bucket(name).versioningConfiguration(to -> to.status("Suspended"))));
      assertThat(
              client
                  .listObjectVersions(
                      it -> it.bucket(name).prefix("own/").keyMarker("a").versionIdMarker(foreign))
                  .versions())
          .extracting(it -> it.versionId())
          .containsExactly(own);
    }
  }

  @Test
  void noOperationLeavesThem() {
    String foreign = TestGateways.newBucket();
    String own = app.createMultipartUpload(it -> it.bucket(BUCKET).key("own/b")).uploadId();
    String others = s3.createMultipartUpload(it -> it.bucket(BUCKET).key("shared/b")).uploadId();

    assertDenied(
        () -> read(app, BUCKET, "owner/a"),
        () -> read(app, foreign, "own/a"),
        () -> copy("owner/a", "own/b"),
        () -> copy("own/a", "shared/b"),
        () ->
            app.uploadPartCopy(it ->
                it.sourceBucket(BUCKET)
                    .sourceKey("owner/a")
                    .destinationBucket(BUCKET)
                    .destinationKey("own/b")
                    .uploadId(own)
                    .partNumber(1)),
        () -> app.createMultipartUpload(it -> it.bucket(BUCKET).key("shared/b")),
        () ->
            app.uploadPart(
                it -> it.bucket(BUCKET).key("shared/b").uploadId(others).partNumber(1),
                RequestBody.empty()),
        () -> app.completeMultipartUpload(it -> it.bucket(BUCKET).key("shared/b").uploadId(others)),
        () -> app.abortMultipartUpload(it -> it.bucket(BUCKET).key("shared/b").uploadId(others)),
        () -> app.deleteObjectTagging(it -> it.bucket(BUCKET).key("shared/a")),
        () -> app.listObjectsV2(it -> it.bucket(BUCKET).prefix("own")),
        () -> app.listObjectVersions(it -> it.bucket(BUCKET)),
        () -> app.listMultipartUploads(it -> it.bucket(BUCKET)),
        () -> app.getBucketTagging(it -> it.bucket(BUCKET)),
        () -> app.deleteBucketPolicy(it -> it.bucket("limited-new")),
        () -> app.deleteBucket(it -> it.bucket("limited-new")),
        () -> app.putBucketAcl(it -> it.bucket(BUCKET).acl("private")),
        () -> LifecycleTest.expireAtOnce(app, BUCKET, ""),
        () -> reader.createBucket(it -> it.bucket("limited-other")));
    assertFails(
        "NoSuchUpload",
        () -> app.abortMultipartUpload(it -> it.bucket(BUCKET).key("own/b").uploadId(others)));
    List<ObjectIdentifier> both =
        Stream.of("own/b", "shared/a")
            .map(key -> ObjectIdentifier.builder().key(key).build())
            .toList();
    assertThat(
            app.deleteObjects(it -> it.bucket(BUCKET).delete(delete -> delete.objects(both)))
                .errors())
        .extracting(error -> error.key() + " " + error.code())
        .containsExactly("shared/a AccessDenied");
  }

  @Test
  void linksLeadNowhereElse() {
    fs.createSymlink("/limited/own/directory", "../owner");
    fs.createSymlink("/limited/own/file", "../owner/a");

    assertFails("NoSuchKey", () -> read(app, BUCKET, "own/directory/a"));
    assertFails("NoSuchKey", () -> copy("own/file", "own/b"));
    assertFails("KeyConflict", () -> copy("own/a", "own/directory/b"));
    assertThat(List.of("own/directory/", "own/../"))
        .allMatch(
            prefix -> app.listObjectsV2(it -> it.bucket(BUCKET).prefix(prefix)).keyCount() == 0);
  }

  @Test
  void urlsAndFormsHaveTheLimitsOfTheirKey() {
    assertThat(Stream.of("own/url", "shared/url").map(LimitedKeysTest::putByUrl))
        .containsExactly(200, 403);
    assertThat(Stream.of("own/form", "shared/form").map(LimitedKeysTest::post))
        .containsExactly(204, 403);
  }

  @Test
  void aPolicyAddsRightsOnlyToAKeyThatFollowsPolicies() {
    String bucket = TestGateways.newBucket();
    put(bucket, "invited/a", new byte[1]);
    assertDenied(() -> read(invited, bucket, "invited/a"));

    setPolicy(
        owner,
        bucket,
        """
        {'Effect': 'Allow', 'Principal': {'AWS': ['invited', 'reader']}, 'Action': '*',
         'Resource': ['ARN', 'ARN/${aws:username}/*']}\
        """);

    assertThat(read(invited, bucket, "invited/a")).hasSize(1);
    assertThat(buckets(invited)).contains(bucket).doesNotContain(BUCKET);
    assertDenied(
        () -> invited.deleteObject(it -> it.bucket(bucket).key("reader/a")),
        () -> reader.deleteObject(it -> it.bucket(bucket).key("reader/a")),
        () -> invited.deleteBucketPolicy(it -> it.bucket(bucket)));
  }

  private static int putByUrl(String key) {
    try (S3Presigner presigner =
        S3Presigner.builder()
            .endpointOverride(gateway.endpoint())
            .region(Region.US_EAST_1)
            .credentialsProvider(TestGateways.credentials(APP))
            .build()) {
      String path =
          presigner
              .presignPutObject(url ->
                  url.signatureDuration(Duration.ofHours(1))
                      .putObjectRequest(it -> it.bucket(BUCKET).key(key)))
              .url()
              .getFile();
      return unsigned(gateway, "PUT", path, new byte[1]).statusCode();
    }
  }

  private static int post(String key) {
    List<String> fields = new ArrayList<>(List.of("key", key));
    fields.addAll(
        Forms.signed(
            APP, "2999-01-01T00:00:00Z", "{'bucket': 'limited'}, ['starts-with', '$key', '']"));
    return unsigned(
            gateway,
            "POST",
            "/" + BUCKET,
            Forms.body("a", new byte[1], fields),
            "Content-Type",
            Forms.TYPE)
        .statusCode();
  }

  private static AccessKey key(String id, String limits) {
    return new AccessKey(
        id, "secret-" + id, Optional.empty(), Optional.of(KeyLimits.parse(limits)));
  }

  private static byte[] read(S3Client client, String bucket, String key) {
    return client.getObjectAsBytes(it -> it.bucket(bucket).key(key)).asByteArray();
  }

  private static void copy(String from, String to) {
    app.copyObject(
        it -> it.sourceBucket(BUCKET).sourceKey(from).destinationBucket(BUCKET).destinationKey(to));
  }

  private static List<String> buckets(S3Client client) {
    return client.listBuckets().buckets().stream().map(bucket -> bucket.name()).toList();
  }

  private static void assertDenied(Runnable... requests) {
    for (Runnable request : requests) {
      assertFails("AccessDenied", request::run);
    }
  }
}
