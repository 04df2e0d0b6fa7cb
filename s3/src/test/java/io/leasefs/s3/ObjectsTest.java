package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.keys;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Quota;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.DeletedObject;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

@ExtendWith(TestGateways.class)
class ObjectsTest {
  private final String bucket = newBucket();

  @Test
  void objectsAreOrdinaryFilesWithAnMd5Etag() throws IOException {
    for (int size : new int[] {0, 1, 256 << 10, (256 << 10) + 1, 3 << 20}) {
      byte[] content = bytes(size, size);
      String key = "a b/+%25\\;?#ü😀/" + size;
      assertThat(put(bucket, key, content))
          .isEqualTo('"' + Digests.hex(Digests.md5().digest(content)) + '"');
      assertThat(get(bucket, key)).isEqualTo(content);
      try (InputStream file = fs.newInputStream("/" + bucket + "/" + key)) {
        assertThat(file.readAllBytes()).isEqualTo(content);
      }
    }
    assertThat(entries(bucket)).isEqualTo(1);
  }

  @Test
  void anEditThroughTheFileSystemChangesTheEtagAndDropsTheChecksum() throws IOException {
    for (int size : new int[] {10, 300_000, 1_100_000}) {
      byte[] content = bytes(size, 1);
      String before = put(bucket, "edited", content);
      try (var channel = fs.newByteChannel("/" + bucket + "/edited")) {
        channel.write(ByteBuffer.wrap(new byte[] {++content[0]}));
      }
      var read =
          s3.getObjectAsBytes(
              request -> request.bucket(bucket).key("edited").checksumMode(ChecksumMode.ENABLED));
      assertThat(read.asByteArray()).isEqualTo(content);
      assertThat(read.response().eTag()).isNotEqualTo(before).endsWith("-1\"");
      assertThat(read.response().checksumCRC32()).isNull();
      fs.clone("/" + bucket + "/edited", "/" + bucket + "/clone" + size);
      assertThat(s3.headObject(request -> request.bucket(bucket).key("clone" + size)).eTag())
          .isNotEqualTo(before);
    }
  }

  @Test
  void copyKeepsOrReplacesMetadataAndSharesChunks() {
    byte[] content = bytes(1 << 20, 2);
    String etag =
        s3.putObject(
                request ->
                    request
                        .bucket(bucket)
                        .key("source")
                        .contentType("text/plain; charset=UTF-8")
                        .metadata(Map.of("colour", "dark  red")),
                RequestBody.fromBytes(content))
            .eTag();
    var copy =
        CopyObjectRequest.builder()
            .sourceBucket(bucket)
            .sourceKey("source")
            .destinationBucket(bucket);
    s3.copyObject(copy.destinationKey("x/kept").build());
    s3.copyObject(
        copy.destinationKey("replaced")
            .metadataDirective("REPLACE")
            .metadata(Map.of("size", "xl"))
            .build());

    HeadObjectResponse kept = other.headObject(request -> request.bucket(bucket).key("x/kept"));
    assertThat(kept.eTag()).isEqualTo(etag);
    assertThat(kept.contentType()).isEqualTo("text/plain; charset=UTF-8");
    assertThat(kept.metadata()).isEqualTo(Map.of("colour", "dark  red"));
    assertThat(other.headObject(request -> request.bucket(bucket).key("replaced")).metadata())
        .isEqualTo(Map.of("size", "xl"));

    assertThat(fs.layout("/" + bucket + "/x/kept").chunks().getFirst().handle())
        .isEqualTo(fs.layout("/" + bucket + "/source").chunks().getFirst().handle());
    s3.deleteObject(request -> request.bucket(bucket).key("source"));
    assertThat(get(bucket, "x/kept")).isEqualTo(content);
  }

