package io.leasefs.master.state.snapshot.table;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.table.ScheduleRow.Taken;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/** The directories that have a snapshot schedule, and which of their snapshots expire. */
public final class ScheduleTable {
  /** What a directory's schedule asks for now. */
  public record Due(
      FileId id,
      FilePath directory,
      SnapshotTiers tiers,
      long lastMillis,
      boolean snapshot,
      Optional<FilePath> expired) {}

  /** A snapshot that has expired at this time. */
  public record Expired(FilePath snapshot, long wallMillis) {}

  /** A reader's position among the directories in which something may be due. */
  public static final class Cursor {
    private final DueIndex.Cursor snapshots = new DueIndex.Cursor();
    private final DueIndex.Cursor datedAhead = new DueIndex.Cursor();
    private final DueIndex.Cursor expiries = new DueIndex.Cursor();
  }

  public final NavigableMap<Long, ScheduleRow> rows = new TreeMap<>();

  private final DueIndex byNextSnapshot = new DueIndex();
  private final DueIndex byNextExpiry = new DueIndex();

  /** Holds negated times, because these are due before their time and not after it. */
  private final DueIndex byDatedAhead = new DueIndex();

  private final Multiset<String> users = HashMultiset.create();
  private final CoreTables core;
  private final SnapshotLocks snapshotLocks;

  public ScheduleTable(CoreTables core, SnapshotLocks snapshotLocks) {
    this.core = core;
    this.snapshotLocks = snapshotLocks;
  }

  // ---------------------------------------------------------------- reading

  /** The next directories in which something may be due: at most {@code limit} for each cause. */
  public List<FileId> nextDue(Cursor cursor, long wallMillis, int limit) {
    return Stream.of(
            byNextSnapshot.next(cursor.snapshots, wallMillis, limit),
            byDatedAhead.next(cursor.datedAhead, -wallMillis - 1, limit),
            byNextExpiry.next(cursor.expiries, wallMillis, limit))
        .flatMap(List::stream)
        .distinct()
        .sorted(Comparator.comparingLong(FileId::value))
        .toList();
  }

  /** The work that is due in a directory. A schedule pauses in the trash. */
  public Optional<Due> due(FileId id, long wallMillis) {
    ScheduleRow row = rows.get(id.value());
    if (row == null) {
      return Optional.empty();
    }
    Inode directory = core.lookup.known(id.value());
    Optional<FilePath> expired =
        expired(id, _ -> wallMillis, _ -> Long.MAX_VALUE).map(Expired::snapshot);
    return (row.isDue(wallMillis) || expired.isPresent()) && core.lookup.isVisible(directory)
        ? Optional.of(
            new Due(
                id,
                core.lookup.pathOf(directory),
                row.tiers(),
                row.lastMillis(),
                row.isDue(wallMillis),
                expired))
        : Optional.empty();
  }

  /**
   * The directory's first snapshot that has expired and is not locked.
   *
   * @param clock gives the time by which to judge a snapshot that is kept for so many milliseconds
   * @param lastOrdinal gives the highest ordinal since which the cluster has run for that long
   */
  public Optional<Expired> expired(
      FileId directory, LongUnaryOperator clock, LongUnaryOperator lastOrdinal) {
    ScheduleRow row = rows.get(directory.value());
    for (Taken taken : row == null ? List.<Taken>of() : row.expirable()) {
      long wallMillis = clock.applyAsLong(taken.expiryMillis());
      long last = lastOrdinal.applyAsLong(taken.expiryMillis());
      if (taken.isTooOld(wallMillis) && core.shared.ordinalOf(taken.id()) <= last) {
        Inode snapshot = core.lookup.known(taken.id());
        if (snapshotLocks.leftMillis(snapshot) == 0) {
          return Optional.of(new Expired(core.lookup.pathOf(snapshot), wallMillis));
        }
      }
    }
    return Optional.empty();
  }

  public boolean hasExpired(Inode snapshot, long wallMillis) {
    ScheduleRow row = rows.get(directoryOf(snapshot));
    return row != null
        && row.expirable().stream()
            .anyMatch(one -> one.id() == snapshot.id && one.isTooOld(wallMillis));
  }

  /** All directories with a schedule. Not for a request or a tick. */
  public List<FileId> directories() {
    return rows.keySet().stream().map(FileId::new).toList();
  }

  public int count() {
    return rows.size();
  }

  public int countOf(String user) {
    return users.count(user);
  }

  public Optional<SnapshotTiers> of(Inode.Directory directory) {
    return Optional.ofNullable(rows.get(directory.id)).map(ScheduleRow::tiers);
  }

  public boolean isSetOn(Inode.Directory directory) {
    return rows.containsKey(directory.id);
  }

  /** Whether the directory or one below it has a schedule. This visits all schedules. */
  public boolean isSetWithin(Inode.Directory top) {
    return rows.keySet().stream().anyMatch(id -> core.lookup.known(id).isWithin(top));
  }

  public boolean isSetByAdministrator(Inode.Directory directory) {
    ScheduleRow row = rows.get(directory.id);
    return row != null && row.user().isEmpty();
  }

