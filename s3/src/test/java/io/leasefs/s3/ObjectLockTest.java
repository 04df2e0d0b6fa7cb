package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.s3.access.KeyLimits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.DefaultRetention;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.S3Error;

@ExtendWith(TestGateways.class)
@Tag("slow")
class ObjectLockTest {
  private static final AtomicInteger BUCKETS = new AtomicInteger();
  private final Instant until =
      Instant.now().plus(Duration.ofDays(2)).truncatedTo(ChronoUnit.SECONDS).plusMillis(123);
  private final ObjectLock both =
      new ObjectLock(Optional.of(new Retention(RetentionMode.GOVERNANCE, until)), true);

  private final String bucket = "locked-" + BUCKETS.incrementAndGet();

  @BeforeEach
  void createBucket() {
    s3.createBucket(it -> it.bucket(bucket).objectLockEnabledForBucket(true));
  }

  @Test
  void everyKindOfUploadLocksItsObject() {
    for (int size : new int[] {1, 1_100_000}) {
      s3.putObject(
          it ->
              it.bucket(bucket)
                  .key("put" + size)
                  .objectLockMode("GOVERNANCE")
                  .objectLockRetainUntilDate(until)
                  .objectLockLegalHoldStatus("ON"),
          RequestBody.fromBytes(new byte[size]));
    }
    s3.copyObject(it ->
        it.sourceBucket(bucket)
            .sourceKey("put1100000")
            .destinationBucket(bucket)
            .destinationKey("copy")
            .objectLockMode("GOVERNANCE")
            .objectLockRetainUntilDate(until)
            .objectLockLegalHoldStatus("ON"));
    uploadInParts("joined");
    postForm("form");
    postForm("folder/");

    assertThat(List.of("put1", "put1100000", "copy", "joined", "form", "folder"))
        .allSatisfy(key -> assertThat(lockOf(key)).isEqualTo(both));
    HeadObjectResponse head = other.headObject(it -> it.bucket(bucket).key("joined"));
    assertThat(head.objectLockModeAsString()).isEqualTo("GOVERNANCE");
    assertThat(head.objectLockRetainUntilDate()).isEqualTo(until);
    assertThat(head.objectLockLegalHoldStatusAsString()).isEqualTo("ON");
  }

  private void uploadInParts(String key) {
    String id =
        s3.createMultipartUpload(it ->
                it.bucket(bucket)
                    .key(key)
                    .objectLockMode("GOVERNANCE")
                    .objectLockRetainUntilDate(until)
                    .objectLockLegalHoldStatus("ON"))
            .uploadId();
    String etag =
        s3.uploadPart(
                it -> it.bucket(bucket).key(key).uploadId(id).partNumber(1),
                RequestBody.fromString("part"))
            .eTag();
    CompletedPart part = CompletedPart.builder().partNumber(1).eTag(etag).build();
    other.completeMultipartUpload(
        it -> it.bucket(bucket).key(key).uploadId(id).multipartUpload(all -> all.parts(part)));
  }

  private void postForm(String key) {
    List<String> fields =
        new ArrayList<>(
            List.of(
                "key",
                key,
                "x-amz-object-lock-mode",
                "GOVERNANCE",
                "x-amz-object-lock-retain-until-date",
                until.toString(),
                "x-amz-object-lock-legal-hold",
                "ON"));
    String conditions = "{'bucket': '" + bucket + "'}";
    for (int i = 0; i < fields.size(); i += 2) {
      conditions += ", ['starts-with', '$" + fields.get(i) + "', '']";
    }
    fields.addAll(Forms.signed(TestGateways.KEY, until.toString(), conditions));
    byte[] body = Forms.body("name", new byte[key.endsWith("/") ? 0 : 1], fields);
    TestGateways.unsigned(
        TestGateways.gateway, "POST", "/" + bucket, body, "Content-Type", Forms.TYPE);
  }

  @Test
  void aCopyDoesNotInheritTheLock() {
    putLocked(s3, "GOVERNANCE");
    s3.copyObject(it ->
        it.sourceBucket(bucket).sourceKey("key").destinationBucket(bucket).destinationKey("b"));

    assertThat(lockOf("b")).isEqualTo(ObjectLock.NONE);
    assertFails(
        "NoSuchObjectLockConfiguration",
        () -> s3.getObjectRetention(it -> it.bucket(bucket).key("b")));
  }

