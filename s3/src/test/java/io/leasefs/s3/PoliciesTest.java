package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.GUEST;
import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.gateway;
import static io.leasefs.s3.TestGateways.guest;
import static io.leasefs.s3.TestGateways.keys;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static io.leasefs.s3.TestGateways.second;
import static io.leasefs.s3.TestGateways.setPolicy;
import static io.leasefs.s3.TestGateways.unsigned;
import static io.leasefs.s3.TestGateways.unsignedGet;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

@ExtendWith(TestGateways.class)
class PoliciesTest {
  private static final String PUBLIC =
      """
      {'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/public/*'},
      {'Effect': 'Allow', 'Principal': '*', 'Action': 's3:ListBucket', 'Resource': 'ARN',
       'Condition': {'StringLike': {'s3:prefix': 'public/*'}}}\
      """;

  private final String bucket = newBucket();
  private final String root = "/" + bucket;

  @BeforeEach
  void fill() {
    put(bucket, "public/a", new byte[1]);
    put(bucket, "private/a", new byte[1]);
  }

  @Test
  void anUnsignedRequestNeedsThePolicyAndTheOption() {
    assertThat(unsignedGet(gateway, root + "/public/a")).isEqualTo(403);
    fs.snapshots().create(root + "/public", "old");
    setPolicy(other, bucket, PUBLIC);

    assertThat(
            List.of(
                "/public/a", "/public/a?v=2", "?prefix=public/", "?list-type=2&prefix=public/a"))
        .allMatch(path ->
            unsignedGet(gateway, root + path) == 200 && unsignedGet(second, root + path) == 403);
    assertThat(
            List.of(
                "/private/a",
                "",
                "?prefix=p",
                "?versions",
                "?uploads&prefix=public/",
                "?policy",
                "/public/a?tagging",
                "/public/.snapshot/old/a"))
        .allMatch(path -> unsignedGet(gateway, root + path) == 403);
    assertThat(List.of("/public/a?response-content-type=text/html", "/public/../private/a"))
        .allMatch(path -> unsignedGet(gateway, root + path) == 400);
    assertThat(unsignedGet(gateway, "/")).isEqualTo(403);
    assertThat(List.of("PUT", "DELETE"))
        .allMatch(method ->
            unsigned(gateway, method, root + "/public/a", new byte[0]).statusCode() == 403);

    other.deleteBucketPolicy(request -> request.bucket(bucket));
    assertThat(unsignedGet(gateway, root + "/public/a")).isEqualTo(403);
  }

  @Test
  void aDenialHoldsOnEveryWayToAnObject() {
    String target = newBucket();
    String outside =
        guest.createMultipartUpload(request -> request.bucket(target).key("a")).uploadId();
    String begun =
        guest.createMultipartUpload(request -> request.bucket(bucket).key("private/b")).uploadId();
    fs.snapshots().create(root, "old");
    setPolicy(
        s3,
        bucket,
        "{'Effect': 'Deny', 'Principal': {'AWS': '"
            + GUEST.id()
            + "'}, 'Action': 's3:*', 'Resource': 'ARN/private/*'}");

    List<Runnable> denied =
        List.of(
            () -> guest.getObjectAsBytes(it -> it.bucket(bucket).key("private/a")),
            () ->
                guest.getObjectAsBytes(it -> it.bucket(bucket).key("private/a").versionId("null")),
            () -> guest.getObjectAsBytes(it -> it.bucket(bucket).key(".snapshot/old/private/a")),
            () -> guest.putObject(it -> it.bucket(bucket).key("private/a"), RequestBody.empty()),
            () -> guest.deleteObject(it -> it.bucket(bucket).key("private/a")),
            () ->
                guest.copyObject(it ->
                    it.sourceBucket(bucket)
                        .sourceKey("private/a")
                        .destinationBucket(target)
                        .destinationKey("a")),
            () ->
                guest.uploadPartCopy(it ->
                    it.sourceBucket(bucket)
                        .sourceKey("private/a")
                        .destinationBucket(target)
                        .destinationKey("a")
                        .uploadId(outside)
                        .partNumber(1)),
            () ->
                guest.uploadPart(
                    it -> it.bucket(bucket).key("private/b").uploadId(begun).partNumber(1),
                    RequestBody.empty()),
            () -> guest.deleteBucketPolicy(it -> it.bucket(bucket)),
            () -> LifecycleTest.expireAtOnce(guest, bucket, "private/"));
    denied.forEach(request -> assertFails("AccessDenied", request::run));
    List<ObjectIdentifier> both =
        Stream.of("private/a", "public/a")
            .map(key -> ObjectIdentifier.builder().key(key).build())
            .toList();
    assertThat(
            guest
                .deleteObjects(it -> it.bucket(bucket).delete(delete -> delete.objects(both)))
                .errors())
        .extracting(error -> error.key() + " " + error.code())
        .containsExactly("private/a AccessDenied");
    assertThat(keys(bucket, "")).containsExactly("private/a");

    fs.rename(root, root + "-renamed", false);
    assertFails(
        "AccessDenied",
        () -> guest.getObjectAsBytes(it -> it.bucket(bucket + "-renamed").key("private/a")));
  }