  @Test
  void snapshotsAreReadableButNotListed() {
    String etag = put(bucket, "key", bytes(10, 1));
    fs.snapshots().create("/" + bucket, "old");
    put(bucket, "key", bytes(10, 2));

    assertThat(get(bucket, ".snapshot/old/key")).isEqualTo(bytes(10, 1));
    assertThat(
            s3.listObjectsV2(request -> request.bucket(bucket).prefix(".snapshot/old/")).contents())
        .extracting(S3Object::eTag)
        .containsExactly(etag);
    assertThat(
            s3.listObjectsV2(request -> request.bucket(bucket).startAfter(".snapshot-notes"))
                .contents())
        .extracting(S3Object::key)
        .containsExactly("key");
    assertFails("AccessDenied", () -> put(bucket, ".snapshot/old/key", new byte[1]));
    s3.copyObject(request ->
        request
            .sourceBucket(bucket)
            .sourceKey(".snapshot/old/key")
            .destinationBucket(bucket)
            .destinationKey("key"));
    assertThat(get(bucket, "key")).isEqualTo(bytes(10, 1));
  }

  @Test
  void theHostCanNameTheBucket() throws IOException {
    assertThat(RawRequest.put("/a/b").header("host", bucket + ".s3.test").send("text"))
        .startsWith("HTTP/1.1 200");
    assertThat(get(bucket, "a/b")).asString(UTF_8).isEqualTo("text");
  }

  @Test
  void aHostThatBeginsWithABucketNeverReachesAnother() throws IOException {
    String second = newBucket();
    String path = "/" + second + "/key";
    assertThat(RawRequest.put(path).header("host", bucket + ".LocalHost:9000").send("text"))
        .startsWith("HTTP/1.1 200");
    assertThat(RawRequest.put(path).header("host", "absent.localhost").send("text"))
        .contains("NoSuchBucket");
    s3.createBucket(request -> request.bucket("dotted." + bucket));
    for (String name : List.of(bucket, "dotted." + bucket)) {
      assertThat(RawRequest.put(path).header("host", name + ".gateway.test").send("text"))
          .contains("InvalidRequest", "--domain gateway.test");
    }
    assertThat(keys(bucket, "")).containsExactly(second + "/key");
    assertThat(keys(second, "")).isEmpty();
    assertThat(RawRequest.put(path).header("host", "gateway.test").send("text"))
        .startsWith("HTTP/1.1 200");
    assertThat(keys(second, "")).containsExactly("key");
  }

  @Test
  void onlyTheChecksumOfAnEmptyBodyInAUrlIsIgnored() throws IOException {
    Function<String, RawRequest> withChecksum =
        value ->
            new RawRequest("PUT", "/" + bucket + "/key", Map.of("x-amz-checksum-crc32", value));
    assertThat(withChecksum.apply("y/Q5Jg==").send("text")).contains("BadDigest");
    assertThat(withChecksum.apply("AAAAAA==").send("text")).startsWith("HTTP/1.1 200");
  }

  @Test
  void rangesSelectTheirBytes() {
    byte[] content = bytes(1_000_000, 3);
    put(bucket, "key", content);
    Function<String, byte[]> range =
        header ->
            s3.getObjectAsBytes(request -> request.bucket(bucket).key("key").range(header))
                .asByteArray();
    assertThat(range.apply("bytes=5-9")).isEqualTo(Arrays.copyOfRange(content, 5, 10));
    assertThat(range.apply("bytes=1-")).isEqualTo(Arrays.copyOfRange(content, 1, 1_000_000));
    assertThat(range.apply("bytes=-3")).isEqualTo(Arrays.copyOfRange(content, 999_997, 1_000_000));
    assertThat(range.apply("bytes=999999-99999999999999999999")).containsExactly(content[999_999]);
    assertFails("InvalidRange", () -> range.apply("bytes=1000000-"));
  }

