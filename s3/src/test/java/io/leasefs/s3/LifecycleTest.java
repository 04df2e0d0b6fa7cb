package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.keys;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.s3.lifecycle.ExpiryPass;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Expirations;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.StoredObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.Tag;

@ExtendWith(TestGateways.class)
class LifecycleTest {
  private static final long FAR_FUTURE = Long.MAX_VALUE;
  private static final String AFTER_A_DAY = "<Expiration><Days>1</Days></Expiration>";

  private final String bucket = newBucket();
  private final String root = "/" + bucket;

  @Test
  void oneGatewayMovesExpiredObjectsToTheTrash() throws InterruptedException {
    List.of("keep", "logs/day/a").forEach(key -> put(bucket, key, new byte[1]));
    fs.mkdirs(root + "/logs/by-hand");
    expireAtOnce(other, bucket, "logs/");

    awaitDeletion(fs, root + "/logs/day");
    assertThat(keys(bucket, "")).containsExactly("keep", "logs/by-hand/");
    assertThat(fs.trash()).anyMatch(entry -> entry.toString().contains(root + "/logs/day/a"));
    assertThat(fs.locks().get("s3-lifecycle/" + fs.stat(root).id().value())).isPresent();
    assertThat(s3.headObject(it -> it.bucket(bucket).key("logs/by-hand/")).expiration()).isNull();
    assertThat(
            s3.putObject(it -> it.bucket(bucket).key("logs/b"), RequestBody.empty()).expiration())
        .startsWith("expiry-date=\"Thu, 01 Jan 1970 00:00:00 GMT\", rule-id=\"");
  }

  @Test
  void aStepExaminesAThousandKeys() {
    try (BulkWriter bulk = fs.bulkWriter()) {
      IntStream.range(0, 1003)
          .mapToObj(i ->
              bulk.put(
                  root + "/k" + (1000 + i),
                  ByteBuffer.allocate(i % 500 == 0 ? 1 : 0),
                  CreateOptions.DEFAULT))
          .toList()
          .forEach(LeaseFs::join);
    }
    ExpiryPass pass =
        pass(
            "<Filter><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan></Filter><Expiration><Days>1</Days></Expiration>");

    assertThat(pass.step(FAR_FUTURE).objects()).isEqualTo(2);
    assertThat(pass.isDone()).isFalse();
    assertThat(pass.step(FAR_FUTURE).objects()).isEqualTo(1);
    assertThat(pass.isDone()).isTrue();
    assertThat(fs.trash()).noneMatch(entry -> entry.toString().contains(root + "/"));
  }

  /** A step holds nothing but the entries that it lists, so this bounds its memory too. */
  @Test
  void aStepListsNoMoreOfALargerBucket() throws IOException {
    String rule = "<Prefix></Prefix><Expiration><Days>1</Days></Expiration>";
    addEmptyObjects(0, 1100);
    double ofSmallBucket = bytesListedByStep(pass(rule));
    addEmptyObjects(1100, 4500);

    ExpiryPass pass = pass(rule);
    int steps = 0;
    for (; !pass.isDone(); steps++) {
      assertThat(bytesListedByStep(pass)).isPositive().isLessThan(1.5 * ofSmallBucket);
    }
    assertThat(steps).isEqualTo(5);
  }

  private void addEmptyObjects(int from, int to) {
    try (BulkWriter bulk = fs.bulkWriter()) {
      IntStream.range(from, to)
          .mapToObj(i ->
              bulk.put(root + "/k" + (1000 + i), ByteBuffer.allocate(0), CreateOptions.DEFAULT))
          .toList()
          .forEach(LeaseFs::join);
    }
  }

  private static double bytesListedByStep(ExpiryPass pass) throws IOException {
    double before = bytesListed();
    assertThat(pass.step(0).objects()).isZero();
    return bytesListed() - before;
  }

