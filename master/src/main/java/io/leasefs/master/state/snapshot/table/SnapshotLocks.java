package io.leasefs.master.state.snapshot.table;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Streams;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.clock.LockDeadlines;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.upgrade.RuleChange;
import java.time.Duration;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;

/** The locks on snapshots and on schedules. */
public final class SnapshotLocks {
  /** Keeps the arithmetic far from an overflow. Leaders have a lower limit of their own. */
  public static final Duration MAX = Duration.ofDays(7_320);

  /** The keys are the roots of snapshots, and the directories of schedules. */
  private final LockDeadlines deadlines;

  /** For each directory whose schedule locks its snapshots, the duration that was asked for. */
  private final NavigableMap<Long, Long> lockingSchedules = new TreeMap<>();

  private final SnapshotTable snapshots;
  private final CoreTables core;

  public SnapshotLocks(CoreTables core, SnapshotTable snapshots) {
    this.snapshots = snapshots;
    this.core = core;
    this.deadlines = core.lockClock.newDeadlines(Integer.MAX_VALUE);
  }

  public boolean isEmpty() {
    return deadlines.isEmpty();
  }

  /** How long a snapshot, or the schedule of a directory, stays locked; 0 if it is not locked. */
  public long leftMillis(Inode inode) {
    return deadlines.leftMillis(inode.id);
  }

  /** How long a directory's schedule locks a snapshot that it keeps this long; 0 if not at all. */
  public long perSnapshotMillis(Inode directory, long expiryMillis) {
    return Math.min(lockingSchedules.getOrDefault(directory.id, 0L), expiryMillis);
  }

  // ---------------------------------------------------------------- refusing

  /** Throws unless a lock can last this long. */
  public void checkDuration(long millis) {
    core.level.require(RuleChange.LOCKED_SNAPSHOTS);
    if (millis < 1_000 || millis > MAX.toMillis()) {
      throw LeaseFsException.invalid("a lock must last 1s to " + DurationText.print(MAX));
    }
  }

  /** Throws if the snapshot is locked. */
  public void checkDeletable(Inode snapshot) {
    refuseIfLocked(snapshot, snapshot, ErrorCode.PERMISSION, _ -> "the snapshot");
  }

  /** Throws if the directory's schedule is locked. */
  public void checkScheduleUnlocked(Inode.Directory directory) {
    refuseIfLocked(directory, directory, ErrorCode.PERMISSION, _ -> "its snapshot schedule");
  }

  /** Throws if deleting an entry would delete a locked snapshot or schedule. */
  public void checkNoneWithin(Inode entry) {
    if (!isEmpty() && entry instanceof Inode.Directory top) {
      refuseIfScheduleIsLocked(top, top);
      checkNoScheduleBelow(top);
      snapshots
          .within(top)
          .flatMap(holder -> Streams.stream(holder.children))
          .max(Comparator.comparingLong(this::leftMillis))
          .ifPresent(
              one -> refuseIfLocked(top, one, ErrorCode.NOT_EMPTY, path -> "the snapshot " + path));
    }
  }

  /** Throws if a subdirectory has a locked schedule, which may have no snapshot yet. */
  public void checkNoScheduleBelow(Inode.Directory top) {
    if (top.usage.folders() > 1) {
      lockingSchedules.keySet().stream()
          .map(core.lookup::known)
          .filter(directory -> directory != top && directory.isWithin(top))
          .forEach(directory -> refuseIfScheduleIsLocked(top, directory));
    }
  }

  private void refuseIfScheduleIsLocked(Inode top, Inode directory) {
    refuseIfLocked(top, directory, ErrorCode.NOT_EMPTY, path -> "the snapshot schedule of " + path);
  }

  private void refuseIfLocked(
      Inode changed, Inode locked, ErrorCode code, Function<FilePath, String> description) {
    long left = leftMillis(locked);
    if (left > 0) {
      throw LeaseFsException.at(
          core.lookup.pathOf(changed).text(),
          code,
          ErrorReason.SNAPSHOT_LOCKED,
          description.apply(core.lookup.pathOf(locked))
              + " is locked for another "
              + DurationText.printRoundedUp(Duration.ofMillis(left)));
    }
  }

  // ---------------------------------------------------------------- changing

  /** Adds a lock. An existing one that lasts longer stays. */
  public void lock(Inode inode, long millis, long ordinal) {
    deadlines.lock(inode.id, millis, ordinal);
  }

  /** Locks a directory's schedule, and has it lock its snapshots from now on. */
  public void lockSchedule(Inode.Directory directory, long millis, long ordinal) {
    boolean locked = leftMillis(directory) > 0;
    lockingSchedules.merge(
        directory.id, millis, (old, _) -> locked ? Math.max(old, millis) : millis);
    lock(directory, millis, ordinal);
  }

  /** Locks a snapshot that the directory's schedule has taken, if that schedule asks for it. */
  public void lockScheduled(
      Inode.Directory directory, Inode snapshot, long expiryMillis, long ordinal) {
    long millis = perSnapshotMillis(directory, expiryMillis);
    if (millis > 0) {
      lock(snapshot, millis, ordinal);
    }
  }

  /** A schedule whose own lock has ended still locks its snapshots. */
  void moveSchedule(Inode from, Inode to) {
    Long millis = lockingSchedules.remove(from.id);
    if (millis != null) {
      lockingSchedules.put(to.id, millis);
    }
  }

  void forgetSchedule(Inode directory) {
    lockingSchedules.remove(directory.id);
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> sink.number(core.lockClock.millis()));
    deadlines.capture(snapshot);
    snapshot.add(sink -> sink.pairs(lockingSchedules));
    if (core.level.has(Feature.ELAPSED_EXPIRY)) {
      core.lockClock.captureMarks(snapshot);
    }
  }

  public void read(StateSource source) {
    if (source.format() >= 12) {
      core.lockClock.advance(source.number(), 0);
      deadlines.read(source, this::checkedDirectory);
      source.repeat(() -> lockingSchedules.put(checkedDirectory(source.number()), source.number()));
    }
    if (source.format() >= 14) {
      core.lockClock.readMarks(source);
    }
  }

  private long checkedDirectory(long id) {
    return InodeCodec.directory(core.inodes, id).id;
  }

  /** Throws if anything that is locked has been deleted, or if an index is wrong. */
  public void invariant() {
    snapshots.invariant();
    deadlines.invariant();
    for (long id : deadlines.inodes()) {
      Inode inode = core.lookup.known(id);
      boolean snapshot = inode.parent != null && inode.parent.holdsSnapshots();
      checkState(
          (snapshot || lockingSchedules.containsKey(id)) && core.lookup.isVisible(inode),
          "inode %s has lost its locked snapshot or schedule",
          id);
    }
  }
}
