package io.leasefs.master.state.changes;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Remembers where and until when records are missing, so that a restore can say so. */
public final class MissingChanges {
  /** Beyond this, the oldest time applies to all directories. Logged entries depend on it. */
  private static final int MAX_DIRECTORIES = 16_384;

  private static final int MAX_GAPS = 1_000;

  /** A request may wait this long at its leader between getting its time and being logged. */
  private static final long MAX_SKEW_MILLIS = 120_000;

  /** The time of the last evicted record at or below each directory, least recently set first. */
  private final SequencedMap<Long, Long> below = new LinkedHashMap<>();

  /** The same for the directory's own entries. */
  private final SequencedMap<Long, Long> within = new LinkedHashMap<>();

  /** The periods that a restored backup has lost, or that the clocks have passed through twice. */
  private final RangeSet<Long> gaps = TreeRangeSet.create();

  /** The highest time of any record so far. */
  private long latestMillis;

  /** The term of the last record, and the highest time of a record in the terms before it. */
  private long lastTerm;

  private long formerTermsMillis;

  /** If the clock has gone back and has not reached that time again, the lowest that it showed. */
  private long behindMillis = Long.MAX_VALUE;

  /** The last time to which the changes of a delegation's holder were moved forward. */
  private long holdersFloorMillis;

  /** The most by which a record was dated later than the time that it has left in its inode. */
  private long maxShiftMillis;

  private long everywhereMillis = Long.MIN_VALUE;
  private long anywhereMillis = Long.MIN_VALUE;

  /** Whether the state at this time is unknown in the whole namespace. */
  public boolean isEverywhere(long sinceMillis) {
    return everywhereMillis > sinceMillis
        || sinceMillis >= behindMillis
        || gaps.contains(sinceMillis);
  }

  /** Whether a file with this change time may have lost a record from after the other time. */
  public boolean isOfFile(long changedMillis, long sinceMillis) {
    return anywhereMillis > sinceMillis && changedMillis + maxShiftMillis > sinceMillis;
  }

  /** Whether a later record of a directory, or of anything below it, has been evicted. */
  public boolean isBelow(long directory, long sinceMillis) {
    return below.getOrDefault(directory, Long.MIN_VALUE) > sinceMillis;
  }

  /** Likewise, of an entry of a directory. */
  public boolean isWithin(long directory, long sinceMillis) {
    return within.getOrDefault(directory, Long.MIN_VALUE) > sinceMillis;
  }

  /** The time of the newest record. */
  public long latestMillis() {
    return latestMillis;
  }

  /** A change at this time has no record. Only the root of a new cluster has the time 0. */
  void unrecorded(long wallMillis) {
    if (wallMillis > 0) {
      everywhereMillis = Math.max(everywhereMillis, wallMillis);
    }
  }

  /**
   * Returns the time for a new record or snapshot. If its leader's time is a little behind an
   * earlier record, it gets that record's time, so that a restore never keeps it and undoes the
   * earlier one.
   */
  public long inOrder(long millis, long leaderMillis) {
    if (leaderMillis < latestMillis - MAX_SKEW_MILLIS) {
      return millis;
    }
    boolean behind = leaderMillis < latestMillis;
    if (behind && millis != leaderMillis) {
      holdersFloorMillis = latestMillis;
    }
    long ordered = Math.max(millis, behind ? latestMillis : holdersFloorMillis);
    maxShiftMillis = Math.max(maxShiftMillis, ordered - millis);
    return ordered;
  }

  /** Call for each new record, with the time of the leader that has proposed it. */
  void dated(long millis, long term) {
    if (latestMillis == 0) {
      // In old checkpoints, an inode's time can be one that a user has set in the future.
      everywhereMillis = Math.min(everywhereMillis, millis + MAX_SKEW_MILLIS);
    }
    if (term != lastTerm) {
      lastTerm = term;
      formerTermsMillis = latestMillis;
    }
    if (millis > latestMillis) {
      addGap(behindMillis, millis);
      behindMillis = Long.MAX_VALUE;
      latestMillis = millis;
    } else if (millis < Math.max(formerTermsMillis, latestMillis - MAX_SKEW_MILLIS)) {
      behindMillis = Math.min(behindMillis, millis);
    }
  }

  /** The changes between the last record and this time are lost. */
  void resumeAt(long wallMillis) {
    addGap(latestMillis, wallMillis);
  }

  private void addGap(long fromMillis, long untilMillis) {
    if (fromMillis >= untilMillis) {
      return;
    }
    gaps.add(Range.closedOpen(fromMillis, untilMillis));
    if (gaps.asRanges().size() > MAX_GAPS) {
      Range<Long> oldest = gaps.asRanges().iterator().next();
      gaps.remove(oldest);
      everywhereMillis = Math.max(everywhereMillis, oldest.upperEndpoint());
    }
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
      sink.number(latestMillis);
      sink.number(behindMillis);
      sink.number(lastTerm);
      sink.number(formerTermsMillis);
      sink.number(holdersFloorMillis);
      sink.number(maxShiftMillis);
      sink.list(
          gaps.asRanges(),
          gap -> {
            sink.number(gap.lowerEndpoint());
            sink.number(gap.upperEndpoint());
          });
    });
    snapshot.addPairs(below);
    snapshot.addPairs(within);
  }

  void read(StateSource source) {
    everywhereMillis = source.number();
    anywhereMillis = source.number();
    latestMillis = source.number();
    behindMillis = source.number();
    lastTerm = source.number();
    formerTermsMillis = source.number();
    holdersFloorMillis = source.number();
    maxShiftMillis = source.number();
    source.pairs(this::addGap);
    source.pairs(below::put);
    source.pairs(within::put);
  }
}