  private static double bytesListed() throws IOException {
    URI metrics = URI.create("http://" + TestGateways.cluster.master().fact("admin") + "/metrics");
    try (InputStream page = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(page.readAllBytes(), UTF_8)
          .lines()
          .filter(line ->
              line.startsWith("leasefs_rpc_sent_bytes") && line.contains("\"ListKeyVersions\""))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  @Test
  void whatHasChangedSinceItWasListedStays() {
    List.of("a", "b", "c", "d").forEach(key -> put(bucket, key, new byte[1]));
    Expirations expirations = expirations();
    List<StoredObject> listed = expirations.objects("", "", 10).objects();

    put(bucket, "a", new byte[1]);
    s3.putObjectTagging(it ->
        it.bucket(bucket)
            .key("b")
            .tagging(tags -> tags.tagSet(Tag.builder().key("keep").value("").build())));
    assertThat(expirations.delete(listed.subList(0, 3))).containsExactly(listed.get(2));
    expireAtOnce(s3, bucket, "other rules/");
    assertThat(expirations.delete(listed.subList(3, 4))).isEmpty();
    assertThat(keys(bucket, "")).containsExactly("a", "b", "d");
  }

  @Test
  void ageCountsFromArrivalAndNotFromTagging() {
    fs.touch(root + "/copied", CreateOptions.DEFAULT, 0);
    put(bucket, "tagged", new byte[1]);
    s3.putObjectTagging(it ->
        it.bucket(bucket)
            .key("tagged")
            .tagging(tags -> tags.tagSet(Tag.builder().key("k").value("v").build())));
    fs.rename(root + "/copied", root + "/moved", false);

    assertThat(pass(AFTER_A_DAY).step(System.currentTimeMillis()).objects()).isZero();
    assertThat(expirations().objects("", "", 10).objects())
        .extracting(StoredObject::arrivedMillis)
        .containsExactly(
            fs.stat(root + "/moved").details().changedMillis(),
            fs.stat(root + "/tagged").modifiedMillis());
  }

  @Test
  void nothingIsDeletedOnAStandby() {
    put(bucket, "logs/a", new byte[1]);
    try (LeaseFs client = TestGateways.cluster.connect()) {
      var mirrors = new RoutedMirrors(InternalAccess.files(client).router());
      var peer = new MirrorApi.Peer("main", new FilePath(root));
      var pair =
          new MirrorStep.Pair("pair", MirrorApi.Role.STANDBY, peer, new MirrorApi.Settings(0, 0));
      MirrorApi.State standby = LeaseFs.join(mirrors.pair(peer.directory(), pair)).state();
      try {
        assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isZero();
        TestGateways.assertFails(
            "AccessDenied", () -> s3.deleteObject(it -> it.bucket(bucket).key("logs/a")));
        s3.createBucket(it -> it.bucket(bucket)); // Tools do this to make sure that it exists.
      } finally {
        LeaseFs.join(mirrors.end(standby));
      }
    }
    assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isOne();
  }

  @Test
  void aFileExpiresOnlyOnceItIsClosed() {
    put(bucket, "log", new byte[1]);
    FileId log = fs.stat(root + "/log").id();

    fs.hold(log);
    assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isZero();
    fs.release(log);
    assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"'', true", "'', false", "file, true", "file, false"})
  void configuredDirectoriesStayUnlisted(String name, boolean byRule) {
    List<String> kept = List.of("mode", "owner", "quota", "schedule", "snapshot", "xattr");
    kept.forEach(directory -> put(bucket, directory + "/" + name, new byte[0]));
    put(bucket, "plain/deep/" + name, new byte[0]);
    fs.setMode(root + "/mode", 0700);
    fs.setOwner(root + "/owner", "alice", null);
    fs.setQuota(root + "/quota", new Quota(1 << 20, Quota.UNLIMITED));
    fs.snapshots().setSchedule(root + "/schedule", new SnapshotSchedule(86_400_000, 86_400_000));
    fs.snapshots().create(root + "/snapshot", "s");
    fs.setXattr(root + "/xattr", "user.note", new byte[1]);

    if (byRule) {
      assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isEqualTo(kept.size() + 1);
    } else {
      keys(bucket, "").forEach(key -> s3.deleteObject(it -> it.bucket(bucket).key(key)));
    }

    assertThat(keys(bucket, "/")).isEmpty();
    assertThat(fs.entries(root)).extracting(it -> it.path().name()).containsExactlyElementsOf(kept);
  }

  @Test
  void theDirectoriesOfOtherClientsGoOnlyWhenTheyAreNamed() {
    fs.touch(root + "/logs/app/1", CreateOptions.DEFAULT.withParents(true), 0);
    fs.mkdir(root + "/named");
    List.of("logs/app/", "logs/app/day/2").forEach(key -> put(bucket, key, new byte[0]));

    assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isEqualTo(3);
    s3.deleteObject(it -> it.bucket(bucket).key("named/"));
    TestGateways.assertFails("KeyConflict", () -> put(bucket, "logs", new byte[0]));

    assertThat(keys(bucket, "/")).isEmpty();
    assertThat(fs.entries(root + "/logs/app")).isEmpty();
    assertThat(fs.exists(root + "/named")).isFalse();
  }

  @Test
  void theDirectoriesOfOlderGatewaysGoIfTheirOriginIsKnown() {
    fs.mkdir(root + "/unknown");
    fs.setXattr(root + "/unknown", "s3.implicit", new byte[0]);
    put(bucket, "unknown/a", new byte[0]);
    PublishOptions asObject =
        PublishOptions.NONE.withXattrs(fs.stat(root + "/unknown/a").details().xattrs());
    try (BulkWriter bulk = fs.bulkWriter()) {
      LeaseFs.join(
          bulk.put(
              root + "/old/day/b",
              ByteBuffer.allocate(0),
              CreateOptions.DEFAULT.withParents(true),
              true,
              Optional.empty(),
              asObject));
    }
    put(bucket, "old/day/a", new byte[0]);

    assertThat(pass(AFTER_A_DAY).step(FAR_FUTURE).objects()).isEqualTo(3);
    assertThat(fs.entries(root)).extracting(it -> it.path().name()).containsExactly("unknown");
  }

  @Test
  void anObjectReplacesTheEmptiedDirectoriesOfOlderGateways() {
    for (String name : List.of("/old", "/old/day", "/closed", "/closed/day")) {
      fs.mkdir(root + name);
      fs.setXattr(root + name, "s3.implicit", new byte[0]);
    }
    fs.setMode(root + "/closed", 0700);
    put(bucket, "old/day/a", new byte[0]);
    s3.deleteObject(it -> it.bucket(bucket).key("old/day/a"));

    put(bucket, "old", new byte[1]);
    TestGateways.assertFails("KeyConflict", () -> put(bucket, "closed", new byte[0]));

    assertThat(keys(bucket, "")).containsExactly("old");
    assertThat(fs.exists(root + "/closed/day")).isTrue();
  }

  @Test
  void uploadsExpireByPrefixAndAge() {
    List.of("keep", "tmp/a")
        .forEach(key -> s3.createMultipartUpload(it -> it.bucket(bucket).key(key)));
    String rule =
        "<Prefix>tmp/</Prefix><AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>";

    assertThat(pass(rule).step(System.currentTimeMillis()).uploads()).isZero();
    assertThat(pass(rule).step(FAR_FUTURE).uploads()).isEqualTo(1);
    assertThat(s3.listMultipartUploads(it -> it.bucket(bucket)).uploads())
        .extracting(it -> it.key())
        .containsExactly("keep");
  }

  @Test
  @org.junit.jupiter.api.Tag("slow")
  void uploadsAreListedAndExaminedAThousandAtATime() {
    IntStream.range(0, 1003)
        .forEach(i -> s3.createMultipartUpload(it -> it.bucket(bucket).key("k" + i % 7)));
    ExpiryPass pass =
        pass(
            "<Prefix>k0</Prefix><AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>");

    assertThat(s3.listMultipartUploadsPaginator(it -> it.bucket(bucket).maxUploads(400)).uploads())
        .extracting(it -> it.key() + it.uploadId())
        .hasSize(1003)
        .doesNotHaveDuplicates()
        .isSorted();
    assertThat(pass.step(FAR_FUTURE).uploads()).isEqualTo(143);
    assertThat(pass.isDone()).isFalse();
    assertThat(pass.step(FAR_FUTURE).uploads()).isEqualTo(1);
    assertThat(pass.isDone()).isTrue();
  }

  private Expirations expirations() {
    return new ObjectStore(fs, "", true).expirations(fs.stat(root));
  }

  private ExpiryPass pass(String rule) {
    String document =
        "<LifecycleConfiguration><Rule><Status>Enabled</Status>"
            + rule
            + "</Rule></LifecycleConfiguration>";
    return new ExpiryPass(expirations(), LifecycleRules.parse(document.getBytes(UTF_8)));
  }

  static void expireAtOnce(S3Client client, String bucket, String prefix) {
    LifecycleRule rule =
        LifecycleRule.builder()
            .status("Enabled")
            .filter(it -> it.prefix(prefix))
            .expiration(it -> it.date(Instant.EPOCH))
            .build();
    client.putBucketLifecycleConfiguration(
        it -> it.bucket(bucket).lifecycleConfiguration(all -> all.rules(rule)));
  }

  static void awaitDeletion(LeaseFs client, String path) throws InterruptedException {
    for (int attempt = 0; attempt < 2000 && client.exists(path); attempt++) {
      Thread.sleep(50);
    }
    assertThat(client.exists(path)).as(path).isFalse();
  }
}