  @Test
  void anOldVersionInComplianceModeCanOnlyBeExtended() {
    String version = putLocked(s3, "COMPLIANCE");
    s3.deleteObject(it -> it.bucket(bucket).key("key"));

    assertFails("AccessDenied", () -> delete(s3, version, true));
    assertFails("AccessDenied", () -> retain(version, "COMPLIANCE", until.minusSeconds(1), true));
    assertFails("AccessDenied", () -> retain(version, "GOVERNANCE", until, true));
    retain(version, "COMPLIANCE", until.plusSeconds(1), false);
    assertThat(
            other
                .getObjectRetention(it -> it.bucket(bucket).key("key").versionId(version))
                .retention()
                .retainUntilDate())
        .isEqualTo(until.plusSeconds(1));
    assertFails("BucketNotEmpty", () -> s3.deleteBucket(it -> it.bucket(bucket)));
  }

  @Test
  void governanceEndsWithABypassButALegalHoldDoesNot() {
    String version = putLocked(s3, "GOVERNANCE");
    assertFails("AccessDenied", () -> delete(s3, version, false));
    assertFails("AccessDenied", () -> retain(version, null, null, false));
    assertFails("AccessDenied", () -> retain(version, "COMPLIANCE", until, false));
    hold("ON");
    assertFails("AccessDenied", () -> delete(s3, version, true));
    retain(version, null, null, true);
    assertThat(lockOf("key")).isEqualTo(new ObjectLock(Optional.empty(), true));

    hold("OFF");
    delete(s3, version, false);
    s3.deleteBucket(it -> it.bucket(bucket));
  }

  @Test
  void aHoldIsShownAsOffOnlyIfSomebodyHasSetIt() {
    TestGateways.put(bucket, "key", new byte[1]);
    assertThat(shownHold()).isNull();
    hold("ON");
    hold("OFF");
    assertThat(shownHold()).isEqualTo("OFF");
    for (int size : new int[] {1, 300_000}) {
      s3.putObject(
          it -> it.bucket(bucket).key("key").objectLockLegalHoldStatus("OFF"),
          RequestBody.fromBytes(new byte[size]));
      assertThat(shownHold()).isEqualTo("OFF");
    }
  }

  private String shownHold() {
    return other.headObject(it -> it.bucket(bucket).key("key")).objectLockLegalHoldStatusAsString();
  }

  @Test
  void aLockedFolderStaysAnObject() {
    fs.mkdirs("/" + bucket + "/a");
    s3.putObjectRetention(it ->
        it.bucket(bucket).key("a/").retention(to -> to.mode("GOVERNANCE").retainUntilDate(until)));
    assertFails("AccessDenied", () -> s3.deleteObject(it -> it.bucket(bucket).key("a/")));
    TestGateways.put(bucket, "a/b", new byte[1]);
    assertFails("AccessDenied", () -> s3.deleteObject(it -> it.bucket(bucket).key("a/")));
    assertThat(other.headObject(it -> it.bucket(bucket).key("a/")).objectLockRetainUntilDate())
        .isEqualTo(until);

    s3.deleteObject(it -> it.bucket(bucket).key("a/").bypassGovernanceRetention(true));
    assertFails("NoSuchKey", () -> other.getObject(it -> it.bucket(bucket).key("a/")));
  }

  @Test
  void aPolicyLimitsTheModeAndLengthOfLocks() {
    String deny =
        "{'Effect': 'Deny', 'Principal': '*', 'Resource': 'ARN/*', 'Action': 's3:PutObject*', 'Condition': {%s}}";
    TestGateways.setPolicy(
        s3,
        bucket,
        String.join(
            ",",
            deny.formatted("'NumericGreaterThan': {'s3:object-lock-remaining-retention-days': 2}"),
            deny.formatted("'StringEquals': {'s3:object-lock-mode': 'COMPLIANCE'}"),
            deny.formatted("'StringEquals': {'s3:object-lock-legal-hold': 'OFF'}")));

    assertFails("AccessDenied", () -> putLocked(s3, "COMPLIANCE"));
    String version = putLocked(s3, "GOVERNANCE");
    retain(version, "GOVERNANCE", until.plusSeconds(60), false);
    assertFails(
        "AccessDenied", () -> retain(version, "GOVERNANCE", until.plusSeconds(3600), false));
    assertFails("AccessDenied", () -> retain(version, "COMPLIANCE", until.plusSeconds(60), true));
    hold("ON");
    assertFails("AccessDenied", () -> hold("OFF"));
  }