  /** The directories with a schedule that are at or above a path, which need not exist. */
  public List<Inode.Directory> above(FilePath path) {
    List<Inode.Directory> found = new ArrayList<>();
    var names = path.names().iterator();
    Inode at = core.lookup.root();
    while (at instanceof Inode.Directory directory) {
      if (isSetOn(directory)) {
        found.add(directory);
      }
      at = names.hasNext() ? directory.children.get(Names.bytes(names.next())) : null;
    }
    return found;
  }

  // ---------------------------------------------------------------- changing

  /** Sets or replaces a schedule; see {@link ScheduleRow#replaced}. */
  public void set(
      Inode.Directory directory, SnapshotTiers tiers, Optional<String> user, boolean shorten) {
    ScheduleRow old = rows.get(directory.id);
    put(
        directory.id,
        old == null
            ? new ScheduleRow(tiers, user, Optional.empty(), 0, List.of())
            : old.replaced(tiers, user, shorten));
  }

  public void remove(Inode directory) {
    if (drop(directory.id)) {
      snapshotLocks.forgetSchedule(directory);
    }
  }

  /** Gives another directory a schedule that has no snapshots and is not locked. */
  public void move(Inode.Directory from, Inode.Directory to) {
    ScheduleRow row = rows.get(from.id);
    if (row != null) {
      drop(from.id);
      put(to.id, row);
      snapshotLocks.moveSchedule(from, to);
    }
  }

  /** Records the path that the directory's schedule is to protect while it is locked. */
  public void recordPath(Inode directory) {
    put(directory.id, row(directory).lockedAt(core.lookup.pathOf(directory)));
  }

  /** Records a scheduled snapshot, and returns the age at which it expires. */
  public long add(Inode.Directory directory, Inode snapshot, long wallMillis) {
    ScheduleRow row = row(directory);
    long expiryMillis = row.tiers().expiryMillisAt(wallMillis, row.lastMillis());
    put(
        directory.id,
        row.with(new Taken(snapshot.id, snapshot.createdMillis, expiryMillis), wallMillis));
    return expiryMillis;
  }

  /** Keeps a snapshot from expiring. Call it while the snapshot is still in its directory. */
  public void release(Inode snapshot) {
    ScheduleRow row = rows.get(directoryOf(snapshot));
    if (row != null) {
      put(directoryOf(snapshot), row.without(snapshot.id));
    }
  }

  private ScheduleRow row(Inode directory) {
    return Objects.requireNonNull(rows.get(directory.id));
  }

  private void put(long directory, ScheduleRow row) {
    drop(directory);
    rows.put(directory, row);
    row.user().ifPresent(users::add);
    byNextSnapshot.put(directory, row.nextMillis());
    byDatedAhead.put(directory, -row.plausibleFromMillis());
    row.expirable().stream()
        .mapToLong(one -> one.createdMillis() + one.expiryMillis())
        .min()
        .ifPresent(millis -> byNextExpiry.put(directory, millis));
  }

  private boolean drop(long directory) {
    ScheduleRow old = rows.remove(directory);
    if (old == null) {
      return false;
    }
    old.user().ifPresent(users::remove);
    byNextSnapshot.remove(directory);
    byDatedAhead.remove(directory);
    byNextExpiry.remove(directory);
    return true;
  }

  private static long directoryOf(Inode snapshot) {
    return Objects.requireNonNull(Objects.requireNonNull(snapshot.parent).parent).id;
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(new TreeMap<>(rows).entrySet()),
        (sink, entry) -> {
          sink.number(entry.getKey());
          write(sink, entry.getValue());
        });
  }

  private static void write(StateSink sink, ScheduleRow row) {
    List<SnapshotSchedule> tiers = row.tiers().tiers();
    sink.number(tiers.size());
    for (SnapshotSchedule tier : tiers) {
      sink.number(tier.intervalMillis());
      sink.number(tier.expiryMillis());
    }
    sink.number(row.lastMillis());
    sink.list(
        row.snapshots(),
        taken -> {
          sink.number(taken.id());
          sink.number(taken.expiryMillis());
        });
    sink.optional(row.user(), sink::text);
    sink.optional(row.lockedPath(), path -> sink.text(path.text()));
  }

  public void read(StateSource source) {
    source.repeatSince(11, () -> put(readDirectory(source).id, readRow(source)));
  }

  private ScheduleRow readRow(StateSource source) {
    boolean tiered = source.format() >= 13;
    List<SnapshotSchedule> list = new ArrayList<>();
    for (long left = tiered ? source.number() : 1; left > 0; left--) {
      list.add(new SnapshotSchedule(source.number(), source.number()));
    }
    SnapshotTiers tiers = new SnapshotTiers(list);
    long lastMillis = source.number();
    List<Taken> snapshots =
        source.list(() -> {
          Inode root = readDirectory(source);
          long expiryMillis = tiered ? source.number() : tiers.longestExpiryMillis();
          return new Taken(root.id, root.createdMillis, expiryMillis);
        });
    Optional<String> user = tiered ? source.optional(source::text) : Optional.empty();
    Optional<FilePath> lockedPath =
        tiered ? source.optional(source::text).map(FilePath::new) : Optional.empty();
    return new ScheduleRow(tiers, user, lockedPath, lastMillis, snapshots);
  }

  private Inode readDirectory(StateSource source) {
    return InodeCodec.directory(core.inodes, source.number());
  }
}
