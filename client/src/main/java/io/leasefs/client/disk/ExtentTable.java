package io.leasefs.client.disk;

import com.google.common.collect.Iterables;
import io.leasefs.client.disk.Segment.Extent;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Knows what the cache holds, and decides what it gives up. Thread-safe; does no I/O.
 *
 * <p>A full cache evicts only idle segments, and otherwise takes nothing new. If it evicted the
 * least recently used one, a job that reads twice its size in shuffled passes would get 15 % hits
 * instead of 50 %.
 */
final class ExtentTable {
  /** Two reads of a file in such a job are at most two passes, or four cache sizes, apart. */
  private static final int IDLE_CACHE_SIZES = 4;

  private static final long IDLE_MILLIS = TimeUnit.DAYS.toMillis(1);

  private final long capacityBytes;
  private final long maxExtents;

  /** No extent lies within another, so the last one that begins before an offset ends last. */
  private final TreeMap<Key, Extent> extents = new TreeMap<>();

  /** The least recently used first. */
  private final Set<Segment> segments = new LinkedHashSet<>();

  private final Set<Segment> damaged = new LinkedHashSet<>();
  private long usedBytes;

  /** Includes the extents that only their segments still list. */
  private long extentCount;

  /** The bytes of all hits and misses. */
  private long traffic;

  ExtentTable(long capacityBytes, long maxExtents) {
    this.capacityBytes = capacityBytes;
    this.maxExtents = maxExtents;
  }

  synchronized long usedBytes() {
    return usedBytes;
  }

  /** Returns the extents that hold a range, in order. It is empty if any byte is missing. */
  synchronized List<Extent> find(Key from, long end) {
    List<Extent> found = new ArrayList<>();
    for (long at = from.offset(); at < end; ) {
      Map.Entry<Key, Extent> entry = extents.floorEntry(from.at(at));
      if (entry == null || !entry.getKey().hasContentOf(from) || entry.getValue().end() <= at) {
        return List.of();
      }
      found.add(entry.getValue());
      at = entry.getValue().end();
    }
    return List.copyOf(found);
  }

  synchronized void add(Segment segment) {
    segments.add(segment);
    segment.usedAtMillis = segment.number;
    segment.usedAtTraffic = traffic;
    charge(segment, Segment.OVERHEAD_BYTES);
  }

  synchronized void charge(Segment segment, long bytes) {
    segment.chargedBytes += bytes;
    usedBytes += bytes;
  }

  /** Enters an extent, in place of those within it. */
  synchronized void add(Extent extent) {
    extentCount++;
    Key key = extent.key();
    extents.subMap(key, key.at(extent.end())).values().removeIf(old -> old.end() <= extent.end());
    if (find(key, extent.end()).size() != 1) {
      extents.put(key, extent);
    }
  }

  synchronized void remove(Segment segment) {
    segments.remove(segment);
    damaged.remove(segment);
    segment.extents.forEach(extent -> extents.remove(extent.key(), extent));
    extentCount -= segment.extents.size();
    usedBytes -= segment.chargedBytes;
  }

  /** Forgets an extent that could not be read. Its segment is the next to be evicted. */
  synchronized void unreadable(Extent extent) {
    if (extents.remove(extent.key(), extent)) {
      damaged.add(extent.segment());
    }
  }

  /** A segment is in use while a quarter of it is read, so one small file cannot keep it. */
  synchronized void hit(Segment segment, long bytes, long nowMillis) {
    traffic += bytes;
    segment.recentHitBytes += bytes;
    if (segment.recentHitBytes >= (segment.chargedBytes - Segment.OVERHEAD_BYTES) / 4
        && segments.remove(segment)) {
      segments.add(segment);
      segment.recentHitBytes = 0;
      segment.usedAtMillis = nowMillis;
      segment.usedAtTraffic = traffic;
    }
  }

  /** Counts a miss, and returns whether there is room for its bytes, or room can be made. */
  synchronized boolean missed(int bytes, long nowMillis) {
    traffic += bytes;
    return hasRoom(Segment.storedBytes(bytes)) || evictable(nowMillis) != null;
  }

  /** Whether one more extent fits, even if it needs a new segment. */
  synchronized boolean hasRoom(long bytes) {
    return usedBytes + Segment.OVERHEAD_BYTES + bytes <= capacityBytes && extentCount < maxExtents;
  }

  /** Returns the oldest segment if the cache exceeds a limit, as when that has been lowered. */
  synchronized @Nullable Segment surplus() {
    boolean exceeds = usedBytes > capacityBytes || extentCount > maxExtents;
    return exceeds ? Iterables.getFirst(segments, null) : null;
  }

  synchronized @Nullable Segment evictable(long nowMillis) {
    Segment oldest = Iterables.getFirst(segments, null);
    boolean idle =
        oldest != null
            && (traffic - oldest.usedAtTraffic > IDLE_CACHE_SIZES * usedBytes
                || nowMillis - oldest.usedAtMillis > IDLE_MILLIS);
    return Iterables.getFirst(damaged, idle ? oldest : null);
  }
}
