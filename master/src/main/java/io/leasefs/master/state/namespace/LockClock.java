package io.leasefs.master.state.namespace;

import java.util.ArrayList;
import java.util.List;

/**
 * The logged clock by which the locks of snapshots, schedules and versions end. It is the sum of
 * the time that leaders have measured on their monotonic clocks.
 */
public final class LockClock {
  private final List<LockDeadlines> tables = new ArrayList<>();
  private long millis;

  /** Returns a new table, which forgets at most this many ended locks with each reading. */
  LockDeadlines newDeadlines(int endsPerReading) {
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
}
