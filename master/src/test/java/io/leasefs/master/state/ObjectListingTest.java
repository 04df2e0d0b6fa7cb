package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.Changes;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Kind;
import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The listing of a bucket's current objects. */
class ObjectListingTest {
  private static final Comparator<String> BY_BYTES =
      Comparator.comparing(text -> text.getBytes(UTF_8), Arrays::compareUnsigned);

  /** Names on both sides of '/', and some that UTF-16 orders differently from UTF-8. */
  private static final List<String> NAMES =
      List.of("a", "a-", "a-b", "a.b", "a.b.c", "a0", "b", "\uff5e", "😀", "a-\udbff\udfffz");

  private static final List<String> DELIMITERS = List.of("", "/", "/", "-", ".b", "/a", "b/", "😀");

  private final StateClient admin = StateClient.adminAt(4);
  private final StateClient ann = admin.user("ann");

  @BeforeEach
  void makeBucket() {
    admin.checksEachStep = false;
    ok(admin.mkdir("/b", 0755));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void randomTreesAndTheirSnapshotsListAsSortedSetsOfKeys(int seed) {
    Random random = new Random(seed);
    SortedSet<String> keys = new TreeSet<>(BY_BYTES);
    ok(admin.put("/linked", 0644, 0));
    fill("", random, keys);
    ok(admin.snapshot("/b", "s"));
    List<String> all = List.copyOf(keys);
    for (int i = 0; i < 500; i++) {
      String top = random.nextInt(4) == 0 ? ".snapshot/s/" : "";
      String prefix = top + (random.nextBoolean() ? "" : startOfKey(all, random));
      String marker = random.nextInt(3) == 0 ? "" : top + startOfKey(all, random);
      String delimiter = DELIMITERS.get(random.nextInt(DELIMITERS.size()));
      List<String> expected =
          all.stream()
              .map(key -> top + key)
              .filter(key -> key.startsWith(prefix))
              .map(key -> {
                int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
                return at < 0 ? key : key.substring(0, at + delimiter.length()) + "\0";
              })
              .distinct()
              .filter(item -> BY_BYTES.compare(item.replace("\0", ""), marker) > 0)
              .toList();
      Query query = query(Kind.OBJECTS, prefix, delimiter, marker, 1 + random.nextInt(8));

      assertThat(items(ann, query)).as("%s", query).isEqualTo(expected);
    }
  }

  @Test
  void everyDirectoryOnTheWayMustBeReadable() {
    for (String key : List.of("a", "closed/open/k", "d/closed/k", "z")) {
      ok(admin.put("/b/" + key, 0644, 0));
    }
    ok(admin.chmod("/b/closed", 0744), admin.chmod("/b/d/closed", 0711));
    ok(admin.mkdir("/b/empty", 0700));

    assertThat(items(ann, query(Kind.OBJECTS, "", "/", "", 1)))
        .containsExactly("a", "closed/\0", "d/\0", "empty/\0", "z");
    assertThat(items(ann, query(Kind.READABLE_OBJECTS, "", "", "", 1)))
        .containsExactly("a", "empty/", "z");
    assertThat(items(ann, query(Kind.OBJECTS, "", "", "e", 9))).containsExactly("empty/", "z");
    for (Query denied :
        List.of(
            query(Kind.OBJECTS, "", "", "", 9),
            query(Kind.OBJECTS, "d", "-", "", 9),
            query(Kind.OBJECTS, "closed/open/", "/", "", 9),
            query(Kind.OBJECTS, "d/closed/k", "/", "", 9),
            query(Kind.OBJECTS, "empty/", "/", "", 9),
            query(Kind.OBJECTS, "", "", "", 9).continued("closed/open/a", 9))) {
      assertThatThrownBy(() -> pages(ann, denied))
          .as("%s", denied)
          .hasMessageContaining("permission denied");
    }
  }

  @Test
  void aThousandKeysInDirectoriesOfTheirOwnAreOnePage() {
    for (int i = 0; i < 1000; i++) {
      ok(admin.put("/b/day" + i + "/hour/minute/data", 0644, 0));
    }
    for (String delimiter : List.of("", "/")) {
      assertThat(pages(ann, query(Kind.OBJECTS, "", delimiter, "", 1001)))
          .singleElement()
          .satisfies(page -> assertThat(items(page)).hasSize(1000));
    }
  }

  @Test
  void aPageEndsAmongEntriesThatAreNoObjectsButSkipsACommonPrefix() {
    ok(admin.put("/b/a/x-", 0644, 0), admin.put("/b/a/z", 0644, 0));
    for (int i = 0; i < 12_000; i++) {
      ok(admin.mkdir("/b/a/x-" + i, 0755), set("/b/a/x-" + i, Changes.IMPLICIT_MARK, ""));
    }
    assertThat(pages(ann, query(Kind.OBJECTS, "", "/", "", 9))).hasSize(1);
    assertThat(pages(ann, query(Kind.OBJECTS, "", "-", "", 9))).hasSize(1);

    ok(admin.delete("/b/a/x-"));
    assertThat(pages(ann, query(Kind.OBJECTS, "", "/", "", 9)))
        .extracting(ObjectListingTest::items)
        .containsExactly(List.of(), List.of("a/\0"));
  }

  /** Creates random entries in a directory, and adds the keys of those that are objects. */
  private void fill(String directory, Random random, SortedSet<String> keys) {
    ok(admin.put("/b/" + directory + FilePath.S3_STAGING_PREFIX + "1/part", 0644, 0));
    for (String name : NAMES) {
      String key = directory + name;
      String path = "/b/" + key;
      switch (random.nextInt(directory.split("/").length < 3 ? 12 : 9)) {
        case 0, 1 -> {
          ok(admin.put(path, 0644, 0));
          keys.add(key);
        }
        case 2 -> {
          ok(admin.change(path, new PathChange.CreateLink(path("/linked"))));
          keys.add(key);
        }
        case 3 -> ok(admin.change(path, new PathChange.CreateSymlink("a")));
        case 4 -> {
          ok(admin.mkdir(path, 0755));
          keys.add(key + "/");
        }
        case 5 -> ok(admin.mkdir(path + "/a", 0755), set(path + "/a", Changes.IMPLICIT_MARK, ""));
        case 9, 10 -> fill(key + "/", random, keys);
        case 11 -> {
          fill(key + "/", random, keys);
          ok(set(path, KeyVersions.OBJECT_XATTR, ":header=1\ncontent=directory\netag=0"));
          keys.add(key + "/");
        }
        default -> {}
      }
    }
  }

  private String set(String path, String name, String value) {
    Xattrs xattr = Xattrs.NONE.with(name, value.getBytes(UTF_8));
    return admin.change(path, new PathChange.SetXattr(xattr, true, true));
  }

  private static String startOfKey(List<String> keys, Random random) {
    int[] key = keys.get(random.nextInt(keys.size())).codePoints().toArray();
    return new String(key, 0, 1 + random.nextInt(key.length));
  }

  private static Query query(Kind kind, String prefix, String delimiter, String marker, int limit) {
    return Query.objects(kind, path("/b"), prefix, delimiter, marker, limit);
  }

  private static List<Page> pages(StateClient caller, Query query) {
    List<Page> pages = new ArrayList<>();
    for (Optional<String> next = Optional.of(""); next.isPresent(); next = pages.getLast().next()) {
      pages.add(
          caller.state.keyVersions(query.continued(next.get(), query.limit()), caller.identity));
      assertThat(items(pages.getLast())).hasSizeLessThanOrEqualTo(query.limit());
    }
    return pages;
  }

  private static List<String> items(StateClient caller, Query query) {
    return pages(caller, query).stream().flatMap(page -> items(page).stream()).toList();
  }

  /** A common prefix is marked by a final NUL. */
  private static List<String> items(Page page) {
    List<String> keys =
        page.objects().orElseThrow().stream()
            .map(one -> one.path().text().substring(3) + (one.isDirectory() ? "/" : ""))
            .toList();
    assertThat(keys).isSortedAccordingTo(BY_BYTES);
    return Stream.concat(keys.stream(), page.prefixes().stream().map(prefix -> prefix + "\0"))
        .sorted(BY_BYTES)
        .toList();
  }
}