  @Test
  void aDownloadFailsIfItsRangeIsOverwrittenButNotIfTheFileGrows() {
    ObjectStore store = new ObjectStore(fs, "", false);
    ObjectKey key = new ObjectKey(new Bucket(bucket), "key");
    for (int offset : new int[] {0, 2}) {
      put(bucket, "key", new byte[2]);
      try (S3Response.Body body = store.open(key).body(new ByteRange(0, 2))) {
        body.fill(ByteBuffer.allocate(1));
        try (var writer = fs.handles().open(fs.stat("/" + bucket + "/key"))) {
          writer.write(offset, ByteBuffer.wrap(new byte[] {1, 1}));
        }
        Throwable failure = catchThrowable(() -> body.fill(ByteBuffer.allocate(1)));
        if (offset == 0) {
          assertThat(failure).hasMessageContaining("overwritten");
        } else {
          assertThat(failure).isNull();
        }
      }
    }
  }

  @Test
  void aDownloadFinishesAfterItsObjectIsReplaced() throws IOException {
    byte[] content = bytes(16 << 20, 4);
    put(bucket, "key", content);
    try (InputStream download = s3.getObject(request -> request.bucket(bucket).key("key"))) {
      put(bucket, "key", bytes(1, 5));
      assertThat(Arrays.equals(download.readAllBytes(), content)).isTrue();
    }
  }

  @Test
  @Tag("slow")
  void oldVersionsInTheTrashGiveWayToTheQuota() throws InterruptedException {
    fs.setQuota("/" + bucket, new Quota(1 << 20, Quota.UNLIMITED));
    for (int i = 0; i < 6; i++) {
      put(bucket, "state", new byte[200_000]);
      put(bucket, "state", new byte[400_000]);
      put(bucket, "state", new byte[400_000]);
      s3.deleteObject(request -> request.bucket(bucket).key("state"));
    }
    for (int polls = 0; polls < 300 && trashedBytes() > 1 << 20; polls++) {
      Thread.sleep(100);
    }
    assertThat(trashedBytes()).isBetween(1L, 1L << 20);
  }

  private long trashedBytes() {
    return fs.trashEntries()
        .filter(entry -> entry.path().text().startsWith("/" + bucket + "/"))
        .mapToLong(entry -> entry.lengthBytes())
        .sum();
  }

  @Test
  void aFailedUploadNamesItsKey() {
    fs.setQuota("/" + bucket, new Quota(1 << 10, Quota.UNLIMITED));
    assertThatThrownBy(() -> put(bucket, "too-large", new byte[2 << 20]))
        .hasMessageContainingAll("too-large", "quota exceeded")
        .hasMessageNotContaining(".leasefs-");
  }

  @Test
  void aBucketWithOnlyALinkSaysWhyItCannotBeDeleted() {
    fs.createSymlink("/" + bucket + "/link", "elsewhere");
    assertThatThrownBy(() -> s3.deleteBucket(request -> request.bucket(bucket)))
        .hasMessageContaining("symbolic links");
  }

  @Test
  void deletingTheLastObjectRemovesOnlyPlainDirectories() {
    put(bucket, "marked/", new byte[0]);
    List<String> keys = List.of("plain/deep/x", "marked/x", "limited/x");
    keys.forEach(key -> put(bucket, key, new byte[1]));
    fs.setQuota("/" + bucket + "/limited", new Quota(1 << 30, Quota.UNLIMITED));
    assertFails("BucketNotEmpty", () -> s3.deleteBucket(request -> request.bucket(bucket)));

    var deleted =
        s3.deleteObjects(request ->
            request
                .bucket(bucket)
                .delete(delete ->
                    delete.objects(
                        keys.stream()
                            .map(key -> ObjectIdentifier.builder().key(key).build())
                            .toList())));

    assertThat(deleted.deleted()).extracting(DeletedObject::key).isEqualTo(keys);
    assertThat(s3.listObjectsV2(request -> request.bucket(bucket)).contents())
        .extracting(S3Object::key)
        .containsExactly("marked/");
    assertThat(fs.entries("/" + bucket))
        .extracting(entry -> entry.path().name())
        .containsExactly("limited", "marked");
  }

