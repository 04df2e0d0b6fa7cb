package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.OwnershipControlsRule;

/** Checks the fields that Amazon's API reference describes. */
@ExtendWith(TestGateways.class)
class AnswersTest {
  private final String bucket = newBucket();

  @Test
  void bucketsAreListedWithTheCallerAndTheirRegion() {
    s3.createBucket(request ->
        request
            .bucket("regional")
            .createBucketConfiguration(settings -> settings.locationConstraint("eu-west-2")));
    assertThat(s3.listBuckets().owner().id()).isEqualTo("(admin)");
    assertThat(s3.listBuckets(request -> request.bucketRegion("eu-west-2")).buckets())
        .extracting(listed -> listed.name() + " " + listed.bucketRegion())
        .containsExactly("regional eu-west-2");
  }

  @Test
  void uploadsAndObjectsNameTheirOwnerAndChecksum() {
    String id =
        s3.createMultipartUpload(
                request -> request.bucket(bucket).key("key").checksumAlgorithm("CRC32"))
            .uploadId();
    var part =
        s3.uploadPart(
            request -> request.bucket(bucket).key("key").uploadId(id).partNumber(1),
            RequestBody.fromString("text"));
    var upload = s3.listMultipartUploads(request -> request.bucket(bucket)).uploads().getFirst();
    var parts = s3.listParts(request -> request.bucket(bucket).key("key").uploadId(id));
    assertThat(
            List.of(
                upload.owner().id(),
                upload.initiator().id(),
                parts.owner().id(),
                parts.initiator().id()))
        .containsOnly("(admin)");
    assertThat(upload.checksumAlgorithmAsString() + " " + upload.checksumTypeAsString())
        .isEqualTo("CRC32 COMPOSITE");

    var completed =
        s3.completeMultipartUpload(request ->
            request
                .bucket(bucket)
                .key("key")
                .uploadId(id)
                .multipartUpload(list ->
                    list.parts(CompletedPart.builder().partNumber(1).eTag(part.eTag()).build())));
    assertThat(completed.location())
        .isEqualTo(TestGateways.gateway.endpoint() + "/" + bucket + "/key");
    var listed = s3.listObjectsV2(request -> request.bucket(bucket)).contents().getFirst();
    assertThat(listed.checksumAlgorithmAsStrings()).containsExactly("CRC32");
    assertThat(listed.checksumTypeAsString()).isEqualTo("COMPOSITE");
  }

  @Test
  void aCopyHasTheTypeOfItsChecksumAndAnObjectIsItsOwnFirstPart() {
    put(bucket, "key", new byte[4]);
    assertThat(
            s3.copyObject(request ->
                    request
                        .sourceBucket(bucket)
                        .sourceKey("key")
                        .destinationBucket(bucket)
                        .destinationKey("copy"))
                .copyObjectResult()
                .checksumTypeAsString())
        .isEqualTo("FULL_OBJECT");
    assertThat(
            s3.getObjectAsBytes(request -> request.bucket(bucket).key("key").partNumber(1))
                .response()
                .contentRange())
        .isEqualTo("bytes 0-3/4");
  }

  @Test
  void errorsNameTheirResource() throws IOException {
    assertThat(new RawRequest("GET", "/" + bucket + "/absent", Map.of()).send(""))
        .contains("<Resource>/" + bucket + "/absent</Resource>", "<Key>absent</Key>");
  }

  @Test
  void theOwnerHasFullControl() {
    put(bucket, "key", new byte[1]);
    fs.setOwner("/" + bucket + "/key", "alice", null);
    assertThat(s3.getBucketAcl(request -> request.bucket(bucket)).owner().id())
        .isEqualTo("(admin)");
    assertThat(s3.getObjectAcl(request -> request.bucket(bucket).key("key")).grants())
        .extracting(
            grant -> grant.grantee().type() + " " + grant.grantee().id() + " " + grant.permission())
        .containsExactly("CanonicalUser alice FULL_CONTROL");
    assertFails("NoSuchBucket", () -> s3.getBucketAcl(request -> request.bucket("absent")));
    assertFails(
        "NoSuchKey", () -> s3.getObjectAcl(request -> request.bucket(bucket).key("absent")));
  }

