package io.leasefs.chunkserver;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.ToLongFunction;

/** Reads each disk's part of a page of replicas, without reading a whole page from every disk. */
final class DiskPages {
  private static final int BATCH = 64;

  /** Lists a disk's replicas in the order of their handles. */
  interface Listing<T> {
    List<T> after(int disk, long handle, int limit);
  }

  private record Cursor(int disk, long handle) {}

  private DiskPages() {}

  /**
   * Returns a list for each disk. Together they have the {@code limit} lowest handles above {@code
   * after}, and some higher ones.
   */
  static <T> List<List<T>> read(
      int disks, Listing<T> listing, ToLongFunction<T> handle, long after, int limit) {
    List<List<T>> parts = new ArrayList<>();
    PriorityQueue<Cursor> cursors = new PriorityQueue<>(Comparator.comparingLong(Cursor::handle));
    for (int disk = 0; disk < disks; disk++) {
      parts.add(new ArrayList<>());
      cursors.add(new Cursor(disk, after));
    }
    // Nothing is missing up to the lowest cursor, and each disk has at most one batch above it.
    Set<Long> found = new HashSet<>();
    while (!cursors.isEmpty() && found.size() - disks * BATCH < limit) {
      Cursor lowest = cursors.remove();
      List<T> batch = listing.after(lowest.disk(), lowest.handle(), BATCH);
      parts.get(lowest.disk()).addAll(batch);
      batch.forEach(replica -> found.add(handle.applyAsLong(replica)));
      if (batch.size() == BATCH) {
        cursors.add(new Cursor(lowest.disk(), handle.applyAsLong(batch.getLast())));
      }
    }
    return parts;
  }
}
