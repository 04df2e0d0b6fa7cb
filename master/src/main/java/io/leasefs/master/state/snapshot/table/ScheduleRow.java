package io.leasefs.master.state.snapshot.table;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One directory's schedule and the snapshots that it will expire.
 *
 * @param user who has set it; empty for an administrator, and if it is from below feature level 4
 * @param lockedPath where it was when it was locked, or when a move was last acknowledged
 * @param snapshots in the order in which they were taken
 */
public record ScheduleRow(
    SnapshotTiers tiers,
    Optional<String> user,
    Optional<FilePath> lockedPath,
    long lastMillis,
    List<Taken> snapshots) {
  /** A snapshot, and the age at which it expires. */
  record Taken(long id, long createdMillis, long expiryMillis) {
    boolean isTooOld(long wallMillis) {
      return wallMillis - createdMillis >= expiryMillis;
    }
  }

  boolean isDue(long wallMillis) {
    return tiers.expiryMillisAt(wallMillis, lastMillis) > 0;
  }

  /** The time from which the next snapshot is due. */
  long nextMillis() {
    return lastMillis == 0 ? Long.MIN_VALUE + 1 : starts(1).min(Long::compare).orElseThrow();
  }

  /** The time before which a snapshot is due because the last one is dated too far ahead. */
  long plausibleFromMillis() {
    return starts(-1).max(Long::compare).orElseThrow();
  }

  /** For each tier, the start of the interval that is this many after that of the last snapshot. */
  private Stream<Long> starts(int intervals) {
    return tiers.tiers().stream()
        .map(SnapshotSchedule::intervalMillis)
        .map(interval -> (lastMillis / interval + intervals) * interval);
  }

  /** The newest never expires, so that one is left while no other can be taken. */
  List<Taken> expirable() {
    return snapshots.subList(0, Math.max(0, snapshots.size() - 1));
  }

  /**
   * Gives each snapshot the expiry that the new tiers would have given it, if that is later or if
   * {@code shorten} is set. Otherwise only tiers that add something count, so that repeating a
   * request changes nothing.
   */
  ScheduleRow replaced(SnapshotTiers next, Optional<String> nextUser, boolean shorten) {
    List<SnapshotSchedule> applied =
        next.tiers().stream().filter(tier -> shorten || !tiers.covers(tier)).toList();
    if (applied.isEmpty()) {
      return new ScheduleRow(next, nextUser, lockedPath, lastMillis, snapshots);
    }
    SnapshotTiers added = new SnapshotTiers(applied);
    long shortest = next.tiers().getFirst().expiryMillis();
    List<Taken> changed = new ArrayList<>();
    long previous = 0;
    for (Taken one : snapshots) {
      long least = shorten ? shortest : one.expiryMillis;
      long expiry = Math.max(least, added.expiryMillisAt(one.createdMillis, previous));
      changed.add(new Taken(one.id, one.createdMillis, expiry));
      previous = one.createdMillis;
    }
    return new ScheduleRow(next, nextUser, lockedPath, lastMillis, List.copyOf(changed));
  }

  ScheduleRow with(Taken snapshot, long wallMillis) {
    List<Taken> all = Stream.concat(snapshots.stream(), Stream.of(snapshot)).toList();
    return new ScheduleRow(tiers, user, lockedPath, wallMillis, all);
  }

  ScheduleRow without(long snapshot) {
    List<Taken> rest = snapshots.stream().filter(one -> one.id != snapshot).toList();
    return new ScheduleRow(tiers, user, lockedPath, lastMillis, rest);
  }

  ScheduleRow lockedAt(FilePath path) {
    return new ScheduleRow(tiers, user, Optional.of(path), lastMillis, snapshots);
  }
}
