package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.GUEST;
import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.gateway;
import static io.leasefs.s3.TestGateways.guest;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.s3;
import static io.leasefs.s3.TestGateways.setPolicy;
import static io.leasefs.s3.TestGateways.unsigned;
import static io.leasefs.s3.TestGateways.unsignedGet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.OpenObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.Tag;

@ExtendWith(TestGateways.class)
class VersioningTest {
  private static final String UNKNOWN = "0123456789abcdef";

  private final VersionedBucket bucket = VersionedBucket.enabled();
  private final String name = bucket.name();

  @Test
  void deletingTheMarkerBringsBackTheObjectAndItsDirectories() {
    String first = bucket.put("a/b/key", "one");
    String second = bucket.put("a/b/key", "two");
    String marker = bucket.delete("a/b/key", null);

    assertThat(entries(name)).isZero();
    assertThat(bucket.ids()).containsExactly(second, first, marker);
    assertThat(bucket.get("a/b/key", first)).isEqualTo("one");
    assertFails("BucketNotEmpty", () -> s3.deleteBucket(it -> it.bucket(name)));

    assertThat(
            s3.deleteObject(it -> it.bucket(name).key("a/b/key").versionId(marker)).deleteMarker())
        .isTrue();
    assertThat(bucket.get("a/b/key", null)).isEqualTo("two");
    bucket.delete("a/b/key", second);
    assertThat(s3.headObject(it -> it.bucket(name).key("a/b/key")).versionId()).isEqualTo(first);
    bucket.delete("a/b/key", first);
    assertThat(bucket.delete("a/b/key", first)).isEqualTo(first);
    assertThat(entries(name)).isZero();
    s3.deleteBucket(it -> it.bucket(name));
  }

  @Test
  void aVersionHasNoIdUntilItsLastWriterHasClosedIt() {
    String first = bucket.put("key", "one");
    String path = "/" + name + "/key";
    String second;
    try (var writer = fs.handles().open(fs.stat(path))) {
      writer.write(0, ByteBuffer.wrap(new byte[] {'O'}));
      writer.flush();
      second = fs.stat(path).versionId().text();

      assertThat(bucket.ids()).containsExactly(first);
      assertThat(s3.headObject(it -> it.bucket(name).key("key")).versionId()).isNull();
      assertFails("NoSuchVersion", () -> bucket.get("key", second));
      assertThat(bucket.get("key", first)).isEqualTo("one");
    }

    assertThat(bucket.ids()).containsExactly(second, first);
    assertThat(bucket.get("key", second)).isEqualTo("One");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void aDownloadOfAVersionNeverEndsWithTheBytesOfTheNext(int offset) {
    bucket.put("key", "one");
    ByteBuffer read = ByteBuffer.allocate(3);
    OpenObject object = new ObjectStore(fs, "", false).open(new ObjectKey(new Bucket(name), "key"));
    try (var body = object.body(new ByteRange(0, 3))) {
      try (var writer = fs.handles().open(fs.stat("/" + name + "/key"))) {
        writer.write(offset, ByteBuffer.wrap(new byte[] {'O'}));
      }
      if (offset == 0) {
        assertThatThrownBy(() -> body.fill(read)).hasMessageContaining("overwritten");
      } else {
        body.fill(read);
        assertThat(read.array()).asString().isEqualTo("one");
      }
    }
  }

  @Test
  void aMarkerCannotBeRead() throws IOException {
    String marker = bucket.delete("key", null);
    String path = "/" + name + "/key";
    String[] headers = {"x-amz-delete-marker: true", "x-amz-version-id: " + marker};

    assertThat(new RawRequest("GET", path, Map.of()).send(""))
        .startsWith("HTTP/1.1 404")
        .contains(headers);
    assertThat(new RawRequest("HEAD", path, Map.of("versionId", marker)).send(""))
        .startsWith("HTTP/1.1 405")
        .contains(headers);
    assertFails("NoSuchVersion", () -> bucket.get("key", UNKNOWN));
    assertFails("InvalidArgument", () -> bucket.get("key", "x"));
    assertFails(
        "InvalidRequest",
        () ->
            s3.copyObject(it ->
                it.sourceBucket(name)
                    .sourceKey("key")
                    .sourceVersionId(marker)
                    .destinationBucket(name)
                    .destinationKey("copy")));
  }

  @Test
  void theNullVersionIsReplacedOnlyWhileVersioningIsSuspended() {
    VersionedBucket late = new VersionedBucket(newBucket());
    assertThat(late.put("key", "plain")).isNull();
    late.delete("key", UNKNOWN);
    assertFails("NoSuchVersion", () -> late.get("key", UNKNOWN));
    late.setStatus("Enabled");
    String named = late.put("key", "named");
    assertThat(late.get("key", "null")).isEqualTo("plain");

    late.setStatus("Suspended");
    assertThat(late.put("key", "suspended")).isNull();
    assertThat(other.getBucketVersioning(it -> it.bucket(late.name())).statusAsString())
        .isEqualTo("Suspended");
    assertThat(late.ids()).containsExactly("null", named);
    assertThat(late.get("key", "null")).isEqualTo("suspended");
    assertThat(late.delete("key", null)).isEqualTo("null");
    assertThat(late.ids()).containsExactly(named, "null");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 1_100_000})
  void anOldVersionHasItsOwnTagsAndCanBeCopiedOverItsKey(int size) {
    byte[] content = bytes(size, 1);
    var old = s3.putObject(it -> it.bucket(name).key("key"), RequestBody.fromBytes(content));
    String id = old.versionId();
    String current = bucket.put("key", "two");
    Tag tag = Tag.builder().key("k").value("v").build();
    assertThat(
            s3.putObjectTagging(
                    it -> it.bucket(name).key("key").versionId(id).tagging(all -> all.tagSet(tag)))
                .versionId())
        .isEqualTo(id);
    assertThat(s3.getObjectTagging(it -> it.bucket(name).key("key")).tagSet()).isEmpty();

    var copy =
        s3.copyObject(it ->
            it.sourceBucket(name)
                .sourceKey("key")
                .sourceVersionId(id)
                .destinationBucket(name)
                .destinationKey("key"));

    assertThat(copy.copySourceVersionId()).isEqualTo(id);
    assertThat(copy.copyObjectResult().eTag()).isEqualTo(old.eTag());
    assertThat(bucket.ids()).containsExactly(copy.versionId(), current, id);
    assertThat(TestGateways.get(name, "key")).isEqualTo(content);
    assertThat(s3.getObjectTagging(it -> it.bucket(name).key("key")).tagSet()).containsExactly(tag);
  }

