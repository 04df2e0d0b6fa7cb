package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.setPolicy;
import static io.leasefs.s3.TestGateways.unsignedGet;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.cli.Cli;
import io.leasefs.cli.CommandCatalogue;
import io.leasefs.cli.command.Streams;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** What S3 clients see when a mirror between two secure clusters changes its direction. */
@Tag("slow")
@Timeout(300)
class MirroredBucketTest {
  private static final String PUBLIC =
      "{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/public'}";
  private static final String NO_DELETES =
      "{'Effect': 'Deny', 'Principal': '*', 'Action': 's3:DeleteObject', 'Resource': 'ARN/public'}";

  @TempDir static Path home;
  private static Site main;
  private static Site dr;

  /** Both sites have the key "ops". The key "app" has another secret at each. */
  private record Site(
      MiniCluster cluster, LeaseFs fs, S3Gateway gateway, S3Client s3, S3Client app) {
    static Site start(String name, String chunkSize) throws IOException {
      MiniCluster cluster =
          MiniCluster.start(
              MiniConfig.inNewFolder(
                      "leasefs-s3-",
                      false,
                      1,
                      List.of("--replication", "1", "--chunk-size", chunkSize),
                      List.of())
                  .withJvmFlags("-XX:TieredStopAtLevel=1")
                  .withSecure(true));
      Path keys = Files.createDirectory(home.resolve(name));
      Instant now = Instant.now();
      for (Identity user :
          List.of(new Identity("ops", Role.ADMIN), new Identity("bob", Role.USER))) {
        cluster
            .authority()
            .issue(user, List.of(), now.minusSeconds(60), now.plusSeconds(3600), keys);
      }
      Files.writeString(
          keys.resolve("keys"),
          "ops secret-1-of-ops ops\napp secret-2-at-%s ops\nonly-%s secret-3-of-bob bob\n"
              .formatted(name, name));
      List<AccessKey> accessKeys = AccessKeys.fromFile(keys.resolve("keys"), true);
      ServerAddress free = new ServerAddress("127.0.0.1", 0);
      S3Gateway gateway =
          S3Gateway.start(
              new GatewayConfig(
                  cluster.clientConfig(),
                  accessKeys,
                  free,
                  free,
                  Optional.empty(),
                  "",
                  Duration.ofDays(1),
                  true,
                  /* allowAnonymous= */ true,
                  /* lifecycleDay= */ Duration.ofSeconds(5),
                  /* privateBuckets= */ false,
                  TrustedProxies.NONE,
                  /* encryptedDisks= */ false));
      Credentials admin = cluster.clientConfig().credentials().orElseThrow();
      run(
          0,
          "context add %s %s --tls-ca %s --tls-cert %s --tls-key %s"
              .formatted(name, cluster.masterAddress(), admin.ca(), admin.cert(), admin.key()));
      return new Site(
          cluster,
          cluster.connect(),
          gateway,
          TestGateways.client(gateway, accessKeys.get(0)).build(),
          TestGateways.client(gateway, accessKeys.get(1)).build());
    }

    void write(String path, byte[] content) throws IOException {
      try (OutputStream out = fs.newOutputStream(path)) {
        out.write(content);
      }
    }

    String etag(String bucket, String key) {
      return s3.headObject(it -> it.bucket(bucket).key(key)).eTag();
    }

    Map<String, String> listedEtags(String bucket) {
      Map<String, String> etags = new TreeMap<>();
      s3.listObjectsV2(it -> it.bucket(bucket))
          .contents()
          .forEach(object -> etags.put(object.key(), object.eTag()));
      return etags;
    }

    boolean isPublic(String bucket) {
      return s3.getBucketPolicyStatus(it -> it.bucket(bucket)).policyStatus().isPublic();
    }

    void close() {
      s3.close();
      app.close();
      gateway.close();
      fs.close();
      cluster.close();
    }
  }

  @BeforeAll
  static void start() throws IOException {
    main = Site.start("main", "1MiB");
    dr = Site.start("dr", "2MiB");
    // The copy of a bucket must not get the id of its original by chance.
    for (int i = 0; i < 200; i++) {
      dr.fs.mkdirs("/.unrelated/" + i);
    }
  }

  @AfterAll
  static void stop() {
    main.close();
    dr.close();
  }

