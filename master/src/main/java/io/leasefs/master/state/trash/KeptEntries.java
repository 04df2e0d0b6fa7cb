package io.leasefs.master.state.trash;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Indexes the old versions and delete markers of versioned buckets, which {@link Trash} holds. */
public final class KeptEntries {
  /** A place in the order of a listing: by the UTF-8 bytes of the path, then newest first. */
  public record Position(String path, long ordinal) implements Comparable<Position> {
    public static Position of(Trash.Entry entry) {
      return new Position(entry.path().text(), entry.ordinal());
    }

    public static Position before(String path) {
      return new Position(path, Long.MAX_VALUE);
    }

    /** Follows every path with this prefix, because no character begins with a low surrogate. */
    public static Position afterAll(String prefix) {
      return before(prefix + Character.MAX_LOW_SURROGATE);
    }

    @Override
    public int compareTo(Position other) {
      for (int i = 0; i < Math.min(path.length(), other.path.length()); i++) {
        if (path.charAt(i) != other.path.charAt(i)) {
          return rank(path.charAt(i)) - rank(other.path.charAt(i));
        }
      }
      int longer = path.length() - other.path.length();
      return longer != 0 ? longer : Long.compare(other.ordinal, ordinal);
    }

    /** In UTF-8, the characters that need surrogates follow all others. */
    private static int rank(char unit) {
      return Character.isSurrogate(unit) ? unit + Character.MIN_SUPPLEMENTARY_CODE_POINT : unit;
    }
  }

  private final NavigableMap<Position, Trash.Entry> byKey = new TreeMap<>();
  private final NavigableMap<Long, Trash.Entry> byOrdinal = new TreeMap<>();
  private final Map<FilePath, Trash.Entry> nullVersions = new HashMap<>();
  private final Multiset<String> buckets = HashMultiset.create();

  void add(Trash.Entry entry) {
    if (byOrdinal.put(entry.ordinal(), entry) != null
        || (!entry.requireKept().named() && nullVersions.put(entry.path(), entry) != null)) {
      throw new IllegalStateException("duplicate version " + entry);
    }
    byKey.put(Position.of(entry), entry);
    buckets.add(entry.path().names().getFirst());
  }

  void remove(Trash.Entry entry) {
    byOrdinal.remove(entry.ordinal());
    byKey.remove(Position.of(entry));
    nullVersions.remove(entry.path(), entry);
    buckets.remove(entry.path().names().getFirst());
  }

  public int size() {
    return byOrdinal.size();
  }

  public int countIn(Inode bucket) {
    return buckets.count(bucket.nameText());
  }

  public Trash.@Nullable Entry withOrdinal(long ordinal) {
    return byOrdinal.get(ordinal);
  }

  /** A view of the entries below this ordinal, newest first. */
  public Collection<Trash.Entry> before(long ordinal) {
    return byOrdinal.headMap(ordinal, false).descendingMap().values();
  }

  /** A view of the entries of one key below this ordinal, newest first. */
  public Collection<Trash.Entry> at(FilePath key, long ordinal) {
    return byKey
        .subMap(new Position(key.text(), ordinal), false, new Position(key.text(), 0), true)
        .values();
  }

  /** The first entry of any key that follows this position. */
  public Trash.@Nullable Entry after(Position position) {
    Map.Entry<Position, Trash.Entry> next = byKey.higherEntry(position);
    return next == null ? null : next.getValue();
  }

  /** The entry of the same key that was added next. */
  public Trash.@Nullable Entry newerThan(Trash.Entry entry) {
    Map.Entry<Position, Trash.Entry> newer = byKey.lowerEntry(Position.of(entry));
    return newer != null && newer.getValue().path().equals(entry.path()) ? newer.getValue() : null;
  }

  /** A key has at most one entry that is not named. */
  public Trash.@Nullable Entry nullVersion(FilePath key) {
    return nullVersions.get(key);
  }
}