  @Test
  void aFileAndADirectoryCannotShareAName() {
    put(bucket, "file", new byte[1]);
    put(bucket, "directory/x", new byte[1]);
    for (int size : new int[] {1, 1_100_000}) {
      for (String key : List.of("file/x", "file/x/y", "directory")) {
        assertFails("KeyConflict", () -> put(bucket, key, new byte[size]));
      }
      assertFails("NoSuchBucket", () -> put("absent", "a/b", new byte[size]));
    }
    assertFails("NoSuchKey", () -> get(bucket, "directory"));
    assertFails("NoSuchKey", () -> get(bucket, "file/"));
    assertThat(entries(bucket)).isEqualTo(2);
    assertThat(fs.exists("/absent")).isFalse();
  }

  @Test
  void unsupportedFeaturesAreRefused() {
    put(bucket, "key", new byte[1]);
    assertFails(
        "NotImplemented",
        () ->
            s3.putBucketVersioning(request ->
                request
                    .bucket(bucket)
                    .versioningConfiguration(it -> it.status("Enabled").mfaDelete("Enabled"))));
    assertFails(
        "AccessControlListNotSupported",
        () -> s3.putBucketAcl(request -> request.bucket(bucket).acl("public-read")));
    assertFails(
        "AccessControlListNotSupported",
        () ->
            s3.putObject(
                request -> request.bucket(bucket).key("key").acl("public-read"),
                RequestBody.empty()));
    assertFails(
        "InvalidArgument",
        () -> s3.deleteObject(request -> request.bucket(bucket).key("key").versionId("7")));
    assertFails(
        "NotImplemented",
        () ->
            s3.putObject(
                request -> request.bucket(bucket).key("key").serverSideEncryption("AES256"),
                RequestBody.empty()));
    assertThat(get(bucket, "key")).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "PUT, x-amz-object-lock-event-hold, ON",
    "PUT, x-amz-feature-of-next-year, on",
    "PUT, content-range, bytes 0-0/2",
    "PUT, if-unmodified-since, 'Thu, 01 Jan 1970 00:00:00 GMT'",
    "DELETE, if-none-match, *",
    "DELETE, x-amz-mfa, device 123456",
    "DELETE, x-amz-object-lock-legal-hold, ON",
    "GET, x-minio-extract, true"
  })
  void aHeaderThatWouldBeIgnoredIsRefused(String method, String name, String value)
      throws IOException {
    put(bucket, "key", new byte[1]);
    assertThat(new RawRequest(method, "/" + bucket + "/key", Map.of()).header(name, value).send(""))
        .contains("<Code>NotImplemented</Code>", name);
    assertThat(get(bucket, "key")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"<VersionID>null</VersionID>", "<Key>other</Key>"})
  void aBatchDeleteWithAnElementThatWouldBeIgnoredIsRefused(String element) throws IOException {
    put(bucket, "key", new byte[1]);
    assertThat(
            new RawRequest("POST", "/" + bucket, Map.of("delete", ""))
                .send("<Delete><Object><Key>key</Key>" + element + "</Object></Delete>"))
        .contains("MalformedXML");
    assertThat(get(bucket, "key")).hasSize(1);
  }

  @Test
  void aNewBucketIsPrivateByDefault() {
    other.createBucket(it -> it.bucket(bucket + "-default"));
    assertThat(fs.stat("/" + bucket + "-default").mode()).isEqualTo(0700);
  }

  @Test
  void theAclPrivateClosesAnObjectInAnOpenBucket() {
    put(bucket, "open", new byte[1]);
    s3.putObject(
        it -> it.bucket(bucket).key("small").acl("private"), RequestBody.fromBytes(new byte[1]));
    s3.putObject(
        it -> it.bucket(bucket).key("large").acl("private"),
        RequestBody.fromBytes(new byte[1100 << 10]));
    s3.copyObject(it ->
        it.sourceBucket(bucket)
            .sourceKey("open")
            .destinationBucket(bucket)
            .destinationKey("copy")
            .acl("private"));
    String id =
        s3.createMultipartUpload(it -> it.bucket(bucket).key("parts").acl("private")).uploadId();
    String etag =
        s3.uploadPart(
                it -> it.bucket(bucket).key("parts").uploadId(id).partNumber(1),
                RequestBody.fromBytes(new byte[1]))
            .eTag();
    other.completeMultipartUpload(it ->
        it.bucket(bucket)
            .key("parts")
            .uploadId(id)
            .multipartUpload(
                all -> all.parts(CompletedPart.builder().partNumber(1).eTag(etag).build())));

    assertThat(List.of("open", "small", "large", "copy", "parts"))
        .map(key -> fs.stat("/" + bucket + "/" + key).mode())
        .containsExactly(0644, 0600, 0600, 0600, 0600);
  }

  @Test
  void aReplacementNeverWidensPermissions() {
    String path = "/" + bucket + "/key";
    put(bucket, "source", new byte[300 << 10]);
    for (Runnable replace :
        List.<Runnable>of(
            () -> put(bucket, "key", new byte[1]),
            () -> put(bucket, "key", new byte[1100 << 10]),
            () ->
                s3.copyObject(it ->
                    it.sourceBucket(bucket)
                        .sourceKey("source")
                        .destinationBucket(bucket)
                        .destinationKey("key")))) {
      put(bucket, "key", new byte[1]);
      for (int mode : new int[] {0644, 0640, 0600}) {
        fs.setMode(path, mode);
        replace.run();
        assertThat(fs.stat(path).mode()).isEqualTo(mode);
      }
      fs.setAcl(path, Acl.parse("user::rw-,user:bob:---,group::r--,mask::r--,other::r--"));
      replace.run();
      assertThat(fs.stat(path).mode()).isEqualTo(0600);
    }
  }

  @Test
  void anObjectIsModifiedWhenItArrivesWhateverItsFileSays() {
    put(bucket, "key", new byte[1]);
    String path = "/" + bucket + "/key";
    fs.touch(path, CreateOptions.DEFAULT, 1_000);
    assertThat(fs.stat(path).modifiedMillis()).isEqualTo(1_000);
    assertThat(s3.headObject(it -> it.bucket(bucket).key("key")).lastModified().getEpochSecond())
        .isGreaterThanOrEqualTo(fs.stat(path).createdMillis() / 1000);
  }

  @Test
  @Tag("slow")
  void oneOfSixteenConditionalWritersWinsThroughTwoGateways() throws Exception {
    for (int size : new int[] {100, 1_100_000}) {
      String key = "race/" + size;
      String created = race(key, size, 0, request -> request.ifNoneMatch("*"));
      assertThat(race(key, size, 100, request -> request.ifMatch(created))).isNotEqualTo(created);
    }
    assertThat(entries(bucket)).isEqualTo(1);
  }

  private String race(
      String key, int size, int seed, UnaryOperator<PutObjectRequest.Builder> condition)
      throws Exception {
    CyclicBarrier start = new CyclicBarrier(16);
    Map<Integer, String> winners = new ConcurrentHashMap<>();
    try (ExecutorService pool = Executors.newFixedThreadPool(16)) {
      List<Future<Integer>> statuses =
          IntStream.range(seed, seed + 16)
              .mapToObj(writer ->
                  pool.submit(() -> {
                    var request =
                        condition.apply(PutObjectRequest.builder().bucket(bucket).key(key)).build();
                    start.await();
                    try {
                      winners.put(
                          writer,
                          (writer % 2 == 0 ? s3 : other)
                              .putObject(request, RequestBody.fromBytes(bytes(size, writer)))
                              .eTag());
                      return 200;
                    } catch (S3Exception e) {
                      return e.statusCode();
                    }
                  }))
              .toList();
      for (Future<Integer> status : statuses) {
        assertThat(status.get()).isIn(200, 412);
      }
    }
    assertThat(winners).hasSize(1);
    int winner = winners.keySet().iterator().next();
    assertThat(get(bucket, key)).isEqualTo(bytes(size, winner));
    return winners.get(winner);
  }
}
