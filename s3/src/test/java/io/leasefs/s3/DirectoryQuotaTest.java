package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.Quota;
import io.leasefs.s3.lifecycle.ExpiryPass;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.Content;
import io.leasefs.s3.store.MultipartUploads;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectMetadata;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.UploadExpiry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** All that a limited key stores counts towards the quota of its directory. */
@ExtendWith(TestGateways.class)
class DirectoryQuotaTest {
  private static final String KEY = "teams/red/day/export";
  private static final int LIMIT = 1000;

  /** Who begins an upload. An unlimited key leaves it in the bucket, as older gateways do. */
  enum Start {
    LIMITED_KEY,
    LIMITED_KEY_BEFORE_ITS_DIRECTORY_EXISTS,
    UNLIMITED_KEY,
    UNLIMITED_KEY_WITH_THE_PART
  }

  private final String bucket = TestGateways.newBucket();
  private final String root = "/" + bucket;
  private final String red = root + "/teams/red";
  private final AccessKey limitedKey =
      OwnDirectoryTest.key("red", "write=" + bucket + "/teams/red,read=" + bucket + ",policy");
  private final S3Gateway gateway = TestGateways.startWith(TestGateways.KEY, limitedKey);
  private final S3Client limited = TestGateways.client(gateway, limitedKey).build();

  @AfterEach
  void stop() {
    limited.close();
    gateway.close();
  }

  @BeforeEach
  void createDirectory() {
    fs.mkdirs(red);
  }

  @ParameterizedTest
  @EnumSource
  void partsStopAtTheQuota(Start start) {
    String id = uploadWithOnePart(start);
    put(bucket, "source", new byte[600]);

    assertFails("QuotaExceeded", () -> part(id, 2, 600));
    assertFails(
        "QuotaExceeded",
        () ->
            limited.uploadPartCopy(it ->
                it.sourceBucket(bucket)
                    .sourceKey("source")
                    .destinationBucket(bucket)
                    .destinationKey(KEY)
                    .uploadId(id)
                    .partNumber(2)));
    assertThat(fs.quota(red).usedBytes()).isEqualTo(600);
  }

  @ParameterizedTest
  @EnumSource
  void anUploadIsListedAndCompletes(Start start) {
    String id = uploadWithOnePart(start);
    for (String prefix : List.of("", "teams/r", "teams/red/", KEY)) {
      assertThat(uploads(prefix)).containsExactly(id);
    }
    assertThat(uploads("teams/blue/")).isEmpty();
    assertThat(limited.listMultipartUploads(it -> it.bucket(bucket).prefix("teams/red/")).uploads())
        .hasSize(1);

    complete(id);

    assertThat(get(bucket, KEY)).hasSize(600);
    assertThat(fs.quota(root).usedFiles()).isEqualTo(4);
  }

  @ParameterizedTest
  @EnumSource
  void anAbortLeavesNothing(Start start) {
    String id = uploadWithOnePart(start);
    limited.abortMultipartUpload(it -> it.bucket(bucket).key(KEY).uploadId(id));
    assertOnlyDirectoriesAreLeft();
  }

  @ParameterizedTest
  @EnumSource
  void anIdleUploadExpires(Start start) {
    String id = uploadWithOnePart(start);
    UploadExpiry.run(fs, Instant.now().minus(Duration.ofHours(1)));
    assertThat(uploads("")).containsExactly(id);

    UploadExpiry.run(fs, Instant.now().plus(Duration.ofHours(1)));
    assertOnlyDirectoriesAreLeft();
  }

  @ParameterizedTest
  @EnumSource
  void aLifecycleRuleAbortsAnUpload(Start start) {
    uploadWithOnePart(start);
    String rules =
        """
        <LifecycleConfiguration><Rule><Status>Enabled</Status><Prefix>teams/</Prefix>
        <AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation>
        </AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>\
        """;
    ExpiryPass pass =
        new ExpiryPass(
            new ObjectStore(fs, "", true).expirations(fs.stat(root)),
            LifecycleRules.parse(rules.getBytes(UTF_8)));

    assertThat(pass.step(Instant.now().plus(Duration.ofDays(3)).toEpochMilli()).uploads()).isOne();
    assertOnlyDirectoriesAreLeft();
  }

  @Test
  void anOldUploadThatIsStillActiveDoesNotExpire() {
    String id = uploadWithOnePart(Start.LIMITED_KEY);
    part(id, 2, 1);
    long lastPart =
        limited
            .listParts(it -> it.bucket(bucket).key(KEY).uploadId(id))
            .parts()
            .getLast()
            .lastModified()
            .toEpochMilli();

    UploadExpiry.run(fs, Instant.ofEpochMilli(lastPart));

    assertThat(uploads("")).containsExactly(id);
  }

  @Test
  void anUploadExpiresAfterItsDirectoryIsRenamed() {
    uploadWithOnePart(Start.LIMITED_KEY);
    fs.rename(red, root + "/teams/green", false);

    UploadExpiry.run(fs, Instant.now().plus(Duration.ofHours(1)));
    assertOnlyDirectoriesAreLeft();
  }

  @Test
  void nothingStaysOfAnUploadWhoseDirectoryIsDeleted() {
    uploadWithOnePart(Start.LIMITED_KEY);
    fs.delete(red, true, false);

    UploadExpiry.run(fs, Instant.now().plus(Duration.ofHours(1)));
    assertThat(TestGateways.entries(bucket)).isOne();
  }