  @Test
  void aPolicyThatDemandsALockAdmitsEveryWayToSetIt() {
    TestGateways.setPolicy(
        s3,
        bucket,
        "{'Effect': 'Deny', 'Principal': '*', 'Resource': 'ARN/*', 'Action': ['s3:PutObject', 's3:PutObjectRetention'],"
            + " 'Condition': {'StringNotEquals': {'s3:object-lock-mode': 'GOVERNANCE'}}}");

    assertFails("AccessDenied", () -> TestGateways.put(bucket, "key", new byte[1]));
    uploadInParts("key");
    retain(null, "GOVERNANCE", until.plusSeconds(1), false);
    assertFails("AccessDenied", () -> retain(null, null, null, true));
  }

  @Test
  void aPolicyCanDemandCreateOnlyUploadsAndFreshSignatures() throws IOException {
    String deny =
        "{'Effect': 'Deny', 'Principal': '*', 'Resource': 'ARN/*', 'Action': 's3:%s', 'Condition': {%s}}";
    TestGateways.setPolicy(
        s3,
        bucket,
        String.join(
            ",",
            deny.formatted(
                "PutObject",
                "'Null': {'s3:if-none-match': true}, 'Bool': {'s3:ObjectCreationOperation': true}"),
            deny.formatted("GetObject", "'NumericGreaterThan': {'s3:signatureAge': 600000}"),
            deny.formatted("DeleteObject", "'NumericLessThan': {'s3:signatureAge': 600000}")));
    String path = "/" + bucket + "/key";

    assertThat(RawRequest.put(path).header("if-none-match", "other").send(""))
        .contains("AccessDenied");
    assertThat(RawRequest.put(path).header("if-none-match", "*").send(""))
        .startsWith("HTTP/1.1 200");
    assertThat(s3.createMultipartUpload(it -> it.bucket(bucket).key("key")).uploadId())
        .isNotEmpty();
    assertFails("AccessDenied", () -> uploadInParts("key"));
    assertThat(s3.headObject(it -> it.bucket(bucket).key("key")).contentLength()).isZero();
    assertFails("AccessDenied", () -> s3.deleteObject(it -> it.bucket(bucket).key("key")));
  }

  @Test
  void aLimitedKeyBypassesOnlyIfAPolicyAllowsIt() {
    AccessKey app = limited("app", "write=*,policy");
    try (S3Gateway gateway = TestGateways.startWith(TestGateways.KEY, app);
        S3Client owner = TestGateways.client(gateway, TestGateways.KEY).build();
        S3Client client = TestGateways.client(gateway, app).build()) {
      String version = putLocked(client, "GOVERNANCE");
      ObjectIdentifier object = ObjectIdentifier.builder().key("key").versionId(version).build();
      assertFails("AccessDenied", () -> delete(client, version, true));
      assertThat(
              client
                  .deleteObjects(it ->
                      it.bucket(bucket)
                          .bypassGovernanceRetention(true)
                          .delete(all -> all.objects(object)))
                  .errors())
          .extracting(S3Error::code)
          .containsExactly("AccessDenied");
      assertFails(
          "AccessDenied",
          () -> client.createBucket(it -> it.bucket("refused").objectLockEnabledForBucket(true)));
      assertFails("NoSuchBucket", () -> s3.getBucketLocation(it -> it.bucket("refused")));

      TestGateways.setPolicy(
          owner,
          bucket,
          "{'Effect': 'Allow', 'Principal': {'AWS': 'app'}, 'Resource': 'ARN/*', 'Action': 's3:BypassGovernanceRetention'}");
      delete(client, version, true);
      assertThat(TestGateways.entries(bucket)).isZero();
    }
  }

  @Test
  void aPolicyCanDenySettingAndReadingALock() {
    putLocked(s3, "GOVERNANCE");
    TestGateways.setPolicy(
        s3,
        bucket,
        "{'Effect': 'Deny', 'Principal': '*', 'Resource': 'ARN/*', 'Action': 's3:*ObjectRetention'}");

    assertFails("AccessDenied", () -> putLocked(s3, "GOVERNANCE"));
    assertThat(s3.headObject(it -> it.bucket(bucket).key("key")).objectLockMode()).isNull();
  }