  @Test
  void aRepeatedCompletionMakesOneVersion() {
    String source = bucket.put("key", "one");
    String current = bucket.put("key", "two");
    String upload = s3.createMultipartUpload(it -> it.bucket(name).key("key")).uploadId();
    var copied =
        s3.uploadPartCopy(it ->
            it.sourceBucket(name)
                .sourceKey("key")
                .sourceVersionId(source)
                .destinationBucket(name)
                .destinationKey("key")
                .uploadId(upload)
                .partNumber(1));
    CompletedPart part =
        CompletedPart.builder().partNumber(1).eTag(copied.copyPartResult().eTag()).build();
    Supplier<String> complete =
        () ->
            s3.completeMultipartUpload(it ->
                    it.bucket(name)
                        .key("key")
                        .uploadId(upload)
                        .multipartUpload(all -> all.parts(part)))
                .versionId();

    String id = complete.get();

    assertThat(complete.get()).isEqualTo(id);
    assertThat(copied.copySourceVersionId()).isEqualTo(source);
    assertThat(bucket.ids()).containsExactly(id, current, source);
    assertThat(bucket.get("key", null)).isEqualTo("one");
  }

  @Test
  void aConditionIsAboutTheNamedVersionOrElseTheLatest() {
    var old = s3.putObject(it -> it.bucket(name).key("key"), RequestBody.fromString("one"));
    var current = s3.putObject(it -> it.bucket(name).key("key"), RequestBody.fromString("two"));

    assertFails(
        "PreconditionFailed",
        () -> s3.deleteObject(it -> it.bucket(name).key("key").ifMatch(old.eTag())));
    assertFails(
        "PreconditionFailed",
        () ->
            s3.deleteObject(it ->
                it.bucket(name).key("key").versionId(old.versionId()).ifMatch(current.eTag())));
    s3.deleteObject(
        it -> it.bucket(name).key("key").versionId(old.versionId()).ifMatch(old.eTag()));
    String marker =
        s3.deleteObject(it -> it.bucket(name).key("key").ifMatch(current.eTag())).versionId();
    assertFails(
        "PreconditionFailed", () -> s3.deleteObject(it -> it.bucket(name).key("key").ifMatch("*")));
    String next =
        s3.putObject(it -> it.bucket(name).key("key").ifNoneMatch("*"), RequestBody.empty())
            .versionId();
    assertThat(bucket.ids()).containsExactly(next, current.versionId(), marker);
  }

