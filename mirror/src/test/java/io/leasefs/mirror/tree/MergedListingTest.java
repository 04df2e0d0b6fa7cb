package io.leasefs.mirror.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MergedListingTest {
  @Test
  void everyNameComesOnceAndInOrder() {
    assertThat(merge(listing("a", "c", "d"), listing("b", "c", "e", "f")))
        .containsExactly("a -", "- b", "c c", "d -", "- e", "- f");
  }

  @Test
  void eitherSideMayBeEmpty() {
    assertThat(merge(listing("a"), listing())).containsExactly("a -");
    assertThat(merge(listing(), listing("a"))).containsExactly("- a");
    assertThat(merge(listing(), listing())).isEmpty();
  }

  private static Cursor<FileStatus> listing(String... names) {
    return Cursor.of(Stream.of(names).map(Entries::named).iterator());
  }

  private static List<String> merge(Cursor<FileStatus> expected, Cursor<FileStatus> actual) {
    var merged = new MergedListing(expected, actual);
    List<String> pairs = new ArrayList<>();
    for (var pair = merged.next().resultNow(); pair.isPresent(); pair = merged.next().resultNow()) {
      pairs.add(name(pair.get().expected()) + " " + name(pair.get().actual()));
    }
    return pairs;
  }

  private static String name(Optional<FileStatus> entry) {
    return entry.map(status -> status.path().name()).orElse("-");
  }
}
