package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.fuse.kernel.Stat;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Lists 50 names in pages of ten. Unless a test says otherwise, the mount remembers no name. */
class DirectoryHandleTest {
  private record Seen(String name, long nextOffset) {}

  private final TreeSet<String> names = new TreeSet<>();
  private DirectoryHandle handle = open(new DirectoryOffsets(0));
  private int fetches;

  DirectoryHandleTest() {
    for (int i = 10; i < 60; i++) {
      names.add("n" + i);
    }
  }

  private DirectoryHandle open(DirectoryOffsets offsets) {
    return new DirectoryHandle(this::list, 1, () -> 1, 10, offsets);
  }

  private List<DirectoryHandle.Entry> list(String after, int limit) {
    fetches++;
    return names.tailSet(after, false).stream()
        .limit(limit)
        .map(name -> new DirectoryHandle.Entry(name, 2, Stat.REGULAR))
        .toList();
  }

  private List<Seen> read(long offset, int room) {
    List<Seen> seen = new ArrayList<>();
    handle.read(offset, (name, _, _, next) -> seen.size() < room && seen.add(new Seen(name, next)));
    return seen;
  }

  @Test
  void entriesThatAreRemovedAsTheyAreListedAreAllSeen() {
    // The kernel passes on only a part of each reply, and continues after that part.
    for (List<Seen> reply = read(2, 7); !reply.isEmpty(); ) {
      List<Seen> used = reply.subList(0, Math.min(3, reply.size()));
      used.forEach(entry -> assertThat(names.remove(entry.name())).isTrue());
      reply = read(used.getLast().nextOffset(), 7);
    }
    assertThat(names).isEmpty();
    assertThat(fetches).isEqualTo(6);
  }

  @Test
  void everyOffsetLeadsToTheNextEntryOfAnUnchangedDirectory() {
    List<Seen> all = read(0, 100);
    assertThat(all).hasSize(52);
    for (int i = all.size() - 1; i >= 0; i--) {
      assertThat(read(all.get(i).nextOffset(), 100)).isEqualTo(all.subList(i + 1, all.size()));
    }
  }

  @Test
  void anotherOpeningContinuesAfterARemovedEntryWithOneFetch() {
    DirectoryOffsets offsets = new DirectoryOffsets(1 << 20);
    handle = open(offsets);
    Seen mark = read(2, 35).getLast();
    names.subSet("n20", true, mark.name(), true).clear();
    handle = open(offsets);
    fetches = 0;
    assertThat(read(mark.nextOffset(), 2)).extracting(Seen::name).containsExactly("n45", "n46");
    assertThat(fetches).isEqualTo(1);
  }

  @Test
  void anotherMountContinuesAfterTheSameName() {
    Seen mark = read(2, 35).getLast();
    names.remove("n10");
    handle = open(new DirectoryOffsets(0));
    assertThat(read(mark.nextOffset(), 2)).extracting(Seen::name).containsExactly("n45", "n46");
  }

  @Test
  void seekToAForgottenAndRemovedEntrySkipsNothing() {
    Seen mark = read(2, 100).get(15);
    names.subSet("n20", "n30").clear();
    handle = open(new DirectoryOffsets(0));
    assertThat(read(mark.nextOffset(), 100))
        .extracting(Seen::name)
        .containsAll(names.tailSet(mark.name(), false))
        .doesNotHaveDuplicates();
  }

  @Test
  void rewindShowsNewEntries() {
    read(0, 5);
    names.add("a");
    assertThat(read(0, 3)).extracting(Seen::name).containsExactly(".", "..", "a");
  }
}