  @Test
  void etagsAreEqualAtBothSites() throws IOException {
    main.fs.mkdir("/etags");
    main.write("/etags/empty", new byte[0]);
    main.write("/etags/small", bytes(10, 1));
    main.write("/etags/large", bytes(2_500_000, 2));
    main.write("/etags/sparse", bytes(10, 3));
    main.fs.extend("/etags/sparse", 3_000_000);
    main.write("/etags/noted", bytes(10, 4));
    main.fs.setXattr("/etags/noted", "user.note", new byte[1]);
    main.s3.putObject(it -> it.bucket("etags").key("uploaded"), RequestBody.fromString("a"));
    run(0, "mirror run main:/etags dr:/etags --once");

    Map<String, String> etags = main.listedEtags("etags");

    assertThat(dr.listedEtags("etags")).hasSize(6).isEqualTo(etags);
    etags.forEach((key, etag) -> {
      assertThat(dr.etag("etags", key)).isEqualTo(etag);
      assertThat(
              dr.s3
                  .getObjectAsBytes(it -> it.bucket("etags").key(key).ifMatch(etag))
                  .response()
                  .eTag())
          .isEqualTo(etag);
    });
  }

  @Test
  void anEtagChangesWithTheContentEvenIfTheTimeAndLengthStay() throws IOException {
    main.fs.mkdir("/edits");
    main.write("/edits/file", bytes(10, 1));
    Instant written = main.fs.stat("/edits/file").modifiedTime();
    String before = main.etag("edits", "file");

    try (var channel = main.fs.newByteChannel("/edits/file")) {
      channel.write(ByteBuffer.wrap(bytes(10, 2)));
    }
    main.fs.setTimes("/edits/file", new ExactTimes(Optional.empty(), Optional.of(written)));

    assertThat(main.etag("edits", "file")).isNotEqualTo(before);
    assertFails(
        "PreconditionFailed",
        () -> main.s3.getObjectAsBytes(it -> it.bucket("edits").key("file").ifMatch(before)));
  }

  @Test
  void anEtagFromBeforeTheUpgradeStillMatches() throws IOException {
    main.fs.mkdir("/held");
    main.write("/held/file", bytes(10, 1));
    String held = etagOfRelease06(main.fs.stat("/held/file"));

    assertThat(main.etag("held", "file")).isNotEqualTo(held);
    assertThat(main.s3.headObject(it -> it.bucket("held").key("file").ifMatch(held)).eTag())
        .isEqualTo(held);
    main.s3.putObject(it -> it.bucket("held").key("file").ifMatch(held), RequestBody.empty());
    assertFails(
        "PreconditionFailed",
        () -> main.s3.deleteObject(it -> it.bucket("held").key("file").ifMatch(held)));
  }

  @Test
  void aListingRevealsNothingAboutContentThatItsReaderMayNotRead() throws IOException {
    main.fs.mkdir("/hidden");
    main.write("/hidden/file", bytes(10, 1));
    main.fs.setMode("/hidden/file", 0600);
    AccessKey key = AccessKeys.fromFile(home.resolve("main/keys"), true).get(2);

    try (S3Client bob = TestGateways.client(main.gateway, key).build()) {
      assertThat(bob.listObjectsV2(it -> it.bucket("hidden")).contents().getFirst().eTag())
          .isEqualTo(etagOfRelease06(main.fs.stat("/hidden/file")));
      assertFails(
          "AccessDenied", () -> bob.getObjectAsBytes(it -> it.bucket("hidden").key("file")));
    }
  }

  private static String etagOfRelease06(FileStatus file) {
    String text = file.id() + " " + file.details().contentVersion() + "/" + file.lengthBytes();
    return '"' + Digests.hex(Digests.md5().digest(text.getBytes(UTF_8))) + "-1\"";
  }

  @Test
  void aSettingThatIsNotInForceIsNotShown() throws IOException {
    createBucket("shown", main.s3, PUBLIC + "," + NO_DELETES);
    run(0, "mirror run main:/shown dr:/shown --once");

    assertThat(unsignedGet(dr.gateway, "/shown/public")).isEqualTo(403);
    assertThat(dr.isPublic("shown")).isFalse();
    assertThat(dr.s3.getBucketPolicy(it -> it.bucket("shown")).policy())
        .contains("Deny")
        .doesNotContain("Allow");
    assertThat(main.isPublic("shown")).isTrue();
  }

