package io.leasefs.master.state.namespace;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Sets;
import com.google.common.collect.Streams;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * The locks on snapshots and on schedules, and the logged clock by which they end.
 *
 * <p>The clock is the sum of the time that leaders have measured on their monotonic clocks. Its
 * last logged reading is some seconds old, so a lock that counted from there would end early. A
 * lock therefore starts with the first reading that was taken after the lock had been applied.
 */
public final class SnapshotLocks {
  /** Keeps the arithmetic far from an overflow. Leaders have a lower limit of their own. */
  public static final Duration MAX = Duration.ofDays(7_320);

  /** A duration that has yet to start, and the ordinal of the entry that asked for it. */
  private record Request(long millis, long ordinal) {}

  private record End(long millis, long inode) {}

  // The keys are the roots of snapshots, and the directories of schedules.
  private final NavigableMap<Long, Request> requested = new TreeMap<>();
  private final NavigableMap<Long, End> running = new TreeMap<>();
  private final NavigableSet<End> ends =
      new TreeSet<>(Comparator.comparingLong(End::millis).thenComparingLong(End::inode));

  /** For each directory whose schedule locks its snapshots, the duration that was asked for. */
  private final NavigableMap<Long, Long> lockingSchedules = new TreeMap<>();

  private final Namespace namespace;
  private long clockMillis;

  SnapshotLocks(Namespace namespace) {
    this.namespace = namespace;
  }

  public boolean isEmpty() {
    return requested.isEmpty() && running.isEmpty();
  }

  public long clockMillis() {
    return clockMillis;
  }

  /** Whether this reading of the clock would start or end a lock. */
  public boolean awaits(long readingMillis) {
    return !requested.isEmpty() || (!ends.isEmpty() && ends.first().millis <= readingMillis);
  }

  /** How long a snapshot, or the schedule of a directory, stays locked; 0 if it is not locked. */
  public long leftMillis(Inode inode) {
    Request request = requested.get(inode.id);
    End end = running.get(inode.id);
    return Math.max(
        request == null ? 0 : request.millis, end == null ? 0 : end.millis - clockMillis);
  }

  /** How long a directory's schedule locks a snapshot that it keeps this long; 0 if not at all. */
  long perSnapshotMillis(Inode directory, long expiryMillis) {
    return Math.min(lockingSchedules.getOrDefault(directory.id, 0L), expiryMillis);
  }

  // ---------------------------------------------------------------- refusing

  /** Throws unless a lock can last this long. */
  public void checkDuration(long millis) {
    namespace.featureLevel().require(Feature.LOCKED_SNAPSHOTS);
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
  void checkNoneWithin(Inode entry) {
    if (!isEmpty() && entry instanceof Inode.Directory top) {
      refuseIfScheduleIsLocked(top, top);
      checkNoScheduleBelow(top);
      namespace
          .snapshots()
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
          .map(namespace::known)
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
          namespace.pathOf(changed).text(),
          code,
          ErrorReason.SNAPSHOT_LOCKED,
          description.apply(namespace.pathOf(locked))
              + " is locked for another "
              + DurationText.printRoundedUp(Duration.ofMillis(left)));
    }
  }

  // ---------------------------------------------------------------- changing

  /** Adds a lock. An existing one that lasts longer stays. */
  public void lock(Inode inode, long millis, long ordinal) {
    requested.merge(
        inode.id,
        new Request(millis, ordinal),
        (old, _) -> new Request(Math.max(old.millis, millis), ordinal));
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

  /** Applies a reading that a leader took after it had applied the entry with this ordinal. */
  public void advance(long readingMillis, long readAfter) {
    clockMillis = Math.max(clockMillis, readingMillis);
    requested.forEach(
        (inode, request) -> {
          if (request.ordinal <= readAfter) {
            extend(inode, clockMillis + request.millis);
          }
        });
    requested.values().removeIf(request -> request.ordinal <= readAfter);
    while (!ends.isEmpty() && ends.first().millis <= clockMillis) {
      running.remove(ends.removeFirst().inode);
    }
  }

  private void extend(long inode, long endMillis) {
    End end = new End(endMillis, inode);
    End old = running.getOrDefault(inode, end);
    if (old.millis <= endMillis) {
      ends.remove(old);
      ends.add(end);
      running.put(inode, end);
    }
  }

  // ---------------------------------------------------------------- checkpoint

  void capture(StateSnapshot snapshot) {
    if (namespace.has(Feature.LOCKED_SNAPSHOTS)) {
      snapshot.add(this::write);
    }
  }

  private void write(StateSink sink) {
    sink.number(clockMillis);
    write(sink, running, end -> sink.number(end.millis));
    write(
        sink,
        requested,
        request -> {
          sink.number(request.millis);
          sink.number(request.ordinal);
        });
    write(sink, lockingSchedules, sink::number);
  }

  private static <T> void write(StateSink sink, Map<Long, T> rows, Consumer<T> writer) {
    sink.number(rows.size());
    rows.forEach(
        (inode, row) -> {
          sink.number(inode);
          writer.accept(row);
        });
  }

  void read(StateSource source) {
    if (source.format() >= 12) {
      clockMillis = source.number();
      read(source, inode -> extend(inode, source.number()));
      read(source, inode -> requested.put(inode, new Request(source.number(), source.number())));
      read(source, inode -> lockingSchedules.put(inode, source.number()));
    }
  }

  private void read(StateSource source, LongConsumer reader) {
    for (long left = source.number(); left > 0; left--) {
      reader.accept(InodeCodec.directory(namespace.inodes, source.number()).id);
    }
  }

  /** Throws if anything that is locked has been deleted, or if an index is wrong. */
  void invariant() {
    namespace.snapshots().invariant();
    checkState(ends.equals(new HashSet<>(running.values())), "%s, but %s", running, ends);
    for (long id : Sets.union(requested.keySet(), running.keySet())) {
      Inode inode = namespace.known(id);
      boolean snapshot = inode.parent != null && inode.parent.holdsSnapshots();
      checkState(
          (snapshot || lockingSchedules.containsKey(id))
              && namespace.placeOf(inode) == FileEntry.Place.VISIBLE,
          "inode %s has lost its locked snapshot or schedule",
          id);
    }
  }
}
