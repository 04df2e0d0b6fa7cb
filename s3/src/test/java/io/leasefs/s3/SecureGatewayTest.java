package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

@Tag("slow")
class SecureGatewayTest {
  @Test
  void eachKeyActsAsItsIdentity(@TempDir Path directory) throws IOException {
    try (MiniCluster cluster =
            MiniCluster.start(
                MiniConfig.inNewFolder("leasefs-s3-", false, 3, List.of(), List.of())
                    .withJvmFlags("-XX:TieredStopAtLevel=1")
                    .withSecure(true));
        LeaseFs admin = cluster.connect()) {
      for (String name : List.of("alice", "bob")) {
        Instant now = Instant.now();
        cluster
            .authority()
            .issue(
                new Identity(name, Role.USER),
                List.of(),
                now.minusSeconds(60),
                now.plusSeconds(3600),
                directory);
      }
      Path file =
          Files.writeString(
              directory.resolve("keys"),
              "# id secret identity\nA secret-a1 alice\n\nB secret-b1 bob\n");
      List<AccessKey> keys = AccessKeys.fromFile(file, true);
      admin.mkdirs("/home");
      admin.setOwner("/home", "alice", null);
      ServerAddress free = new ServerAddress("127.0.0.1", 0);
      try (S3Gateway gateway =
              S3Gateway.start(
                  new GatewayConfig(
                      cluster.clientConfig(),
                      keys,
                      free,
                      free,
                      Optional.empty(),
                      "",
                      Duration.ofDays(1),
                      true,
                      false,
                      Duration.ofDays(1),
                      /* privateBuckets= */ false,
                      TrustedProxies.NONE,
                      /* encryptedDisks= */ false));
          S3Client alice = TestGateways.client(gateway, keys.get(0)).build();
          S3Client bob = TestGateways.client(gateway, keys.get(1)).build()) {
        for (int size : new int[] {1, 1_100_000, 300_000}) {
          RequestBody body = RequestBody.fromBytes(new byte[size]);
          alice.putObject(request -> request.bucket("home").key("a/key"), body);
          assertThat(admin.stat("/home/a/key").owner()).isEqualTo("alice");
          assertThat(
                  bob.getObjectAsBytes(request -> request.bucket("home").key("a/key"))
                      .asByteArray())
              .hasSize(size);
          assertFails(
              "AccessDenied",
              () -> bob.putObject(request -> request.bucket("home").key("a/key"), body));
        }
        alice.copyObject(request ->
            request
                .sourceBucket("home")
                .sourceKey("a/key")
                .destinationBucket("home")
                .destinationKey("copy"));
        String id =
            alice.createMultipartUpload(request -> request.bucket("home").key("joined")).uploadId();
        String etag =
            alice
                .uploadPart(
                    request -> request.bucket("home").key("joined").uploadId(id).partNumber(1),
                    RequestBody.fromString("part"))
                .eTag();
        assertFails(
            "NoSuchUpload",
            () ->
                bob.abortMultipartUpload(
                    request -> request.bucket("home").key("joined").uploadId(id)));
        alice.completeMultipartUpload(request ->
            request
                .bucket("home")
                .key("joined")
                .uploadId(id)
                .multipartUpload(upload ->
                    upload.parts(CompletedPart.builder().partNumber(1).eTag(etag).build())));
        assertThat(admin.entries("/home"))
            .extracting(entry -> entry.path().name())
            .containsExactly("a", "copy", "joined");

        readsTakeOneCall(
            cluster.clientConfig().withCredentials(keys.get(1).identity().orElseThrow()));
        admin.setMode("/home/a", 0700);
        assertFails(
            "AccessDenied",
            () -> bob.getObjectAsBytes(request -> request.bucket("home").key("a/key")));
        admin.setMode("/home/a", 0711);
        assertFails("NoSuchKey", () -> bob.headObject(request -> request.bucket("home").key("a")));
        admin.setMode("/home/a", 0755);
        bob.headObject(request -> request.bucket("home").key("a/key"));
        admin.setMode("/home/a/key", 0600);
        assertFails(
            "AccessDenied",
            () -> bob.getObjectAsBytes(request -> request.bucket("home").key("a/key")));
        assertFails(
            "AccessDenied", () -> bob.deleteObject(request -> request.bucket("home").key("copy")));
        assertThat(admin.trash()).isEmpty();

        oldVersionsKeepTheirPermissions(admin, alice, bob);

        // Alice may create buckets, but the masters do not let her lock.
        admin.setMode("/", 01777);
        assertFails(
            "AccessDenied",
            () -> alice.createBucket(it -> it.bucket("locked").objectLockEnabledForBucket(true)));
        assertThat(admin.entries("/")).noneMatch(entry -> entry.path().name().equals("locked"));
        alice.createBucket(it -> it.bucket("locked"));

        bob.headObject(it -> it.bucket("home").key("copy"));
        LeaseFs.join(admin.admin().identities().setRevoked("bob", true));
        assertThatThrownBy(() -> bob.headObject(it -> it.bucket("home").key("copy")))
            .hasMessageContaining("403");
      }
    }
  }

  private static void readsTakeOneCall(LeaseFsConfig config) {
    try (CountedReader reader = new CountedReader(config)) {
      ObjectKey key = new ObjectKey(new Bucket("home"), "a/key");
      assertThat(reader.view(key.bucket()).directory()).isPresent();
      var _ = reader.takeCalls();
      assertThat(reader.get(key)).hasSize(300_000);
      assertThat(reader.get(key)).hasSize(300_000);
      assertThat(reader.takeCalls()).containsExactly("cacheLookup");
    }
  }

  private static void oldVersionsKeepTheirPermissions(LeaseFs admin, S3Client alice, S3Client bob) {
    alice.putBucketVersioning(
        it -> it.bucket("home").versioningConfiguration(to -> to.status("Enabled")));
    String id =
        alice
            .putObject(
                it -> it.bucket("home").key("own/key").tagging("k=v"),
                RequestBody.fromString("one"))
            .versionId();
    admin.setMode("/home/own", 0700);
    String marker = alice.deleteObject(it -> it.bucket("home").key("own/key")).versionId();
    admin.delete("/home/own", false, true);
    Supplier<String> read =
        () ->
            bob.getObjectAsBytes(it -> it.bucket("home").key("own/key").versionId(id))
                .asUtf8String();

    assertFails("NoSuchVersion", read::get);
    assertThat(bob.listObjectVersions(it -> it.bucket("home").prefix("own")).versions()).isEmpty();
    assertFails(
        "AccessDenied",
        () -> bob.deleteObject(it -> it.bucket("home").key("own/key").versionId(id)));

    TestGateways.setPolicy(
        alice,
        "home",
        "{'Effect': 'Allow', 'Principal': {'AWS': 'B'}, 'Action': 's3:GetObjectVersion', 'Resource': 'ARN/own/*', 'Condition': {'StringEquals': {'s3:ExistingObjectTag/k': 'v'}}}");
    assertThat(read.get()).isEqualTo("one");

    alice.deleteObject(it -> it.bucket("home").key("own/key").versionId(marker));
    assertThat(admin.stat("/home/own/key").owner()).isEqualTo("alice");
    assertFails("AccessDenied", () -> bob.getObjectAsBytes(it -> it.bucket("home").key("own/key")));
  }
}
