package io.leasefs.master.state;

import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Deleted files and directories that can be restored, indexed by order, path, time and inode. */
final class Trash {
  /** One deletion, identified by its ordinal. */
  record Entry(long ordinal, long inode, FilePath path, long deletedMillis) {}

  private final NavigableSet<Entry> byOrdinal =
      new TreeSet<>(Comparator.comparingLong(Entry::ordinal));
  private final NavigableSet<Entry> byInode = new TreeSet<>(Comparator.comparingLong(Entry::inode));
  private final NavigableSet<Entry> byPath =
      new TreeSet<>(Comparator.comparing(Entry::path).thenComparingLong(Entry::ordinal));
  private final NavigableSet<Entry> byTime =
      new TreeSet<>(
          Comparator.comparingLong(Entry::deletedMillis).thenComparingLong(Entry::ordinal));
  private final List<NavigableSet<Entry>> indexes = List.of(byOrdinal, byInode, byPath, byTime);

  void add(Entry entry) {
    for (NavigableSet<Entry> index : indexes) {
      if (!index.add(entry)) {
        throw new IllegalStateException("duplicate trash entry " + entry);
      }
    }
  }

  void remove(Entry entry) {
    indexes.forEach(index -> index.remove(entry));
  }

  int size() {
    return byOrdinal.size();
  }

  @Nullable Entry ofInode(long inode) {
    Entry entry = byInode.floor(new Entry(0, inode, FilePath.ROOT, 0));
    return entry != null && entry.inode == inode ? entry : null;
  }

  @Nullable Entry newestAt(FilePath path) {
    Entry entry = byPath.floor(new Entry(Long.MAX_VALUE, 0, path, 0));
    return entry != null && entry.path.equals(path) ? entry : null;
  }

  OptionalLong oldestMillis() {
    return byTime.isEmpty() ? OptionalLong.empty() : OptionalLong.of(byTime.first().deletedMillis);
  }

  List<Entry> removeOlderThan(long wallMillis) {
    List<Entry> old = new ArrayList<>(byTime.headSet(new Entry(0, 0, FilePath.ROOT, wallMillis)));
    if (old.size() == size()) {
      indexes.forEach(NavigableSet::clear);
    } else {
      old.forEach(this::remove);
    }
    return old;
  }

  /** A view of the entries below this ordinal, newest first. */
  Iterable<Entry> before(long ordinal) {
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
        });
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      add(
          new Entry(
              source.number(), source.number(), new FilePath(source.text()), source.number()));
    }
  }
}