  @Test
  void onlyItsAuthorCanRemoveAPolicyThatDeniesEverything() {
    setPolicy(s3, bucket, "{'Effect': 'Deny', 'Principal': '*', 'Action': '*', 'Resource': '*'}");
    assertFails("AccessDenied", () -> keys(bucket, ""));
    assertFails("AccessDenied", () -> guest.deleteBucketPolicy(request -> request.bucket(bucket)));
    s3.deleteBucketPolicy(request -> request.bucket(bucket));
    assertThat(keys(bucket, "")).hasSize(2);
  }

  @Test
  void aDamagedPolicyDeniesEverything() {
    setPolicy(s3, bucket, PUBLIC);
    byte[] stored = fs.stat(root).details().xattrs().get("s3.bucket.policy").orElseThrow();
    fs.setXattr(root, "s3.bucket.policy", Arrays.copyOf(stored, stored.length - 20));
    assertThat(unsignedGet(gateway, root + "/public/a")).isEqualTo(403);
    assertFails("AccessDenied", () -> keys(bucket, ""));
  }

  @Test
  void aCloneOfABucketKeepsOnlyTheDenialsOfItsPolicy() {
    setPolicy(
        s3,
        bucket,
        PUBLIC
            + ", {'Effect': 'Deny', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/private/*'}");
    fs.clone(root, root + "-clone");
    assertThat(unsignedGet(gateway, root + "-clone/public/a")).isEqualTo(403);
    String clone = bucket + "-clone";
    assertFails("AccessDenied", () -> s3.getObjectAsBytes(it -> it.bucket(clone).key("private/a")));
    assertThat(TestGateways.get(clone, "public/a")).hasSize(1);
    assertThat(s3.getBucketPolicy(it -> it.bucket(clone)).policy())
        .contains("Deny")
        .doesNotContain("Allow");

    s3.deleteBucketPolicy(it -> it.bucket(clone));
    assertThat(TestGateways.get(clone, "private/a")).hasSize(1);
  }

  @Test
  void aRestoredBucketKeepsItsPolicyButNotItsLifecycleRules() {
    setPolicy(
        s3,
        bucket,
        "{'Effect': 'Deny', 'Principal': '*', 'Action': 's3:DeleteObject', 'Resource': 'ARN/*'}");
    LifecycleTest.expireAtOnce(s3, bucket, "tmp/");

    // Restoring a snapshot of the root likewise puts a copy in the bucket's place.
    fs.rename(root, root + "-old", false);
    fs.clone(root + "-old", root);

    assertFails("AccessDenied", () -> s3.deleteObject(it -> it.bucket(bucket).key("public/a")));
    assertFails(
        "NoSuchLifecycleConfiguration",
        () -> s3.getBucketLifecycleConfiguration(it -> it.bucket(bucket)));
  }

  @Test
  void withoutItsAuthorAPolicyCanBeRemovedUnlessItNamesTheKey() {
    String deny = "{'Effect': 'Deny', 'Action': '*', 'Resource': '*', ";
    setPolicy(guest, bucket, deny + "'Principal': {'AWS': '" + TestGateways.KEY.id() + "'}}");
    assertFails("AccessDenied", () -> other.deleteBucketPolicy(it -> it.bucket(bucket)));

    setPolicy(guest, bucket, deny + "'NotPrincipal': {'AWS': '" + GUEST.id() + "'}}");
    assertFails("AccessDenied", () -> s3.deleteBucketPolicy(it -> it.bucket(bucket)));
    other.deleteBucketPolicy(it -> it.bucket(bucket));
    assertThat(keys(bucket, "")).hasSize(2);
  }

  @Test
  void conditionsSeeTheTagsOfAnObject() {
    s3.putObject(it -> it.bucket(bucket).key("tagged").tagging("open=yes"), RequestBody.empty());
    setPolicy(
        s3,
        bucket,
        """
        {'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/*',
         'Condition': {'StringEquals': {'s3:ExistingObjectTag/open': 'yes'}}}\
        """);

    assertThat(
            Stream.of("/tagged", "/public/a", "/missing")
                .map(key -> unsignedGet(gateway, root + key)))
        .containsExactly(200, 403, 403);
  }

  @Test
  void conditionsSeeTheTagsThatAnObjectWillGet() {
    setPolicy(
        s3,
        bucket,
        """
        {'Effect': 'Deny', 'Principal': '*', 'Action': 's3:PutObject*', 'Resource': 'ARN/*',
         'Condition': {'StringNotEquals': {'s3:RequestObjectTag/team': 'red'}}}\
        """);

    s3.putObject(it -> it.bucket(bucket).key("a").tagging("team=red"), RequestBody.empty());
    String id =
        s3.createMultipartUpload(it -> it.bucket(bucket).key("b").tagging("team=red")).uploadId();
    s3.uploadPart(it -> it.bucket(bucket).key("b").uploadId(id).partNumber(1), RequestBody.empty());
    List<Runnable> denied =
        List.of(
            () -> put(bucket, "c", new byte[1]),
            () -> s3.createMultipartUpload(it -> it.bucket(bucket).key("c").tagging("team=blue")),
            () ->
                s3.putObjectTagging(
                    it -> it.bucket(bucket).key("a").tagging(tags -> tags.tagSet(List.of()))),
            // Without a directive, the header is ignored.
            () ->
                s3.copyObject(it ->
                    it.sourceBucket(bucket)
                        .sourceKey("public/a")
                        .destinationBucket(bucket)
                        .destinationKey("c")
                        .tagging("team=red")));
    denied.forEach(request -> assertFails("AccessDenied", request::run));
  }