  @ParameterizedTest
  @CsvSource({"a, a/b", "a/b, a"})
  void aVersionCannotReturnWhileAnotherKeyIsInItsWay(String key, String obstacle) {
    String id = bucket.put(key, "one");
    String marker = bucket.delete(key, null);
    String blocking = bucket.put(obstacle, "two");

    bucket.delete(key, marker);
    String implied = bucket.ids().getLast();
    assertFails("NoSuchKey", () -> bucket.get(key, null));
    assertFails("KeyConflict", () -> bucket.delete(key, implied));

    bucket.delete(obstacle, blocking);
    bucket.delete(key, implied);
    assertThat(bucket.ids()).containsExactly(id);
    assertThat(bucket.get(key, null)).isEqualTo("one");
    assertThat(bucket.delete(key + "/below", null)).isNotNull();
  }

  @Test
  void aFileOfAnotherClientKeepsItsEtagAndTypeAsAnOldVersion() {
    try (var bulk = fs.bulkWriter()) {
      LeaseFs.join(bulk.put("/" + name + "/a.txt", ByteBuffer.allocate(5), CreateOptions.DEFAULT));
    }
    var live = s3.headObject(it -> it.bucket(name).key("a.txt"));
    fs.delete("/" + name + "/a.txt", false, true);

    var old = s3.getObjectAsBytes(it -> it.bucket(name).key("a.txt").versionId(live.versionId()));
    assertThat(old.asByteArray()).hasSize(5);
    assertThat(old.response().eTag()).isEqualTo(live.eTag());
    assertThat(old.response().contentType()).isEqualTo("text/plain");
    assertThat(s3.listObjectVersions(it -> it.bucket(name)).versions())
        .extracting(it -> it.eTag())
        .containsExactly(live.eTag());
  }

  @Test
  void aCopyThatKeepsAnOldTimeIsNotOlderThanTheVersionBelowIt() {
    bucket.put("key", "one");
    String path = "/" + name + "/key";
    long first = fs.stat(path).modifiedMillis() / 1000;
    fs.delete(path, false, true);
    fs.touch(path, CreateOptions.DEFAULT, 1_000);
    fs.touch(path, CreateOptions.DEFAULT, 1_000); // Only the second call sets the time.

    var latest = s3.listObjectVersions(it -> it.bucket(name)).versions().getFirst();
    assertThat(latest.isLatest()).isTrue();
    assertThat(latest.lastModified().getEpochSecond())
        .isEqualTo(fs.stat(path).createdMillis() / 1000)
        .isGreaterThanOrEqualTo(first);
    assertThat(s3.headObject(it -> it.bucket(name).key("key")).lastModified().getEpochSecond())
        .isEqualTo(latest.lastModified().getEpochSecond());
  }

  @Test
  void theVersionsInASnapshotCanBeReadButNotDeleted() {
    bucket.put("key", "one");
    fs.snapshots().create("/" + name, "s");
    bucket.put("key", "two");
    String key = ".snapshot/s/key";
    String id =
        s3.listObjectVersions(it -> it.bucket(name).prefix(key)).versions().getFirst().versionId();

    assertFails("AccessDenied", () -> bucket.delete(key, null));
    assertFails("AccessDenied", () -> bucket.delete(key, id));
    assertThat(bucket.get(key, id)).isEqualTo("one");
    assertThat(bucket.ids()).hasSize(2);
  }

  @Test
  void concurrentDeletesOfAllVersionsLeaveNothing() {
    IntStream.range(0, 12).forEach(i -> bucket.put("a/b/" + i % 3, "x"));
    List.of("a/b/0", "a/b/1").forEach(key -> bucket.delete(key, null));
    var page = s3.listObjectVersions(it -> it.bucket(name));

    try (var threads = Executors.newFixedThreadPool(8)) {
      Stream.<Runnable>concat(
              page.deleteMarkers().stream()
                  .map(it -> () -> bucket.delete(it.key(), it.versionId())),
              page.versions().stream().map(it -> () -> bucket.delete(it.key(), it.versionId())))
          .map(delete -> CompletableFuture.runAsync(delete, threads))
          .toList()
          .forEach(CompletableFuture::join);
    }

    assertThat(bucket.ids()).isEmpty();
    assertThat(entries(name)).isZero();
  }