  @Test
  void adoptedSettingsSurviveSwitchesInBothDirections() throws Exception {
    createBucket("site", main.s3, PUBLIC);
    String policy = main.s3.getBucketPolicy(it -> it.bucket("site")).policy();
    run(0, "mirror run main:/site dr:/site --once");
    assertThat(adopt(5, "dr", "site --yes")).contains("read-only");
    String switched = run(0, "mirror switch main:/site dr:/site");
    assertFails("NoSuchBucketPolicy", () -> dr.s3.getBucketPolicy(it -> it.bucket("site")));

    assertThat(adopt(2, "dr", "site")).contains("s3:GetObject", "not confirmed");
    assertThat(unsignedGet(dr.gateway, "/site/public")).isEqualTo(403);
    adopt(0, "dr", "site --yes");

    assertThat(switched).contains("leasefs s3 --adopt site");
    assertThat(unsignedGet(dr.gateway, "/site/public")).isEqualTo(200);
    assertThat(dr.s3.getBucketPolicy(it -> it.bucket("site")).policy()).isEqualTo(policy);
    assertThat(dr.isPublic("site")).isTrue();
    assertThat(adopt(0, "dr", "site")).contains("nothing to adopt");
    // Release 0.6 reads only these fields.
    FileStatus adopted = dr.fs.stat("/site");
    assertThat(new String(adopted.details().xattrs().get("s3.bucket.policy").get(), ISO_8859_1))
        .contains("\ndirectory=" + adopted.id().value() + "\nkey=ops\n");
    dr.write("/site/old-1", new byte[1]);
    LifecycleTest.awaitDeletion(dr.fs, "/site/old-1");

    assertThat(run(0, "mirror switch dr:/site main:/site")).doesNotContain("--adopt");
    assertThat(unsignedGet(main.gateway, "/site/public")).isEqualTo(200);
    main.write("/site/old-2", new byte[1]);
    LifecycleTest.awaitDeletion(main.fs, "/site/old-2");
    main.fs.clone("/site", "/site-clone");
    assertThat(unsignedGet(main.gateway, "/site-clone/public")).isEqualTo(403);
  }

  @Test
  void aSignatureThatCannotBeCheckedNeedsAChosenKey() throws IOException {
    createBucket("other", main.app, PUBLIC);
    run(0, "mirror run main:/other dr:/other --once");
    run(0, "mirror promote dr:/other --yes");

    assertThat(adopt(2, "dr", "other --yes")).contains("--adopt-as");
    assertThat(adopt(2, "dr", "other --yes --adopt-as nobody")).contains("nobody");
    assertThat(unsignedGet(dr.gateway, "/other/public")).isEqualTo(403);
    adopt(0, "dr", "other --yes --adopt-as app");
    assertThat(unsignedGet(dr.gateway, "/other/public")).isEqualTo(200);

    // A valid signature for one bucket is no consent for another.
    dr.fs.clone("/other", "/other-clone");
    assertThat(adopt(2, "dr", "other-clone --yes")).contains("--adopt-as");
  }

  @Test
  void aDryRunListsSettingsKeysAndUsers() throws IOException {
    createBucket("plan", main.s3, PUBLIC);
    main.fs.mkdirs("/plan/a");
    main.fs.setOwner("/plan/a", "carol", null);
    run(0, "mirror run main:/plan dr:/plan --once");
    run(0, "--context main identity revoke mallory --yes");
    run(0, "--context dr identity revoke carol --yes");
    String dryRun =
        "mirror switch main:/plan dr:/plan --dry-run --source-keys main/keys --standby-keys dr/keys";

    JsonObject report = JsonParser.parseString(run(0, dryRun + " --json")).getAsJsonObject();

    assertThat(report.get("refused").getAsBoolean()).isFalse();
    assertThat(report.getAsJsonArray("findings").asList())
        .map(it -> it.getAsJsonObject())
        .map(it -> it.get("kind").getAsString() + " " + it.get("subject").getAsString())
        .containsExactlyInAnyOrder(
            "bucketSettings dr:/plan",
            "s3Key app",
            "s3Key only-main",
            "user carol",
            "user mallory",
            "certificates dr:/plan");
    assertThat(run(0, dryRun)).contains("leasefs s3 --adopt plan").doesNotContain("secret-");
  }

  /** It has the object "public", and a rule that expires keys which begin with "old". */
  private static void createBucket(String name, S3Client author, String statements)
      throws IOException {
    main.fs.mkdir("/" + name);
    main.write("/" + name + "/public", new byte[1]);
    setPolicy(author, name, statements);
    LifecycleTest.expireAtOnce(author, name, "old");
  }

  private static String adopt(int exitCode, String site, String arguments) {
    return run(
        exitCode, "--context %s s3 --keys %s/keys --adopt %s".formatted(site, site, arguments));
  }

  /** Returns standard output and standard error together. */
  private static String run(int exitCode, String line) {
    CommandCatalogue catalogue = CommandCatalogue.ofClient();
    catalogue.add(CommandCatalogue.Group.SERVICES, "s3", S3Command.class.getName());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Streams streams =
        new Streams(
            InputStream.nullInputStream(),
            out,
            new PrintStream(out, true, UTF_8),
            false,
            false,
            false,
            Map.of("HOME", home.toString()),
            home);
    int exit = new Cli(catalogue, streams).run(line.split(" ", -1));
    assertThat(exit).as("%s: %s", line, out.toString(UTF_8)).isEqualTo(exitCode);
    return out.toString(UTF_8);
  }
}