  @Test
  void conditionsSeeTheHeadersAndTheSignature() {
    setPolicy(
        s3,
        bucket,
        """
        {'Effect': 'Deny', 'Principal': '*', 'Action': 's3:PutObject', 'Resource': 'ARN/*',
         'Condition': {'StringLike': {'s3:x-amz-copy-source': '/*/private/*', 's3:x-amz-acl': 'private',
           's3:authType': 'REST-HEADER', 's3:signatureversion': 'AWS4-HMAC-SHA256'}}}\
        """);
    Consumer<String> copy =
        key ->
            s3.copyObject(it ->
                it.sourceBucket(bucket)
                    .sourceKey(key)
                    .destinationBucket(bucket)
                    .destinationKey("c")
                    .acl("private"));

    copy.accept("public/a");
    assertFails("AccessDenied", () -> copy.accept("private/a"));
  }

  @Test
  void onlyATrustedProxyDescribesTheClient() {
    setPolicy(
        s3,
        bucket,
        """
        {'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/*', 'Condition':
         {'IpAddress': {'aws:SourceIp': ['192.0.2.7', '2001:db8::7']}, 'Bool': {'aws:SecureTransport': true}}}\
        """);

    assertThat(forwarded(gateway, "192.0.2.7", "https")).isEqualTo(403);
    try (S3Gateway proxied = TestGateways.startWith(GUEST)) {
      assertThat(List.of("192.0.2.7", "junk, 192.0.2.7:80, 10.0.0.1", "[2001:db8::7]:80"))
          .allMatch(hops -> forwarded(proxied, hops, "https") == 200);
      assertThat(forwarded(proxied, "192.0.2.7, 192.0.2.8", "https")).isEqualTo(403);
      assertThat(forwarded(proxied, "192.0.2.7", "https, http")).isEqualTo(403);
      assertThat(forwarded(proxied, "unknown", "https")).isEqualTo(400);
    }
  }

  private int forwarded(S3Gateway target, String hops, String scheme) {
    return unsigned(
            target,
            "GET",
            root + "/public/a",
            new byte[0],
            "X-Forwarded-For",
            hops,
            "X-Forwarded-Proto",
            scheme)
        .statusCode();
  }

  @Test
  void thePrivateAclClosesANewBucketOrOneThatItIsPutOn() {
    s3.createBucket(it -> it.bucket(bucket + "-new").acl("private"));
    s3.createBucket(it -> it.bucket(bucket).acl("private"));
    assertThat(fs.stat(root + "-new").mode()).isEqualTo(0700);
    assertThat(fs.stat(root).mode()).isEqualTo(0755);

    s3.putBucketAcl(it -> it.bucket(bucket).acl("private"));
    assertThat(fs.stat(root).mode()).isEqualTo(0700);
  }

  @Test
  void aPublicAccessBlockOverridesThePolicy() {
    setPolicy(s3, bucket, PUBLIC);
    assertThat(
            s3.getBucketPolicyStatus(request -> request.bucket(bucket)).policyStatus().isPublic())
        .isTrue();
    s3.putPublicAccessBlock(request ->
        request
            .bucket(bucket)
            .publicAccessBlockConfiguration(
                it -> it.blockPublicPolicy(true).restrictPublicBuckets(true)));
    assertThat(unsignedGet(gateway, root + "/public/a")).isEqualTo(403);
    assertFails("AccessDenied", () -> setPolicy(s3, bucket, PUBLIC));
  }

  @Test
  void aMisspeltKeyIsRefused() {
    assertFails(
        "MalformedPolicy",
        () ->
            setPolicy(
                s3,
                bucket,
                "{'Effect': 'Deny', 'Principal': {'AWS': 'nobody'}, 'Action': '*', 'Resource': '*'}"));
  }

  @Test
  void theExpectedOwnerIsCheckedOnBothBuckets() {
    String owner = s3.getBucketAcl(request -> request.bucket(bucket)).owner().id();
    assertThat(s3.listObjectsV2(it -> it.bucket(bucket).expectedBucketOwner(owner)).keyCount())
        .isEqualTo(2);
    assertFails(
        "AccessDenied",
        () -> s3.deleteObject(it -> it.bucket(bucket).key("public/a").expectedBucketOwner("eve")));
    assertFails(
        "AccessDenied",
        () ->
            s3.copyObject(it ->
                it.sourceBucket(bucket)
                    .sourceKey("public/a")
                    .destinationBucket(bucket)
                    .destinationKey("b")
                    .expectedSourceBucketOwner("eve")));
  }
}