  @ParameterizedTest
  @CsvSource({
    "accelerate, 200, <AccelerateConfiguration",
    "analytics, 200, <ListBucketAnalyticsConfigurationResult",
    "cors, 404, NoSuchCORSConfiguration",
    "encryption, 404, ServerSideEncryptionConfigurationNotFoundError",
    "intelligent-tiering, 200, <ListBucketIntelligentTieringConfigurationsOutput",
    "inventory, 200, <ListInventoryConfigurationsResult",
    "lifecycle, 404, NoSuchLifecycleConfiguration",
    "logging, 200, <BucketLoggingStatus",
    "metrics, 200, <ListMetricsConfigurationsResult",
    "notification, 200, <NotificationConfiguration",
    "object-lock, 404, ObjectLockConfigurationNotFoundError",
    "ownershipControls, 200, BucketOwnerEnforced",
    "policy, 404, NoSuchBucketPolicy",
    "policyStatus, 404, NoSuchBucketPolicy",
    "publicAccessBlock, 404, NoSuchPublicAccessBlockConfiguration",
    "replication, 404, ReplicationConfigurationNotFoundError",
    "requestPayment, 200, <Payer>BucketOwner",
    "tagging, 404, NoSuchTagSet",
    "website, 404, NoSuchWebsiteConfiguration"
  })
  void anAbsentSettingHasItsDefaultAnswer(String setting, int status, String text)
      throws IOException {
    assertThat(new RawRequest("GET", "/" + bucket, Map.of(setting, "")).send(""))
        .startsWith("HTTP/1.1 " + status)
        .contains(text);
    assertThat(new RawRequest("GET", "/absent", Map.of(setting, "")).send(""))
        .contains("<Code>NoSuchBucket</Code>");
  }

  @ParameterizedTest
  @CsvSource({
    "GET, metadata, 200",
    "HEAD, other, 501",
    "GET, x-label, 200",
    "GET, start-after, 501",
    "GET, session, 501",
    "GET, retention, 501",
    "DELETE, other, 501",
    "PUT, website, 501",
    "PUT, encryption, 501",
    "PUT, replication, 501"
  })
  void unknownParametersAreRefused(String method, String name, int status) throws IOException {
    assertThat(new RawRequest(method, "/" + bucket, Map.of(name, "true")).send(""))
        .startsWith("HTTP/1.1 " + status);
  }

  @Test
  void aBucketKeepsTheTagsOfItsFirstCreation() throws IOException {
    String name = bucket + "-tagged";
    String xml =
        "<CreateBucketConfiguration><Tags><Tag><Key>env</Key><Value>dev</Value></Tag></Tags></CreateBucketConfiguration>";

    assertThat(new RawRequest("PUT", "/" + name, Map.of()).send(xml.replace("env", "")))
        .contains("InvalidTag");
    assertThat(fs.exists("/" + name)).isFalse();
    assertThat(new RawRequest("PUT", "/" + name, Map.of()).send(xml)).startsWith("HTTP/1.1 200");
    assertThat(new RawRequest("PUT", "/" + name, Map.of()).send(xml.replace("dev", "prod")))
        .startsWith("HTTP/1.1 200");
    assertThat(s3.getBucketTagging(it -> it.bucket(name)).tagSet())
        .extracting(tag -> tag.key() + "=" + tag.value())
        .containsExactly("env=dev");
  }

  @Test
  void ownershipControlsCanBeDeletedAndSetAgain() {
    s3.deleteBucketOwnershipControls(it -> it.bucket(bucket));
    assertFails(
        "OwnershipControlsNotFoundError",
        () -> s3.getBucketOwnershipControls(it -> it.bucket(bucket)));

    var rule = OwnershipControlsRule.builder().objectOwnership("BucketOwnerEnforced").build();
    s3.putBucketOwnershipControls(
        it -> it.bucket(bucket).ownershipControls(all -> all.rules(rule)));
    assertThat(s3.getBucketOwnershipControls(it -> it.bucket(bucket)).ownershipControls().rules())
        .containsExactly(rule);
  }

  @ParameterizedTest
  @CsvSource({
    "a.b.HTML, text/html",
    "a.css, text/css",
    "a.mjs, text/javascript",
    "a.svg, image/svg+xml",
    "html, application/octet-stream"
  })
  void aFileHasTheTypeOfItsExtension(String key, String type) {
    fs.touch("/" + bucket + "/" + key, CreateOptions.DEFAULT, 0);
    assertThat(s3.headObject(it -> it.bucket(bucket).key(key)).contentType()).isEqualTo(type);
  }

  @Test
  void theKeyOfAnUploadDoesNotChooseItsType() throws IOException {
    assertThat(new RawRequest("PUT", "/" + bucket + "/a.html", Map.of()).send("<p>"))
        .startsWith("HTTP/1.1 200");
    assertThat(s3.headObject(it -> it.bucket(bucket).key("a.html")).contentType())
        .isEqualTo("application/octet-stream");
  }
}
