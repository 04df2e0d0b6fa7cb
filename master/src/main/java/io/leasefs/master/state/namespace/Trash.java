package io.leasefs.master.state.namespace;

import com.google.common.collect.Iterables;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Deleted files and directories that can be restored, indexed by order, path, time and inode. */
public final class Trash {
  /**
   * One deletion, identified by its ordinal. {@code user} made it, and is empty without TLS. An
   * {@code expendable} entry may be evicted before it expires.
   */
  public record Entry(
      long ordinal,
      long inode,
      FilePath path,
      long deletedMillis,
      String user,
      boolean expendable) {
    private Entry(long ordinal, long inode, FilePath path, long deletedMillis) {
      this(ordinal, inode, path, deletedMillis, "", false);
    }
  }

  private final NavigableSet<Entry> byOrdinal =
      new TreeSet<>(Comparator.comparingLong(Entry::ordinal));
  private final NavigableSet<Entry> byInode = new TreeSet<>(Comparator.comparingLong(Entry::inode));
  private final NavigableSet<Entry> byPath =
      new TreeSet<>(Comparator.comparing(Entry::path).thenComparingLong(Entry::ordinal));
  private final NavigableSet<Entry> byTime =
      new TreeSet<>(
          Comparator.comparingLong(Entry::deletedMillis).thenComparingLong(Entry::ordinal));
  private final List<NavigableSet<Entry>> indexes = List.of(byOrdinal, byInode, byPath, byTime);

  /** Only the entries that have a user. */
  private final NavigableSet<Entry> byUser =
      new TreeSet<>(Comparator.comparing(Entry::user).thenComparingLong(Entry::ordinal));

  public void add(Entry entry) {
    if (!entry.user.isEmpty()) {
      byUser.add(entry);
    }
    for (NavigableSet<Entry> index : indexes) {
      if (!index.add(entry)) {
        throw new IllegalStateException("duplicate trash entry " + entry);
      }
    }
  }

  void remove(Entry entry) {
    indexes.forEach(index -> index.remove(entry));
    byUser.remove(entry);
  }

  public int size() {
    return byOrdinal.size();
  }

  @Nullable Entry ofInode(long inode) {
    Entry entry = byInode.floor(new Entry(0, inode, FilePath.ROOT, 0));
    return entry != null && entry.inode == inode ? entry : null;
  }

  @Nullable Entry withOrdinal(long ordinal) {
    Entry entry = byOrdinal.floor(new Entry(ordinal, 0, FilePath.ROOT, 0));
    return entry != null && entry.ordinal == ordinal ? entry : null;
  }

  /** A view of the entries of one path below this ordinal, newest first. */
  NavigableSet<Entry> at(FilePath path, long ordinal) {
    return byPath
        .subSet(new Entry(0, 0, path, 0), true, new Entry(ordinal, 0, path, 0), false)
        .descendingSet();
  }

  /** Here and below, {@code user} selects one user's entries, or all if it is empty. */
  @Nullable Entry newestAt(FilePath path, Optional<String> user) {
    for (Entry entry : at(path, Long.MAX_VALUE)) {
      if (user.map(entry.user::equals).orElse(true)) {
        return entry;
      }
    }
    return null;
  }

  public OptionalLong oldestMillis() {
    return byTime.isEmpty() ? OptionalLong.empty() : OptionalLong.of(byTime.first().deletedMillis);
  }

  /** The entries from before this wall time among the oldest {@code limit}. */
  public List<Entry> oldest(long wallMillis, Optional<String> user, int limit) {
    Iterable<Entry> all = user.isPresent() ? before(Long.MAX_VALUE, user).descendingSet() : byTime;
    List<Entry> found = new ArrayList<>();
    for (Entry entry : Iterables.limit(all, limit)) {
      if (entry.deletedMillis < wallMillis) {
        found.add(entry);
      }
    }
    return found;
  }

  List<Entry> removeOlderThan(long wallMillis, Optional<String> user) {
    List<Entry> old =
        user.isPresent()
            ? before(Long.MAX_VALUE, user).stream()
                .filter(entry -> entry.deletedMillis < wallMillis)
                .toList()
            : new ArrayList<>(byTime.headSet(new Entry(0, 0, FilePath.ROOT, wallMillis)));
    if (old.size() == size()) {
      indexes.forEach(NavigableSet::clear);
      byUser.clear();
    } else {
      old.forEach(this::remove);
    }
    return old;
  }

  /** A view of the entries below this ordinal, newest first. */
  NavigableSet<Entry> before(long ordinal, Optional<String> user) {
    if (user.isPresent()) {
      Entry first = new Entry(Long.MIN_VALUE, 0, FilePath.ROOT, 0, user.get(), false);
      Entry end = new Entry(ordinal, 0, FilePath.ROOT, 0, user.get(), false);
      return byUser.subSet(first, true, end, false).descendingSet();
    }
    return byOrdinal.headSet(new Entry(ordinal, 0, FilePath.ROOT, 0), false).descendingSet();
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(byOrdinal),
        (sink, entry) -> {
          sink.number(entry.ordinal);
          sink.number(entry.inode);
          sink.text(entry.path.text());
          sink.number(entry.deletedMillis);
          sink.text(entry.user);
          sink.flag(entry.expendable);
        });
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      add(
          new Entry(
              source.number(),
              source.number(),
              new FilePath(source.text()),
              source.number(),
              source.format() >= 5 ? source.text() : "",
              source.format() >= 7 && source.flag()));
    }
  }
}