  @Test
  void aDirectoryThatAPolicyGrantsCountsItsParts() {
    fs.mkdirs(root + "/lent");
    try (S3Client owner = TestGateways.client(gateway, TestGateways.KEY).build()) {
      TestGateways.setPolicy(
          owner,
          bucket,
          "{'Effect': 'Allow', 'Principal': {'AWS': 'red'}, 'Action': '*', 'Resource': 'ARN/lent/*'}");
    }
    part(limited, "lent/a", begin(limited, "lent/a"), 1, 600);
    assertThat(fs.quota(root + "/lent").usedBytes()).isEqualTo(600);
  }

  @Test
  void emptyUploadsCountAsFiles() {
    fs.setQuota(red, new Quota(Quota.UNLIMITED, 2));
    begin();
    begin();

    assertFails("QuotaExceeded", this::begin);
    assertThat(uploads("")).hasSize(2);
  }

  @Test
  void aPartInProgressSurvivesTheMoveOfItsUpload() {
    String id = begin(s3, KEY);
    MultipartUploads uploads = new ObjectStore(fs, "", true).uploads();
    Content interrupted =
        new Content() {
          private int reads;

          @Override
          public OptionalLong length() {
            return OptionalLong.empty();
          }

          @Override
          public int read(byte[] buffer) {
            if (++reads == 2) {
              part(id, 2, 1);
            }
            return reads <= 2 ? buffer.length : 0;
          }

          @Override
          public ObjectMetadata verify() {
            return new ObjectMetadata("0".repeat(32), Optional.empty(), new TreeMap<>());
          }
        };

    long size =
        uploads
            .putPart(uploads.require(new ObjectKey(new Bucket(bucket), KEY), id), 1, interrupted)
            .size();

    assertThat(fs.quota(red).usedBytes()).isEqualTo(size + 1);
  }

  @Test
  void aCopyNeedsRoomLikeAPut() {
    fs.setQuota(red, new Quota(LIMIT, Quota.UNLIMITED));
    put(bucket, "source", new byte[600]);
    copy();
    assertThat(fs.quota(root).usedFiles()).isEqualTo(5);

    // The copy and the object that it replaces exist together for a moment.
    fs.setQuota(red, new Quota(3 << 20, Quota.UNLIMITED));
    put(bucket, "source", new byte[2 << 20]);
    copy();
    assertFails("QuotaExceeded", this::copy);
    assertThat(fs.quota(root).usedFiles()).isEqualTo(5);
  }

  @Test
  void replacedVersionsAreRetainedByTheDirectory() {
    fs.setQuota(red, new Quota(1 << 20, Quota.UNLIMITED));
    put(bucket, "source", new byte[20]);
    put(bucket, KEY, new byte[1]);
    copy();
    String id = begin();
    part(id, 1, 4000);
    part(id, 1, 300);
    complete(id);
    limited.deleteObject(it -> it.bucket(bucket).key(KEY));

    assertThat(fs.quota(red).retained().orElseThrow().trashBytes()).isEqualTo(321);
  }

  @Test
  void aFormStopsAtTheQuota() {
    fs.setQuota(red, new Quota(LIMIT, Quota.UNLIMITED));
    List<String> fields = new ArrayList<>(List.of("key", KEY));
    fields.addAll(
        Forms.signed(
            limitedKey,
            "2999-01-01T00:00:00Z",
            "{'bucket': '" + bucket + "'}, ['starts-with', '$key', '']"));
    byte[] form = Forms.body("a", new byte[LIMIT + 1], fields);

    assertThat(
            TestGateways.unsigned(gateway, "POST", root, form, "Content-Type", Forms.TYPE).body())
        .contains("QuotaExceeded");
    assertOnlyDirectoriesAreLeft();
  }

  private String uploadWithOnePart(Start start) {
    if (start == Start.LIMITED_KEY_BEFORE_ITS_DIRECTORY_EXISTS) {
      fs.delete(red, false, true);
    }
    boolean byLimitedKey =
        start != Start.UNLIMITED_KEY && start != Start.UNLIMITED_KEY_WITH_THE_PART;
    String id = begin(byLimitedKey ? limited : s3, KEY);
    fs.mkdirs(red);
    fs.setQuota(red, new Quota(LIMIT, Quota.UNLIMITED));
    part(start == Start.UNLIMITED_KEY_WITH_THE_PART ? s3 : limited, KEY, id, 1, 600);
    return id;
  }

  private String begin(S3Client client, String key) {
    return client.createMultipartUpload(it -> it.bucket(bucket).key(key)).uploadId();
  }

  private String begin() {
    return begin(limited, KEY);
  }

  private void part(String id, int number, int length) {
    part(limited, KEY, id, number, length);
  }

  private void part(S3Client client, String key, String id, int number, int length) {
    client.uploadPart(
        it -> it.bucket(bucket).key(key).uploadId(id).partNumber(number),
        RequestBody.fromBytes(new byte[length]));
  }

  private void complete(String id) {
    String etag =
        limited.listParts(it -> it.bucket(bucket).key(KEY).uploadId(id)).parts().getFirst().eTag();
    CompletedPart only = CompletedPart.builder().partNumber(1).eTag(etag).build();
    limited.completeMultipartUpload(
        it -> it.bucket(bucket).key(KEY).uploadId(id).multipartUpload(all -> all.parts(only)));
  }

  private void copy() {
    limited.copyObject(it ->
        it.sourceBucket(bucket).sourceKey("source").destinationBucket(bucket).destinationKey(KEY));
  }

  private List<String> uploads(String prefix) {
    return s3.listMultipartUploads(it -> it.bucket(bucket).prefix(prefix)).uploads().stream()
        .map(upload -> upload.uploadId())
        .toList();
  }

  private void assertOnlyDirectoriesAreLeft() {
    assertThat(fs.quota(root).usedFiles()).isEqualTo(2);
  }
}
