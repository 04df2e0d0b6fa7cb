package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The references to chunks other than those of their owners, sorted by handle, file and index. A
 * reference takes three numbers in an immutable page, so a checkpoint copies only the page list.
 */
final class SharedReferences {
  private static final int WIDTH = 3;
  private static final int MAX_PAGE = 64 * WIDTH;

  private record Key(long chunk, long file, long index) implements Comparable<Key> {
    Key(ChunkHandle chunk, ChunkReference reference) {
      this(chunk.value(), reference.file().value(), reference.index());
    }

    static Key at(long[] page, int at) {
      return new Key(page[at], page[at + 1], page[at + 2]);
    }

    ChunkReference reference() {
      return new ChunkReference(new FileId(file), (int) index);
    }

    @Override
    public int compareTo(Key other) {
      int order = Long.compare(chunk, other.chunk);
      order = order != 0 ? order : Long.compare(file, other.file);
      return order != 0 ? order : Long.compare(index, other.index);
    }
  }

  /** By first reference. */
  private final NavigableMap<Key, long[]> pages = new TreeMap<>();

  private long size;

  long size() {
    return size;
  }

  boolean contains(ChunkHandle chunk, ChunkReference reference) {
    Key key = new Key(chunk, reference);
    return key.equals(floor(key));
  }

  /** The chunk's reference with the highest file id. */
  Optional<ChunkReference> newest(ChunkHandle chunk) {
    Key last = floor(new Key(chunk.value(), Long.MAX_VALUE, Long.MAX_VALUE));
    return last != null && last.chunk == chunk.value()
        ? Optional.of(last.reference())
        : Optional.empty();
  }

  List<ChunkReference> of(ChunkHandle chunk) {
    List<ChunkReference> found = new ArrayList<>();
    for (long[] page : pagesOf(chunk)) {
      for (int at = 0; at < page.length; at += WIDTH) {
        if (page[at] == chunk.value()) {
          found.add(Key.at(page, at).reference());
        }
      }
    }
    return found;
  }

  int count(ChunkHandle chunk) {
    int count = 0;
    for (long[] page : pagesOf(chunk)) {
      count +=
          end(page, new Key(chunk.value(), Long.MAX_VALUE, 0))
              - end(page, new Key(chunk.value(), Long.MIN_VALUE, 0));
    }
    return count / WIDTH;
  }

  /** Adds a reference, which must be absent. */
  void add(ChunkHandle chunk, ChunkReference reference) {
    Key key = new Key(chunk, reference);
    Map.Entry<Key, long[]> found = pages.floorEntry(key);
    if (found == null) {
      found = pages.pollFirstEntry();
    }
    long[] old = found == null ? new long[0] : found.getValue();
    int at = end(old, key);
    long[] page = Arrays.copyOf(old, old.length + WIDTH);
    System.arraycopy(old, at, page, at + WIDTH, old.length - at);
    page[at] = key.chunk;
    page[at + 1] = key.file;
    page[at + 2] = key.index;
    if (page.length <= MAX_PAGE) {
      store(page);
    } else {
      store(Arrays.copyOf(page, MAX_PAGE / 2));
      store(Arrays.copyOfRange(page, MAX_PAGE / 2, page.length));
    }
    size++;
  }

  /** Removes a reference, which must be present. */
  void remove(ChunkHandle chunk, ChunkReference reference) {
    Key key = new Key(chunk, reference);
    long[] old = Objects.requireNonNull(pages.remove(Objects.requireNonNull(pages.floorKey(key))));
    int end = end(old, key);
    long[] page = Arrays.copyOf(old, old.length - WIDTH);
    System.arraycopy(old, end, page, end - WIDTH, old.length - end);
    store(page);
    size--;
  }

  private Collection<long[]> pagesOf(ChunkHandle chunk) {
    Key first = new Key(chunk.value(), Long.MIN_VALUE, 0);
    return pages
        .subMap(
            Objects.requireNonNullElse(pages.floorKey(first), first),
            new Key(chunk.value(), Long.MAX_VALUE, 0))
        .values();
  }

  private @Nullable Key floor(Key key) {
    Map.Entry<Key, long[]> page = pages.floorEntry(key);
    return page == null ? null : Key.at(page.getValue(), end(page.getValue(), key) - WIDTH);
  }

  /** The position of the page's first reference above the key. */
  private static int end(long[] page, Key key) {
    int low = 0;
    int high = page.length / WIDTH;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Key.at(page, middle * WIDTH).compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low * WIDTH;
  }

  private void store(long[] page) {
    if (page.length > 0) {
      pages.put(Key.at(page, 0), page);
    }
  }

  /** Each number is stored as its difference from the previous reference of the page. */
  void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(pages.values()),
        (sink, page) -> {
          sink.number(page.length / WIDTH);
          for (int at = 0; at < page.length; at++) {
            sink.number(page[at] - (at < WIDTH ? 0 : page[at - WIDTH]));
          }
        });
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      long count = source.number();
      if (count < 1 || count > MAX_PAGE / WIDTH) {
        throw new IllegalStateException("a page of " + count + " chunk references");
      }
      long[] page = new long[(int) count * WIDTH];
      for (int at = 0; at < page.length; at++) {
        page[at] = source.number() + (at < WIDTH ? 0 : page[at - WIDTH]);
      }
      store(page);
      size += count;
    }
  }
}
