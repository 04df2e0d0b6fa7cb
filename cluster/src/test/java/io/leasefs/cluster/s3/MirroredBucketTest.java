package io.leasefs.cluster.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.cli.command.Streams;
import io.leasefs.client.LeaseFs;
import io.leasefs.cluster.LeaseFsMain;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.s3.TrustedProxies;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What S3 clients see when a mirror between two secure clusters changes its direction. */
@Tag("slow")
@Timeout(300)
class MirroredBucketTest {
  private static final String PUBLIC =
      "{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/public'}";
  private static final String NO_DELETES =
      "{'Effect': 'Deny', 'Principal': '*', 'Action': 's3:DeleteObject', 'Resource': 'ARN/public'}";
  private static final String EXPIRE_OLD =
      """
      <LifecycleConfiguration><Rule>
        <Status>Enabled</Status>
        <Filter><Prefix>old</Prefix></Filter>
        <Expiration><Date>1970-01-01T00:00:00Z</Date></Expiration>
      </Rule></LifecycleConfiguration>
      """;
  private static final Map<String, String> POLICY = Map.of("policy", "");

  @TempDir static Path home;
  private static Site main;
  private static Site dr;

  /** Both sites have the key "ops". The key "app" has another secret at each. */
  private record Site(
      MiniCluster cluster, LeaseFs fs, S3Gateway gateway, SigningClient s3, SigningClient app) {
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
          new SigningClient(gateway.endpoint(), accessKeys.get(0)),
          new SigningClient(gateway.endpoint(), accessKeys.get(1)));
    }

    void write(String path, byte[] content) throws IOException {
      try (OutputStream out = fs.newOutputStream(path)) {
        out.write(content);
      }
    }

    String etag(String bucket, String key) throws Exception {
      return etagIfMatches("HEAD", "/" + bucket + "/" + key, "*");
    }

    String etagIfMatches(String method, String path, String etag) throws Exception {
      return s3.sendIfMatch(method, path, etag, 200).headers().firstValue("ETag").orElseThrow();
    }

    String policy(String bucket) throws Exception {
      return s3.get("/" + bucket, POLICY).body();
    }

    boolean isPublic(String bucket) throws Exception {
      return s3.get("/" + bucket, Map.of("policyStatus", "")).body().contains("<IsPublic>true<");
    }

    int unsignedGet(String path) throws IOException {
      var request =
          (HttpURLConnection)
              gateway.endpoint().resolve(path).toURL().openConnection(Proxy.NO_PROXY);
      try {
        return request.getResponseCode();
      } finally {
        request.disconnect();
      }
    }

    void awaitDeletion(String path) throws InterruptedException {
      for (int attempt = 0; attempt < 2000 && fs.exists(path); attempt++) {
        Thread.sleep(50);
      }
      assertThat(fs.exists(path)).as(path).isFalse();
    }

    void close() {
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
  void etagsAreEqualAtBothSites() throws Exception {
    main.fs.mkdir("/etags");
    main.write("/etags/empty", new byte[0]);
    main.write("/etags/small", bytes(10, 1));
    main.write("/etags/large", bytes(2_500_000, 2));
    main.write("/etags/sparse", bytes(10, 3));
    main.fs.extend("/etags/sparse", 3_000_000);
    main.write("/etags/noted", bytes(10, 4));
    main.fs.setXattr("/etags/noted", "user.note", new byte[1]);
    main.s3.send("PUT", "/etags/uploaded", Map.of(), "a");
    run(0, "mirror run main:/etags dr:/etags --once");

    Map<String, String> etags = listedEtags(main.s3, "etags");

    assertThat(listedEtags(dr.s3, "etags")).hasSize(6).isEqualTo(etags);
    for (var object : etags.entrySet()) {
      String etag = object.getValue();
      assertThat(dr.etag("etags", object.getKey())).isEqualTo(etag);
      assertThat(dr.etagIfMatches("GET", "/etags/" + object.getKey(), etag)).isEqualTo(etag);
    }
  }

  @Test
  void anEtagChangesWithTheContentEvenIfTheTimeAndLengthStay() throws Exception {
    main.fs.mkdir("/edits");
    main.write("/edits/file", bytes(10, 1));
    Instant written = main.fs.stat("/edits/file").modifiedTime();
    String before = main.etag("edits", "file");

    try (var channel = main.fs.newByteChannel("/edits/file")) {
      channel.write(ByteBuffer.wrap(bytes(10, 2)));
    }
    main.fs.setTimes("/edits/file", new ExactTimes(Optional.empty(), Optional.of(written)));

    assertThat(main.etag("edits", "file")).isNotEqualTo(before);
    main.s3.sendIfMatch("GET", "/edits/file", before, 412);
  }

  @Test
  void anEtagFromBeforeTheUpgradeStillMatches() throws Exception {
    main.fs.mkdir("/held");
    main.write("/held/file", bytes(10, 1));
    String held = etagOfRelease06(main.fs.stat("/held/file"));

    assertThat(main.etag("held", "file")).isNotEqualTo(held);
    assertThat(main.etagIfMatches("HEAD", "/held/file", held)).isEqualTo(held);
    main.s3.sendIfMatch("PUT", "/held/file", held, 200);
    main.s3.sendIfMatch("DELETE", "/held/file", held, 412);
  }

  @Test
  void aListingRevealsNothingAboutContentThatItsReaderMayNotRead() throws Exception {
    main.fs.mkdir("/hidden");
    main.write("/hidden/file", bytes(10, 1));
    main.fs.setMode("/hidden/file", 0600);
    AccessKey key = AccessKeys.fromFile(home.resolve("main/keys"), true).get(2);
    SigningClient bob = new SigningClient(main.gateway.endpoint(), key);

    assertThat(listedEtags(bob, "hidden"))
        .isEqualTo(Map.of("file", etagOfRelease06(main.fs.stat("/hidden/file"))));
    bob.send("GET", "/hidden/file", Map.of(), "", 403);
  }

  private static Map<String, String> listedEtags(SigningClient client, String bucket)
      throws Exception {
    String listing =
        client.get("/" + bucket, Map.of("list-type", "2")).body().replace("&quot;", "\"");
    Map<String, String> etags = new TreeMap<>();
    Pattern.compile("<Key>(.*?)</Key>.*?<ETag>(.*?)</ETag>")
        .matcher(listing)
        .results()
        .forEach(object -> etags.put(object.group(1), object.group(2)));
    return etags;
  }

  private static byte[] bytes(int length, long seed) {
    byte[] content = new byte[length];
    new SplittableRandom(seed).nextBytes(content);
    return content;
  }

  private static String etagOfRelease06(FileStatus file) {
    String text = file.id() + " " + file.details().contentVersion() + "/" + file.lengthBytes();
    return '"' + Digests.hex(Digests.md5().digest(text.getBytes(UTF_8))) + "-1\"";
  }

  @Test
  void aSettingThatIsNotInForceIsNotShown() throws Exception {
    createBucket("shown", main.s3, PUBLIC + "," + NO_DELETES);
    run(0, "mirror run main:/shown dr:/shown --once");

    assertThat(dr.unsignedGet("/shown/public")).isEqualTo(403);
    assertThat(dr.isPublic("shown")).isFalse();
    assertThat(dr.policy("shown")).contains("Deny").doesNotContain("Allow");
    assertThat(main.isPublic("shown")).isTrue();
  }

  @Test
  void adoptedSettingsSurviveSwitchesInBothDirections() throws Exception {
    createBucket("site", main.s3, PUBLIC);
    String policy = main.policy("site");
    run(0, "mirror run main:/site dr:/site --once");
    assertThat(adopt(5, "dr", "site --yes")).contains("read-only");
    String switched = run(0, "mirror switch main:/site dr:/site");
    assertThat(dr.s3.send("GET", "/site", POLICY, "", 404).body()).contains("NoSuchBucketPolicy");

    assertThat(adopt(2, "dr", "site")).contains("s3:GetObject", "not confirmed");
    assertThat(dr.unsignedGet("/site/public")).isEqualTo(403);
    adopt(0, "dr", "site --yes");

    assertThat(switched).contains("leasefs s3 --adopt site");
    assertThat(dr.unsignedGet("/site/public")).isEqualTo(200);
    assertThat(dr.policy("site")).isEqualTo(policy);
    assertThat(dr.isPublic("site")).isTrue();
    assertThat(adopt(0, "dr", "site")).contains("nothing to adopt");
    // Release 0.6 reads only these fields.
    FileStatus adopted = dr.fs.stat("/site");
    assertThat(new String(adopted.details().xattrs().get("s3.bucket.policy").get(), ISO_8859_1))
        .contains("\ndirectory=" + adopted.id().value() + "\nkey=ops\n");
    dr.write("/site/old-1", new byte[1]);
    dr.awaitDeletion("/site/old-1");

    assertThat(run(0, "mirror switch dr:/site main:/site")).doesNotContain("--adopt");
    assertThat(main.unsignedGet("/site/public")).isEqualTo(200);
    main.write("/site/old-2", new byte[1]);
    main.awaitDeletion("/site/old-2");
    main.fs.clone("/site", "/site-clone");
    assertThat(main.unsignedGet("/site-clone/public")).isEqualTo(403);
  }

  @Test
  void aSignatureThatCannotBeCheckedNeedsAChosenKey() throws Exception {
    createBucket("other", main.app, PUBLIC);
    run(0, "mirror run main:/other dr:/other --once");
    run(0, "mirror promote dr:/other --yes");

    assertThat(adopt(2, "dr", "other --yes")).contains("--adopt-as");
    assertThat(adopt(2, "dr", "other --yes --adopt-as nobody")).contains("nobody");
    assertThat(dr.unsignedGet("/other/public")).isEqualTo(403);
    adopt(0, "dr", "other --yes --adopt-as app");
    assertThat(dr.unsignedGet("/other/public")).isEqualTo(200);

    // A valid signature for one bucket is no consent for another.
    dr.fs.clone("/other", "/other-clone");
    assertThat(adopt(2, "dr", "other-clone --yes")).contains("--adopt-as");
  }

  @Test
  void aDryRunListsSettingsKeysAndUsers() throws Exception {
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
  private static void createBucket(String name, SigningClient author, String statements)
      throws Exception {
    main.fs.mkdir("/" + name);
    main.write("/" + name + "/public", new byte[1]);
    String policy = "{'Statement': [" + statements.replace("ARN", "arn:aws:s3:::" + name) + "]}";
    author.send("PUT", "/" + name, POLICY, policy.replace('\'', '"'), 204);
    author.send("PUT", "/" + name, Map.of("lifecycle", ""), EXPIRE_OLD);
  }

  private static String adopt(int exitCode, String site, String arguments) {
    return run(
        exitCode, "--context %s s3 --keys %s/keys --adopt %s".formatted(site, site, arguments));
  }

  /** Returns standard output and standard error together. */
  private static String run(int exitCode, String line) {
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
    int exit = LeaseFsMain.cli(streams).run(line.split(" ", -1));
    assertThat(exit).as("%s: %s", line, out.toString(UTF_8)).isEqualTo(exitCode);
    return out.toString(UTF_8);
  }
}
