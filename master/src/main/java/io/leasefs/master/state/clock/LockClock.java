package io.leasefs.master.state.clock;

import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The logged clock by which the locks of snapshots, schedules and versions end, and by which trash
 * entries and scheduled snapshots age. It is the sum of the time that leaders have measured on
 * their monotonic clocks.
 */
public final class LockClock {
  /** A mark is dropped if that makes nothing look younger by more than this fraction of its age. */
  private static final int PRECISION = 100;

  private final List<LockDeadlines> tables = new ArrayList<>();

  /** For some readings, the last ordinal that had been applied. Ten years leave about 3,000. */
  private final NavigableMap<Long, Long> marks = new TreeMap<>();

  private long millis;

  /** Returns a new table, which forgets at most this many ended locks with each reading. */
  public LockDeadlines newDeadlines(int endsPerReading) {
    tables.add(new LockDeadlines(this, endsPerReading));
    return tables.getLast();
  }

  /** The last logged reading. */
  public long millis() {
    return millis;
  }

  /** Whether no lock depends on this clock. */
  public boolean isIdle() {
    return tables.stream().allMatch(LockDeadlines::isEmpty);
  }

  /** Whether this reading would start or end a lock. */
  public boolean awaits(long readingMillis) {
    return tables.stream().anyMatch(table -> table.awaits(readingMillis));
  }

  /** Applies a reading that a leader took after it had applied the entry with this ordinal. */
  public void advance(long readingMillis, long readAfter) {
    millis = Math.max(millis, readingMillis);
    tables.forEach(table -> table.advance(readAfter));
  }

  /** The highest ordinal that is known to have been applied by this reading, or -1. */
  public long lastOrdinalAt(long readingMillis) {
    Map.Entry<Long, Long> mark = marks.floorEntry(readingMillis);
    return mark == null ? -1 : mark.getValue();
  }

  /** Records that the entries up to this ordinal are no younger than the last reading. */
  public void mark(long ordinal) {
    marks.merge(millis, ordinal, Math::max);
    List<Long> readings = List.copyOf(marks.keySet());
    long kept = readings.getFirst();
    for (int i = 1; i < readings.size() - 1; i++) {
      long next = readings.get(i + 1);
      if (next - kept <= (millis - next) / PRECISION) {
        marks.remove(readings.get(i));
      } else {
        kept = readings.get(i);
      }
    }
  }

  public void captureMarks(StateSnapshot snapshot) {
    snapshot.addPairs(marks);
  }

  public void readMarks(StateSource source) {
    source.pairs(marks::put);
  }
}
