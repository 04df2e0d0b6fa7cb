package io.leasefs.common.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A lock on a range of offsets, with the rules of POSIX record locks.
 *
 * @param owner any number; ranges conflict unless both their session and their owner are equal
 * @param process any number, which other owners in the same session see in a conflict
 * @param last the last offset, which is included
 */
public record LockRange(long owner, int process, Mode mode, long first, long last) {
  /** How a range is held. */
  public enum Mode {
    UNLOCKED,
    SHARED,
    EXCLUSIVE
  }

  /** Whether different owners cannot hold this range and the other at the same time. */
  public boolean excludes(LockRange other) {
    return first <= other.last
        && other.first <= last
        && mode != Mode.UNLOCKED
        && other.mode != Mode.UNLOCKED
        && (mode == Mode.EXCLUSIVE || other.mode == Mode.EXCLUSIVE);
  }

  /**
   * Returns what an owner holds after setting this range. It replaces the parts that it overlaps,
   * and merges with neighbors of the same mode.
   *
   * @param held the owner's ranges, as an earlier call returned them
   */
  public List<LockRange> applyTo(List<LockRange> held) {
    List<LockRange> result = new ArrayList<>();
    LockRange added = this;
    for (LockRange old : held) {
      if (old.last < first - 1 || old.first - 1 > last) {
        result.add(old);
      } else if (old.mode == mode) {
        added = old.between(Math.min(added.first, old.first), Math.max(added.last, old.last));
      } else {
        if (old.first < first) {
          result.add(old.between(old.first, first - 1));
        }
        if (old.last > last) {
          result.add(old.between(last + 1, old.last));
        }
      }
    }
    if (mode != Mode.UNLOCKED) {
      result.add(added);
    }
    result.sort(Comparator.comparingLong(LockRange::first));
    return List.copyOf(result);
  }

  private LockRange between(long from, long to) {
    return new LockRange(owner, process, mode, from, to);
  }
}
