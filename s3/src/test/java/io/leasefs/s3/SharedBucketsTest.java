package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.setPolicy;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.store.UploadExpiry;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** Alice and Bob are in the group "data" of a secure cluster. */
@Tag("slow")
class SharedBucketsTest {
  private static final String PUBLIC =
      "{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/*'}";

  private static MiniCluster cluster;
  private static LeaseFs admin;
  private static S3Gateway gateway;
  private static S3Client alice;
  private static S3Client bob;
  private static List<AccessKey> accessKeys;

  /** The ways to store an object. A copy reads {@code source} in the bucket {@code public}. */
  enum Method {
    SMALL,
    LARGE,
    COPY,
    PARTS
  }

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.inNewFolder("leasefs-s3-", false, 3, List.of(), List.of())
                .withJvmFlags("-XX:TieredStopAtLevel=1")
                .withSecure(true));
    admin = cluster.connect();
    Instant now = Instant.now();
    for (String name : List.of("alice", "bob")) {
      cluster
          .authority()
          .issue(
              new Identity(name, Role.USER, List.of("data")),
              List.of(),
              now.minusSeconds(60),
              now.plusSeconds(3600),
              directory);
    }
    accessKeys =
        AccessKeys.fromFile(
            Files.writeString(directory.resolve("keys"), "A secret-a1 alice\nB secret-b1 bob\n"),
            true);
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    gateway =
        S3Gateway.start(
            new GatewayConfig(
                // An administrator's identity could read the settings of every bucket.
                cluster.clientConfig().withCredentials(accessKeys.get(1).identity().orElseThrow()),
                accessKeys,
                free,
                free,
                Optional.empty(),
                "",
                Duration.ofDays(1),
                false,
                true,
                Duration.ofDays(1),
                /* privateBuckets= */ false,
                TrustedProxies.NONE,
                /* encryptedDisks= */ false));
    alice = TestGateways.client(gateway, accessKeys.get(0)).build();
    bob = TestGateways.client(gateway, accessKeys.get(1)).build();
    directory("/public", "alice", "", 0755);
    store(alice, Method.LARGE, "public", "source");
    admin.setMode("/public/source", 0444);
  }

  @AfterAll
  static void stop() {
    alice.close();
    bob.close();
    gateway.close();
    admin.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void aGroupSharesEveryPrefix(Method method) {
    String bucket = "group-" + method;
    directory("/" + bucket, "", "data", 0770);
    store(alice, method, bucket, "logs/day/a");
    assertThat(admin.stat("/" + bucket + "/logs/day/a").mode()).isEqualTo(0664);
    for (String key : List.of("logs/day/a", "logs/day/b", "logs/c")) {
      store(bob, method, bucket, key);
      bob.deleteObject(request -> request.bucket(bucket).key(key));
    }
    assertThat(admin.entries("/" + bucket)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aUserWritesToHerOwnDirectoryAndKeepsIt(Method method) {
    String bucket = "homes-" + method;
    String home = "/" + bucket + "/users/alice";
    directory(home, "alice", "", 0755);
    for (String key : List.of("users/alice/a", "users/alice/new/a")) {
      store(alice, method, bucket, key);
      assertFails("AccessDenied", () -> store(bob, method, bucket, key));
      alice.deleteObject(request -> request.bucket(bucket).key(key));
    }
    assertThat(admin.entries(home)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void writingNeedsNoReadPermission(Method method) {
    String bucket = "drop-" + method;
    directory("/" + bucket, "", "data", 0730);
    for (String key : List.of("a", "new/a")) {
      store(alice, method, bucket, key);
      admin.setMode("/" + bucket + "/" + key, 0600);
      store(bob, method, bucket, key);
      assertThat(admin.stat("/" + bucket + "/" + key).owner()).isEqualTo("bob");
    }
  }

  @ParameterizedTest
  @EnumSource
  void anObjectBelongsToTheGroupOfItsDirectory(Method method) {
    String bucket = "teams-" + method;
    directory("/" + bucket, "alice", "data", 0755);
    directory("/" + bucket + "/audit", "alice", "auditors", 0750);
    store(alice, method, bucket, "audit/new/a");
    assertThat(admin.stat("/" + bucket + "/audit/new/a").group()).isEqualTo("auditors");
  }

  @ParameterizedTest
  @EnumSource
  void objectsInheritADefaultAcl(Method method) {
    String bucket = "acl-" + method;
    directory("/" + bucket, "alice", "", 0700);
    admin.setAcl("/" + bucket, Acl.parse("u::rwx,u:bob:rwx,g::-,o::-,d:u:alice:rwx,d:u:bob:rwx"));
    store(bob, method, bucket, "new/a");
    assertThat(admin.stat("/" + bucket + "/new/a").acl())
        .isEqualTo(Acl.parse("u::rw,u:alice:rwx,u:bob:rwx,g::-,m::rw,o::-"));
    alice.deleteObject(request -> request.bucket(bucket).key("new/a"));
    assertThat(admin.entries("/" + bucket)).isEmpty();
  }

  @Test
  void neitherTheMaskOfADirectoryNorTheAclOfASourceOpensAnObject() {
    directory("/masked", "alice", "data", 0755);
    admin.setAcl("/masked", Acl.parse("u::rwx,u:carol:rwx,g::rx,o::rx"));
    store(alice, Method.LARGE, "masked", "a");
    assertThat(admin.stat("/masked/a").mode()).isEqualTo(0644);

    admin.setAcl("/masked/a", Acl.parse("u::rw,u:carol:rw,g::-,o::-"));
    alice.copyObject(it ->
        it.sourceBucket("masked").sourceKey("a").destinationBucket("masked").destinationKey("b"));
    assertThat(admin.stat("/masked/b"))
        .extracting(FileStatus::mode, FileStatus::acl)
        .containsExactly(0644, Acl.NONE);
  }

  @Test
  void readingNeedsReadPermissionWhateverTheSize() {
    alice.putObject(request -> request.bucket("public").key("empty"), RequestBody.empty());
    admin.setMode("/public/empty", 0622);
    assertFails(
        "AccessDenied",
        () -> bob.getObjectAsBytes(request -> request.bucket("public").key("empty")));
    assertThatThrownBy(() -> bob.headObject(request -> request.bucket("public").key("empty")))
        .hasMessageContaining("403");
  }

  @Test
  void uploadsInAUsersDirectoryAreListedAndExpire() {
    directory("/uploads/users/alice", "alice", "", 0700);
    String id =
        alice
            .createMultipartUpload(request -> request.bucket("uploads").key("users/alice/a"))
            .uploadId();
    for (String prefix : List.of("", "users/al", "users/alice/a")) {
      assertThat(
              alice
                  .listMultipartUploads(request -> request.bucket("uploads").prefix(prefix))
                  .uploads())
          .extracting(upload -> upload.uploadId() + " " + upload.initiator().id())
          .containsExactly(id + " alice");
    }
    assertThat(bob.listMultipartUploads(request -> request.bucket("uploads")).uploads()).isEmpty();
    assertThat(bob.listBuckets().owner().id()).isEqualTo("bob");
    try (LeaseFs client =
        LeaseFs.connect(
            cluster
                .clientConfig()
                .withCredentials(accessKeys.getFirst().identity().orElseThrow()))) {
      UploadExpiry.run(client, Instant.now().plusSeconds(3600));
    }
    assertThat(admin.entries("/uploads/users/alice")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aPolicyLendsItsSettersPermissionsForOnePrefix(Method method) {
    String bucket = "lent-" + method;
    directory("/" + bucket, "alice", "", 0700);
    setPolicy(
        alice,
        bucket,
        "{'Effect': 'Allow', 'Principal': {'AWS': 'B'}, 'Action': 's3:*', 'Resource': 'ARN/in/*'}");

    store(bob, method, bucket, "in/a");
    assertThat(admin.stat("/" + bucket + "/in/a").owner()).isEqualTo("alice");
    assertFails("AccessDenied", () -> store(bob, method, bucket, "out/a"));
    assertFails("AccessDenied", () -> bob.listObjectsV2(request -> request.bucket(bucket)));
    assertFails("AccessDenied", () -> bob.deleteBucketPolicy(request -> request.bucket(bucket)));
    assertThat(TestGateways.unsignedGet(gateway, "/" + bucket + "/in/a")).isEqualTo(403);

    directory("/" + bucket + "-copy", "bob", "", 0700);
    bob.copyObject(request ->
        request
            .sourceBucket(bucket)
            .sourceKey("in/a")
            .destinationBucket(bucket + "-copy")
            .destinationKey("a"));
    assertThat(admin.checksum("/" + bucket + "-copy/a"))
        .isEqualTo(admin.checksum("/" + bucket + "/in/a"));
    bob.deleteObject(request -> request.bucket(bucket).key("in/a"));
    assertThat(admin.entries("/" + bucket)).isEmpty();
  }

  @Test
  void aPolicyNeitherExceedsItsSetterNorReducesItsCaller() {
    directory("/mixed", "alice", "data", 0775);
    store(alice, Method.SMALL, "mixed", "open");
    store(bob, Method.SMALL, "mixed", "private");
    admin.setMode("/mixed/private", 0600);
    assertFails("AccessDenied", () -> setPolicy(bob, "mixed", PUBLIC));
    setPolicy(alice, "mixed", PUBLIC);

    assertThat(TestGateways.unsignedGet(gateway, "/mixed/open")).isEqualTo(200);
    assertThat(TestGateways.unsigned(gateway, "GET", "/mixed/private", new byte[0]).body())
        .contains("AccessDenied")
        .doesNotContain("bob");
    assertThat(
            bob.getObjectAsBytes(request -> request.bucket("mixed").key("private")).asByteArray())
        .hasSize(1);
  }

  @Test
  void aSettingThatNamesAnotherKeyGainsNothing() {
    directory("/forged", "bob", "", 0755);
    admin.touch("/forged/secret", CreateOptions.DEFAULT.withMode(0600), 0);
    admin.setOwner("/forged/secret", "alice", null);
    setPolicy(bob, "forged", PUBLIC);
    byte[] stored = admin.stat("/forged").details().xattrs().get("s3.bucket.policy").orElseThrow();
    String forged = new String(stored, ISO_8859_1).replace("key=B", "key=A");
    admin.setXattr("/forged", "s3.bucket.policy", forged.getBytes(ISO_8859_1));

    assertThat(forged).contains("key=A");
    assertThat(TestGateways.unsignedGet(gateway, "/forged/secret")).isEqualTo(403);
  }

  @Test
  void aDenialBindsAKeyThatCannotReadTheBucket() {
    directory("/blind", "alice", "data", 0730);
    setPolicy(
        alice,
        "blind",
        "{'Effect': 'Deny', 'Principal': {'AWS': 'B'}, 'Action': 's3:PutObject', 'Resource': 'ARN/no/*'}");
    store(bob, Method.SMALL, "blind", "yes/a");
    assertFails("AccessDenied", () -> store(bob, Method.SMALL, "blind", "no/a"));
  }

  @Test
  void aPolicyThatNoIdentityCanReadDeniesEverything() {
    directory("/hidden", "alice", "data", 0730);
    setPolicy(
        alice,
        "hidden",
        "{'Effect': 'Deny', 'Principal': {'AWS': 'B'}, 'Action': 's3:PutObject', 'Resource': 'ARN/*'}");
    admin.setMode("/hidden", 0330);

    assertFails("AccessDenied", () -> store(bob, Method.SMALL, "hidden", "a"));
    assertFails("AccessDenied", () -> store(alice, Method.SMALL, "hidden", "a"));
    assertFails("AccessDenied", () -> alice.deleteBucketPolicy(it -> it.bucket("hidden")));

    admin.setMode("/hidden", 0730);
    store(alice, Method.SMALL, "hidden", "a");
  }

  @Test
  void lifecycleRulesSkipWhatTheirSetterMayNotDelete() throws InterruptedException {
    directory("/expiring", "alice", "", 0755);
    directory("/expiring/closed", "bob", "", 0700);
    directory("/expiring/open", "bob", "", 0755);
    store(bob, Method.SMALL, "expiring", "closed/a");
    store(bob, Method.SMALL, "expiring", "open/a");
    store(alice, Method.SMALL, "expiring", "z");
    LifecycleTest.expireAtOnce(alice, "expiring", "");

    LifecycleTest.awaitDeletion(admin, "/expiring/z");
    assertThat(List.of("/expiring/closed/a", "/expiring/open/a")).allMatch(admin::exists);
  }

  private static void directory(String path, String owner, String group, int mode) {
    admin.mkdirs(path);
    admin.setOwner(path, owner.isEmpty() ? null : owner, group.isEmpty() ? null : group);
    admin.setMode(path, mode);
  }

  private static void store(S3Client client, Method method, String bucket, String key) {
    switch (method) {
      case SMALL, LARGE ->
          client.putObject(
              request -> request.bucket(bucket).key(key),
              RequestBody.fromBytes(new byte[method == Method.SMALL ? 1 : 1_100_000]));
      case COPY ->
          client.copyObject(request ->
              request
                  .sourceBucket("public")
                  .sourceKey("source")
                  .destinationBucket(bucket)
                  .destinationKey(key));
      case PARTS -> {
        String id =
            client.createMultipartUpload(request -> request.bucket(bucket).key(key)).uploadId();
        String etag =
            client
                .uploadPart(
                    request -> request.bucket(bucket).key(key).uploadId(id).partNumber(1),
                    RequestBody.fromBytes(new byte[1_100_000]))
                .eTag();
        client.completeMultipartUpload(request ->
            request
                .bucket(bucket)
                .key(key)
                .uploadId(id)
                .multipartUpload(
                    list -> list.parts(CompletedPart.builder().partNumber(1).eTag(etag).build())));
      }
    }
  }
}
