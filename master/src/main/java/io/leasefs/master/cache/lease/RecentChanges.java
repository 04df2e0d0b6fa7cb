package io.leasefs.master.cache.lease;

import io.leasefs.common.model.FilePath;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Weighs the changes that holders have lately made in each delegated directory against other
 * clients' lookups in that same directory. Watching a busy writer then does not end its delegation.
 * Reads no clock.
 */
final class RecentChanges {
  private static final int MAX_DIRECTORIES = 1_024;
  private static final int LOOKUPS_PER_CHANGE = 2;
  private static final long HALF_LIFE_NANOS = 5_000_000_000L;

  /** How many more lookups the changes in one directory outweigh. */
  private static final class Weight {
    private long lookups;
    private long halvedNanos;

    Weight(long now) {
      halvedNanos = now;
    }

    void age(long now) {
      long halvings = (now - halvedNanos) / HALF_LIFE_NANOS;
      lookups >>= Math.min(halvings, Long.SIZE - 1);
      halvedNanos += halvings * HALF_LIFE_NANOS;
    }
  }

  /** The most recently changed directory is last. */
  private final SequencedMap<FilePath, Weight> byDirectory = new LinkedHashMap<>();

  /** A holder has created, changed, locked or removed this entry. */
  void add(FilePath entry, long now) {
    Weight weight = byDirectory.computeIfAbsent(entry.parent(), _ -> new Weight(now));
    weight.age(now);
    weight.lookups += LOOKUPS_PER_CHANGE;
    byDirectory.putLast(entry.parent(), weight);
    if (byDirectory.size() > MAX_DIRECTORIES) {
      byDirectory.pollFirstEntry();
    }
  }

  /** Counts a lookup of a directory or of one of its entries. Returns whether it is outweighed. */
  boolean outweighLookup(FilePath path, long now) {
    return spend(path, now) || spend(path.parent(), now);
  }

  private boolean spend(FilePath directory, long now) {
    Weight weight = byDirectory.get(directory);
    if (weight == null) {
      return false;
    }
    weight.age(now);
    if (weight.lookups == 0) {
      return false;
    }
    weight.lookups--;
    return true;
  }
}
