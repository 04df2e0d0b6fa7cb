package io.leasefs.master.state.namespace;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.state.chunk.ChunkEntryCodec;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The directories that have a snapshot schedule, and which of their snapshots expire. */
public final class ScheduleTable {
  /** A listing of this many longest paths fits in one message. */
  private static final int MAX_SCHEDULES = 512;

  /** What a directory's schedule asks for now. */
  public record Due(
      FileId id,
      FilePath directory,
      SnapshotSchedule schedule,
      boolean snapshot,
      Optional<FilePath> expired) {}

  /** The ids of the snapshots are in the order in which they were taken. */
  private record Row(SnapshotSchedule schedule, long lastMillis, List<Long> snapshots) {
    /** Once per multiple of the interval. A time far ahead came from a wrong clock. */
    boolean isDue(long wallMillis) {
      long intervals =
          wallMillis / schedule.intervalMillis() - lastMillis / schedule.intervalMillis();
      return lastMillis == 0 || intervals > 0 || intervals < -1;
    }

    boolean isTooOld(Inode snapshot, long wallMillis) {
      return wallMillis - snapshot.createdMillis >= schedule.expiryMillis();
    }
  }

  private final SortedMap<Long, Row> rows = new TreeMap<>();
  private final Namespace namespace;

  ScheduleTable(Namespace namespace) {
    this.namespace = namespace;
  }

  /** See {@link SnapshotApi#listSnapshotSchedules}. */
  public List<SnapshotApi.ScheduleStatus> list(FileAccess access, FilePath path) {
    access.checkList(path);
    Inode.Directory top = namespace.requireDirectory(path);
    List<SnapshotApi.ScheduleStatus> found = new ArrayList<>();
    rows.forEach(
        (id, row) -> {
          Inode directory = namespace.known(id);
          if (directory.isWithin(top)
              && (access.isUnrestricted() || access.mayAccess(directory, FileAccess.LIST))) {
            found.add(
                new SnapshotApi.ScheduleStatus(
                    namespace.pathOf(directory),
                    row.schedule(),
                    row.snapshots().size(),
                    row.lastMillis(),
                    namespace.snapshotLocks().leftMillis(directory),
                    namespace.snapshotLocks().perSnapshotMillis(directory, row.schedule())));
          }
        });
    found.sort(Comparator.comparing(one -> one.directory().text()));
    return found;
  }

  /** The work that is due in a directory. A schedule pauses in the trash. */
  public Optional<Due> due(FileId id, long wallMillis) {
    Row row = rows.get(id.value());
    if (row == null) {
      return Optional.empty();
    }
    Inode directory = namespace.known(id.value());
    // One that is locked, or that a wrong clock dated ahead, must not hold up the others.
    Optional<FilePath> expired =
        expirable(row)
            .filter(snapshot -> snapshot.createdMillis <= wallMillis)
            .takeWhile(snapshot -> row.isTooOld(snapshot, wallMillis))
            .filter(snapshot -> namespace.snapshotLocks().leftMillis(snapshot) == 0)
            .findFirst()
            .map(namespace::pathOf);
    return (row.isDue(wallMillis) || expired.isPresent())
            && namespace.placeOf(directory) == FileEntry.Place.VISIBLE
        ? Optional.of(
            new Due(
                id, namespace.pathOf(directory), row.schedule(), row.isDue(wallMillis), expired))
        : Optional.empty();
  }

  public List<FileId> directories() {
    return rows.keySet().stream().map(FileId::new).toList();
  }

  /** Sets or replaces a schedule. A rejection has changed nothing. */
  public void set(Inode.Directory directory, SnapshotSchedule schedule) {
    if (rows.size() >= MAX_SCHEDULES && !rows.containsKey(directory.id)) {
      throw LeaseFsException.at(
          namespace.pathOf(directory).text(),
          ErrorCode.QUOTA_EXCEEDED,
          MAX_SCHEDULES + " directories have a schedule already; set one on a common ancestor");
    }
    rows.merge(
        directory.id,
        new Row(schedule, 0, List.of()),
        (old, _) -> new Row(schedule, old.lastMillis(), old.snapshots()));
  }

  public void remove(Inode directory) {
    if (rows.remove(directory.id) != null) {
      namespace.snapshotLocks().forgetSchedule(directory);
    }
  }

  Optional<SnapshotSchedule> of(Inode.Directory directory) {
    return Optional.ofNullable(rows.get(directory.id)).map(Row::schedule);
  }

  boolean isSetOn(Inode.Directory directory) {
    return rows.containsKey(directory.id);
  }

  /** Records a scheduled snapshot. */
  public void add(Inode.Directory directory, Inode snapshot, long wallMillis) {
    rows.computeIfPresent(
        directory.id,
        (_, row) ->
            new Row(
                row.schedule(),
                wallMillis,
                Stream.concat(row.snapshots().stream(), Stream.of(snapshot.id)).toList()));
  }

  /** Keeps a snapshot from expiring. Call it while the snapshot is still in its directory. */
  public void release(Inode snapshot) {
    rows.computeIfPresent(
        directoryOf(snapshot),
        (_, row) ->
            new Row(
                row.schedule(),
                row.lastMillis(),
                row.snapshots().stream().filter(id -> id != snapshot.id).toList()));
  }

  public boolean hasExpired(Inode snapshot, long wallMillis) {
    Row row = rows.get(directoryOf(snapshot));
    return row != null
        && row.isTooOld(snapshot, wallMillis)
        && expirable(row).anyMatch(one -> one.id == snapshot.id);
  }

  /** The newest never expires, so that one is left while no other can be taken. */
  private Stream<Inode> expirable(Row row) {
    return row.snapshots().stream()
        .limit(Math.max(0, row.snapshots().size() - 1))
        .map(namespace::known);
  }

  private static long directoryOf(Inode snapshot) {
    return Objects.requireNonNull(Objects.requireNonNull(snapshot.parent).parent).id;
  }

  void capture(StateSnapshot snapshot) {
    if (namespace.has(Feature.SNAPSHOT_SCHEDULES)) {
      snapshot.addList(
          new ArrayList<>(new TreeMap<>(rows).entrySet()),
          (sink, entry) -> {
            Row row = entry.getValue();
            sink.number(entry.getKey());
            sink.number(row.schedule().intervalMillis());
            sink.number(row.schedule().expiryMillis());
            sink.number(row.lastMillis());
            ChunkEntryCodec.writeList(sink, row.snapshots(), sink::number);
          });
    }
  }

  void read(StateSource source) {
    for (long left = source.format() >= 11 ? source.number() : 0; left > 0; left--) {
      rows.put(
          readDirectory(source),
          new Row(
              new SnapshotSchedule(source.number(), source.number()),
              source.number(),
              ChunkEntryCodec.readList(source, this::readDirectory)));
    }
  }

  private long readDirectory(StateSource source) {
    return InodeCodec.directory(namespace.inodes, source.number()).id;
  }
}
