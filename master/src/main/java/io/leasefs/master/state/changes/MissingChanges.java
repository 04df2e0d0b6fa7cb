package io.leasefs.master.state.changes;

import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;

/** Remembers where and until when records are missing, so that a restore can say so. */
public final class MissingChanges {
  /** Beyond this, the oldest time applies to all directories. Logged entries depend on it. */
  private static final int MAX_DIRECTORIES = 16_384;

  /** The time of the last evicted record at or below each directory, least recently set first. */
  private final SequencedMap<Long, Long> below = new LinkedHashMap<>();

  /** The same for the directory's own entries. */
  private final SequencedMap<Long, Long> within = new LinkedHashMap<>();

  /** The starts and ends of the periods whose changes a restored backup has lost. */
  private final NavigableMap<Long, Long> gaps = new TreeMap<>();

  private long everywhereMillis = Long.MIN_VALUE;
  private long anywhereMillis = Long.MIN_VALUE;

  /** Whether the state at this time is unknown in the whole namespace. */
  public boolean isEverywhere(long sinceMillis) {
    Map.Entry<Long, Long> gap = gaps.floorEntry(sinceMillis);
    return everywhereMillis > sinceMillis || (gap != null && gap.getValue() > sinceMillis);
  }

  /** Whether any record from after this time has been evicted. */
  public boolean isAnywhere(long sinceMillis) {
    return anywhereMillis > sinceMillis;
  }

  /** Likewise, of a directory or of anything below it. */
  public boolean isBelow(long directory, long sinceMillis) {
    return below.getOrDefault(directory, Long.MIN_VALUE) > sinceMillis;
  }

  /** Likewise, of an entry of a directory. */
  public boolean isWithin(long directory, long sinceMillis) {
    return within.getOrDefault(directory, Long.MIN_VALUE) > sinceMillis;
  }

  /** Changes up to this time were not recorded. */
  void startAt(long wallMillis) {
    everywhereMillis = wallMillis;
  }

  /** Recording has begun by this time, whatever the inodes' times said. */
  void startedBy(long wallMillis) {
    everywhereMillis = Math.min(everywhereMillis, wallMillis);
  }

  void addGap(long fromMillis, long untilMillis) {
    gaps.merge(fromMillis, untilMillis, Math::max);
  }

  void add(ChangeRecord evicted) {
    long millis = evicted.millis();
    anywhereMillis = Math.max(anywhereMillis, millis);
    if (evicted.directory()) {
      raise(below, evicted.file(), millis);
    }
    for (ChangeRecord.Place place : evicted.places()) {
      Ancestors ancestors = place.ancestors();
      for (int i = 0; i < ancestors.size(); i++) {
        raise(below, ancestors.id(i), millis);
      }
      if (ancestors.size() > 0) {
        raise(within, ancestors.id(0), millis);
      }
    }
  }

  private void raise(SequencedMap<Long, Long> times, long directory, long millis) {
    if (millis > times.getOrDefault(directory, Long.MIN_VALUE)) {
      times.putLast(directory, millis);
    }
    if (times.size() > MAX_DIRECTORIES) {
      everywhereMillis = Math.max(everywhereMillis, times.pollFirstEntry().getValue());
    }
  }

  void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.number(everywhereMillis);
      sink.number(anywhereMillis);
      sink.pairs(gaps);
    });
    snapshot.addPairs(below);
    snapshot.addPairs(within);
  }

  void read(StateSource source) {
    everywhereMillis = source.number();
    anywhereMillis = source.number();
    source.pairs(gaps::put);
    source.pairs(below::put);
    source.pairs(within::put);
  }
}