  @Test
  void aDefaultRetentionReadsBackAndLocksNewObjects() {
    ObjectLockConfiguration daily = configure(bucket, it -> it.mode("GOVERNANCE").days(1));
    assertThat(other.getObjectLockConfiguration(it -> it.bucket(bucket)).objectLockConfiguration())
        .isEqualTo(daily);
    TestGateways.put(bucket, "key", new byte[1]);
    assertThat(lockOf("key").retention().map(Retention::mode)).contains(RetentionMode.GOVERNANCE);

    assertFails(
        "InvalidRetentionPeriod", () -> configure(bucket, it -> it.mode("GOVERNANCE").days(0)));
    assertFails(
        "MalformedXML", () -> configure(bucket, it -> it.mode("GOVERNANCE").days(1).years(1)));
    assertThatThrownBy(() -> configure(bucket, it -> it.mode("COMPLIANCE").years(50)))
        .hasMessageContaining("object-lock");
  }

  @Test
  void aBucketWithoutObjectLockNeverPretendsToLock() throws IOException {
    String plain = TestGateways.newBucket();

    assertFails("InvalidBucketState", () -> configure(plain, it -> it.mode("GOVERNANCE").days(1)));
    assertFails(
        "BucketAlreadyOwnedByYou",
        () -> s3.createBucket(it -> it.bucket(plain).objectLockEnabledForBucket(true)));
    assertThat(
            RawRequest.put("/" + plain + "/a")
                .header("x-amz-object-lock-legal-hold", "ON")
                .send(""))
        .contains("<Code>InvalidRequest</Code>");
    assertThat(TestGateways.entries(plain)).isZero();
  }

  @Test
  void anInvalidLockStoresNothing() throws IOException {
    String mode = "x-amz-object-lock-mode";
    String date = "x-amz-object-lock-retain-until-date";
    String path = "/" + bucket + "/key";
    for (RawRequest request :
        List.of(
            RawRequest.put(path).header(mode, "GOVERNANCE"),
            RawRequest.put(path).header(mode, "governance").header(date, until),
            RawRequest.put(path).header(mode, "GOVERNANCE").header(date, "tomorrow"),
            RawRequest.put(path).header(mode, "GOVERNANCE").header(date, "2020-01-01T00:00:00Z"),
            RawRequest.put(path).header("x-amz-object-lock-legal-hold", "yes"))) {
      assertThat(request.send("")).startsWith("HTTP/1.1 400");
    }
    assertThat(TestGateways.entries(bucket)).isZero();
  }

  private static AccessKey limited(String name, String rights) {
    return new AccessKey(
        name, "secret-of-" + name, Optional.empty(), Optional.of(KeyLimits.parse(rights)));
  }

  private ObjectLock lockOf(String key) {
    return fs.stat("/" + bucket + "/" + key).objectLock();
  }

  private String putLocked(S3Client client, String mode) {
    return client
        .putObject(
            it ->
                it.bucket(bucket).key("key").objectLockMode(mode).objectLockRetainUntilDate(until),
            RequestBody.fromString("content"))
        .versionId();
  }

  private void delete(S3Client client, String version, boolean bypass) {
    client.deleteObject(
        it -> it.bucket(bucket).key("key").versionId(version).bypassGovernanceRetention(bypass));
  }

  private void retain(String version, String mode, Instant date, boolean bypass) {
    s3.putObjectRetention(it ->
        it.bucket(bucket)
            .key("key")
            .versionId(version)
            .bypassGovernanceRetention(bypass)
            .retention(retention -> retention.mode(mode).retainUntilDate(date)));
  }

  private void hold(String status) {
    s3.putObjectLegalHold(it -> it.bucket(bucket).key("key").legalHold(on -> on.status(status)));
    assertThat(
            other
                .getObjectLegalHold(it -> it.bucket(bucket).key("key"))
                .legalHold()
                .statusAsString())
        .isEqualTo(status);
  }

  private static ObjectLockConfiguration configure(
      String bucket, Consumer<DefaultRetention.Builder> retention) {
    ObjectLockConfiguration configuration =
        ObjectLockConfiguration.builder()
            .objectLockEnabled("Enabled")
            .rule(rule -> rule.defaultRetention(retention))
            .build();
    s3.putObjectLockConfiguration(it -> it.bucket(bucket).objectLockConfiguration(configuration));
    return configuration;
  }
}
