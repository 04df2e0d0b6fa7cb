package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectListing;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.StoredObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Compares listings with a sorted set of keys. */
@ExtendWith(TestGateways.class)
class ListingTest {
  private static final Comparator<String> BY_BYTES =
      Comparator.comparing(text -> text.getBytes(UTF_8), Arrays::compareUnsigned);

  /** Names on both sides of '/', and two that UTF-16 orders differently from UTF-8. */
  private static final List<String> KEYS =
      Stream.of(
              ".leasefs-s3",
              ".leasefs-t/x",
              ".snapshot/a",
              ".snapshot/b/c",
              ".snapshot.d",
              "c/.snapshot/1",
              "c/.snapshot/2",
              "a/",
              "a/x",
              "a/x.y/z",
              "a/y/",
              "a b",
              "a-/b",
              "a.b/c",
              "a.b.c/d/e",
              "a.b.c0",
              "a.c",
              "a0",
              "b",
              "b-1",
              "c/c/c",
              "c/c-",
              "\uff5e",
              "😀/x")
          .sorted(BY_BYTES)
          .toList();

  private static String bucket;
  private static ObjectStore store;

  @BeforeAll
  static void fill() {
    bucket = newBucket();
    KEYS.forEach(key -> put(bucket, key, new byte[0]));
    s3.createMultipartUpload(request -> request.bucket(bucket).key("unlisted"));
    store = new ObjectStore(fs, "", false);
  }

  @Test
  @Tag("slow")
  void bothVersionsMatchAtEveryPageSize() {
    for (int size = 1; size <= KEYS.size() + 1; size++) {
      int maxKeys = size;
      assertThat(
              s3.listObjectsV2Paginator(request ->
                      request.bucket(bucket).maxKeys(maxKeys).encodingType(EncodingType.URL))
                  .contents())
          .extracting(S3Object::key)
          .containsExactlyElementsOf(KEYS);
      List<String> listed = new ArrayList<>();
      for (boolean more = true; more; ) {
        var page =
            s3.listObjects(request ->
                request
                    .bucket(bucket)
                    .maxKeys(maxKeys)
                    .marker(listed.isEmpty() ? null : listed.getLast()));
        page.contents().forEach(object -> listed.add(object.key()));
        more = page.isTruncated();
      }
      assertThat(listed).isEqualTo(KEYS);
    }
  }

  @Test
  void prefixesDelimitersAndMarkersMatch() {
    TreeSet<String> starts =
        new TreeSet<>(
            List.of("", "/", "a//", "../", "a/w", "a.b/d", "a!", "b/", ".leasefs-s3-", "zz"));
    KEYS.stream()
        .filter(key -> key.charAt(0) < 128)
        .forEach(key ->
            IntStream.rangeClosed(1, key.length())
                .forEach(end -> starts.add(key.substring(0, end))));
    Random random = new Random(1);
    for (String start : starts) {
      for (String delimiter : List.of("", "/", ".", "/c")) {
        int size = 1 + random.nextInt(5);
        check(new ObjectListing.Query(start, delimiter, "", size));
        check(
            new ObjectListing.Query(
                start.substring(0, random.nextInt(start.length() + 1)), delimiter, start, size));
      }
    }
  }

  @Test
  void aLongCommonPrefixIsListedOnce() {
    String many = newBucket();
    try (BulkWriter bulk = fs.bulkWriter()) {
      IntStream.range(0, 1500)
          .mapToObj(i ->
              bulk.put(
                  "/" + many + "/" + "abc".charAt(i % 3) + "-" + i,
                  ByteBuffer.allocate(0),
                  CreateOptions.DEFAULT))
          .toList()
          .forEach(LeaseFs::join);
    }
    assertThat(
            store.list(new Bucket(many), new ObjectListing.Query("", "-", "", 3)).commonPrefixes())
        .containsExactly("a-", "b-", "c-");
    assertThat(s3.listObjectsV2Paginator(request -> request.bucket(many).maxKeys(5000)))
        .extracting(page -> page.keyCount())
        .containsExactly(1000, 500);
  }

  private static void check(ObjectListing.Query query) {
    List<String> expected =
        KEYS.stream()
            .filter(key -> key.startsWith(query.prefix()))
            .map(key -> {
              int at =
                  query.delimiter().isEmpty()
                      ? -1
                      : key.indexOf(query.delimiter(), query.prefix().length());
              return at < 0 ? key : key.substring(0, at + query.delimiter().length());
            })
            .distinct()
            .filter(item -> BY_BYTES.compare(item, query.marker()) > 0)
            .toList();
    List<String> page = expected.stream().limit(query.maxKeys()).toList();

    ObjectListing actual = store.list(new Bucket(bucket), query);

    assertThat(
            Stream.concat(
                actual.objects().stream().map(StoredObject::key), actual.commonPrefixes().stream()))
        .as("%s", query)
        .containsExactlyInAnyOrderElementsOf(page);
    assertThat(actual.next())
        .as("%s", query)
        .isEqualTo(expected.size() > page.size() ? page.getLast() : "");
  }
}
