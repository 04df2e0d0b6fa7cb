package io.leasefs.master.state.snapshot.table;

import io.leasefs.common.model.FileId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Orders directories by the time from which something is due in them. */
final class DueIndex {
  private record Entry(long millis, long directory) {}

  private static final Entry START = new Entry(Long.MIN_VALUE, 0);

  /**
   * A reader's position. Work that cannot be done stays due, so a reader continues after it, and
   * starts again when it has seen everything that was due at its last start.
   */
  static final class Cursor {
    private Entry after = START;
    private long untilMillis;
  }

  private final Map<Long, Entry> byDirectory = new HashMap<>();
  private final NavigableSet<Entry> byTime =
      new TreeSet<>(Comparator.comparingLong(Entry::millis).thenComparingLong(Entry::directory));

  void put(long directory, long millis) {
    remove(directory);
    Entry entry = new Entry(millis, directory);
    byDirectory.put(directory, entry);
    byTime.add(entry);
  }

  void remove(long directory) {
    Entry old = byDirectory.remove(directory);
    if (old != null) {
      byTime.remove(old);
    }
  }

  /** Returns up to {@code limit} directories that are due, and advances the cursor. */
  List<FileId> next(Cursor cursor, long nowMillis, int limit) {
    if (cursor.after.equals(START)) {
      cursor.untilMillis = nowMillis;
    }
    List<FileId> found = new ArrayList<>();
    for (Entry entry : byTime.tailSet(cursor.after, false)) {
      if (entry.millis > cursor.untilMillis) {
        break;
      }
      if (found.size() == limit) {
        return found;
      }
      found.add(new FileId(entry.directory));
      cursor.after = entry;
    }
    cursor.after = START;
    return found;
  }
}
