package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.fuse.kernel.Stat;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Lists 50 names in pages of ten, two of which are kept. */
class DirectoryHandleTest {
  private record Seen(String name, long nextOffset) {}

  private final TreeSet<String> names = new TreeSet<>();
  private final DirectoryHandle handle = new DirectoryHandle(this::list, 1, () -> 1, 10, 2);

  DirectoryHandleTest() {
    for (int i = 10; i < 60; i++) {
      names.add("n" + i);
    }
  }

  private List<DirectoryHandle.Entry> list(String after, int limit) {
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
  void seekIntoAChangedPageThatWasNotKeptSkipsNothing() {
    Seen mark = read(2, 100).get(15);
    names.headSet("n23").clear();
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