  @Test
  void directoriesAndLinksHaveNoVersions() {
    assertThat(bucket.put("empty/", "")).isNull();
    String id = bucket.put("full/key", "one");
    fs.createSymlink("/" + name + "/link", "full");

    List.of("empty/", "full", "link").forEach(key -> bucket.delete(key, null));

    assertThat(bucket.ids()).containsExactly(id);
    assertThat(entries(name)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/", "-"})
  void everyPageSizeListsTheSame(String delimiter) {
    List<String> expected = new ArrayList<>();
    for (String key : List.of("a", "a-1", "a-2", "b-gone", "b/", "b/1", "c", "d/gone", "e")) {
      List<String> ids =
          new ArrayList<>(List.of(Objects.requireNonNullElse(bucket.put(key, ""), "null")));
      if (key.length() == 1 && !key.equals("c")) {
        ids.addAll(0, List.of(bucket.put(key, ""), bucket.put(key, "")).reversed());
      } else if (key.endsWith("gone")) {
        ids.addFirst(bucket.delete(key, null));
      }
      if (delimiter.isEmpty() || !key.contains(delimiter)) {
        ids.forEach(id -> expected.add(key + " " + id + " " + id.equals(ids.getFirst())));
      } else if (!expected.contains(key.substring(0, 2))) {
        expected.add(key.substring(0, 2));
      }
    }

    for (int size : List.of(1, 2, 5, 1000)) {
      List<String> listed = new ArrayList<>();
      for (var page :
          other.listObjectVersionsPaginator(
              it -> it.bucket(name).delimiter(delimiter).maxKeys(size))) {
        page.versions()
            .forEach(it -> listed.add(it.key() + " " + it.versionId() + " " + it.isLatest()));
        page.deleteMarkers()
            .forEach(it -> listed.add(it.key() + " " + it.versionId() + " " + it.isLatest()));
        page.commonPrefixes().forEach(it -> listed.add(it.prefix()));
      }
      assertThat(listed).containsExactlyInAnyOrderElementsOf(expected);
      if (size == 1) {
        assertThat(listed).isEqualTo(expected);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aClientThatDeletesEachPageEmptiesTheBucket(int size) {
    List.of("a/1", "a/1", "a/1", "a/1", "b", "c", "c").forEach(key -> bucket.put(key, "x"));
    bucket.delete("c", null);

    for (var page : other.listObjectVersionsPaginator(it -> it.bucket(name).maxKeys(size))) {
      List<ObjectIdentifier> listed = new ArrayList<>();
      page.deleteMarkers()
          .forEach(it ->
              listed.add(
                  ObjectIdentifier.builder().key(it.key()).versionId(it.versionId()).build()));
      page.versions()
          .forEach(it ->
              listed.add(
                  ObjectIdentifier.builder().key(it.key()).versionId(it.versionId()).build()));
      var result = s3.deleteObjects(it -> it.bucket(name).delete(all -> all.objects(listed)));
      assertThat(result.errors()).isEmpty();
      assertThat(result.deleted())
          .filteredOn(it -> it.deleteMarkerVersionId() != null)
          .hasSameSizeAs(page.deleteMarkers());
    }

    assertThat(bucket.ids()).isEmpty();
    assertThat(entries(name)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 5, 8})
  void aClientThatPrunesEachPageSeesEachVersionOnce(int size) {
    List<String> ids = new ArrayList<>();
    // The files are moved in from the newest to the oldest, so their ids do not give their order.
    IntStream.range(0, 8)
        .forEach(i -> fs.touch("/" + name + "/" + i, CreateOptions.DEFAULT, 1_000));
    for (int i = 7; i >= 0; i--) {
      fs.rename("/" + name + "/" + i, "/" + name + "/key", true);
      ids.addFirst(fs.stat("/" + name + "/key").versionId().text());
    }
    String last = bucket.put("last", "x");

    List<String> seen = new ArrayList<>();
    for (var page : other.listObjectVersionsPaginator(it -> it.bucket(name).maxKeys(size))) {
      for (var version : page.versions()) {
        seen.add(version.versionId());
        if (seen.size() > 3 && version.key().equals("key")) {
          bucket.delete("key", version.versionId());
        }
      }
    }
    ids.add(last);
    assertThat(seen).isEqualTo(ids);
    assertThat(bucket.ids()).containsExactly(ids.get(0), ids.get(1), ids.get(2), last);
  }

  @Test
  void aListingContinuesAfterThePlainIdOfADeletedVersion() {
    List<String> ids = List.of(bucket.put("k", "1"), bucket.put("k", "2"), bucket.put("k", "3"));
    Function<String, List<String>> after =
        id ->
            s3
                .listObjectVersions(it -> it.bucket(name).keyMarker("k").versionIdMarker(id))
                .versions()
                .stream()
                .map(it -> it.versionId())
                .toList();
    bucket.delete("k", ids.get(2));
    assertThat(after.apply(ids.get(2))).containsExactly(ids.get(1), ids.get(0));
    bucket.delete("k", ids.get(0));
    assertThat(after.apply(ids.get(2))).containsExactly(ids.get(1));
    assertThat(after.apply(ids.get(0))).isEmpty();
  }

  @Test
  void aPolicyMustAllowVersionsByName() {
    VersionedBucket late = new VersionedBucket(newBucket());
    String root = "/" + late.name();
    late.put("key", "secret");
    setPolicy(
        s3,
        late.name(),
        "{'Effect': 'Allow', 'Principal': '*', 'Action': ['s3:GetObject', 's3:DeleteObject', 's3:ListBucket'], 'Resource': '*'}");
    assertThat(unsignedGet(gateway, root + "/key?versionId=null")).isEqualTo(200);
    late.setStatus("Enabled");
    String id = late.put("key", "public");

    assertThat(unsignedGet(gateway, root + "/key")).isEqualTo(200);
    assertThat(unsignedGet(gateway, root + "/key?versionId=null")).isEqualTo(403);
    assertThat(unsignedGet(gateway, root + "?versions")).isEqualTo(403);
    assertThat(unsigned(gateway, "DELETE", root + "/key?versionId=null", new byte[0]).statusCode())
        .isEqualTo(403);

    setPolicy(
        s3,
        late.name(),
        "{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObjectVersion', 'Resource': '*', 'Condition': {'StringEquals': {'s3:VersionId': 'null'}}}");
    assertThat(unsignedGet(gateway, root + "/key?versionId=null")).isEqualTo(200);
    assertThat(unsignedGet(gateway, root + "/key?versionId=" + id)).isEqualTo(403);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'Action': 's3:GetObject'",
        "'NotAction': ['s3:GetObject', 's3:*Bucket*']",
        "'Action': 's3:GetObject', 'Condition': {'StringEquals': {'s3:ExistingObjectTag/secret': 'yes'}}"
      })
  void aDenialHidesOldVersions(String denied) {
    String id =
        s3.putObject(it -> it.bucket(name).key("key").tagging("secret=yes"), RequestBody.empty())
            .versionId();
    bucket.put("key", "two");
    setPolicy(
        s3,
        name,
        "{'Effect': 'Deny', 'Principal': {'AWS': '"
            + GUEST.id()
            + "'}, 'Resource': 'ARN/*', "
            + denied
            + "}");

    assertFails(
        "AccessDenied",
        () -> guest.getObjectAsBytes(it -> it.bucket(name).key("key").versionId(id)));
    assertFails(
        "AccessDenied",
        () ->
            guest.putBucketVersioning(
                it -> it.bucket(name).versioningConfiguration(to -> to.status("Suspended"))));
    assertThat(bucket.get("key", id)).isEmpty();
  }

  @Test
  void aVersionIsReachedOnlyThroughItsOwnKey() {
    String hidden = bucket.put("private/key", "secret");
    bucket.put("private/key", "newer");
    bucket.put("public/key", "one");
    bucket.put("public/key", "two");

    assertFails("NoSuchVersion", () -> bucket.get("public/key", hidden));
    bucket.delete("public/key", hidden);
    assertThat(bucket.get("private/key", hidden)).isEqualTo("secret");
  }
}
