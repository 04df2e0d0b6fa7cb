package io.leasefs.master.state.reads;

import com.google.common.collect.Streams;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SchedulePage;
import io.leasefs.common.api.SnapshotApi.ScheduleQuery;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.snapshot.table.ScheduleRow;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes snapshot schedules. It must not be kept beyond a read of the state. */
public final class ScheduleReads {
  /** This many entries with two longest paths each fit in one message. */
  private static final int MAX_PAGE = 256;

  private static final int MAX_VISITS_PER_PAGE = 4_096;

  /** A listing without pages has room for 512 longest paths, or for about 20,000 short ones. */
  private static final int MAX_LISTING_BYTES = 512 * (FilePath.MAX_PATH_BYTES + 100);

  private final InodeLookup lookup;
  private final SnapshotLocks snapshotLocks;
  private final ScheduleTable schedules;

  public ScheduleReads(InodeLookup lookup, SnapshotLocks snapshotLocks, ScheduleTable schedules) {
    this.lookup = lookup;
    this.snapshotLocks = snapshotLocks;
    this.schedules = schedules;
  }

  /** See {@link SnapshotApi#listSchedules}. */
  public SchedulePage page(FileAccess access, ScheduleQuery query) {
    access.checkListByName(query.directory());
    Inode.Directory top = lookup.requireDirectory(query.directory());
    Map<Long, ScheduleRow> candidates =
        query.recursive()
            ? schedules.rows.tailMap(query.after(), true)
            : schedules.rows.subMap(top.id, true, top.id, true);
    List<ScheduleStatus> found = new ArrayList<>();
    int visits = 0;
    for (Map.Entry<Long, ScheduleRow> entry : candidates.entrySet()) {
      Inode directory = lookup.known(entry.getKey());
      if (directory.isWithin(top) && access.mayFind(top, directory)) {
        found.add(status(access, directory, entry.getValue()));
      }
      if (found.size() == MAX_PAGE || ++visits == MAX_VISITS_PER_PAGE) {
        // The cursor is the first id to visit, because that of the root is 0.
        return new SchedulePage(found, directory.id + 1);
      }
    }
    return new SchedulePage(found, 0);
  }

  /** See {@link SnapshotApi#listSnapshotSchedules}. */
  public List<ScheduleStatus> list(FileAccess access, FilePath path) {
    List<ScheduleStatus> found = new ArrayList<>();
    long bytes = 0;
    long next = 0;
    do {
      SchedulePage page = page(access, new ScheduleQuery(path, /* recursive= */ true, next));
      for (ScheduleStatus one : page.entries()) {
        found.add(one);
        bytes +=
            100 + bytes(one.directory()) + one.formerPath().map(ScheduleReads::bytes).orElse(0);
      }
      if (bytes > MAX_LISTING_BYTES) {
        throw LeaseFsException.at(
            path.text(),
            ErrorCode.INVALID_ARGUMENT,
            "has too many schedules for one answer; list a subdirectory, or upgrade this client");
      }
      next = page.next();
    } while (next != 0);
    found.sort(Comparator.comparing(one -> one.directory().text()));
    return found;
  }

  /** Up to {@code limit} directories with a schedule, in the order of their ids. */
  public List<FileId> directoriesAfter(long id, int limit) {
    List<FileId> found = new ArrayList<>();
    var ids = schedules.rows.tailMap(id, false).keySet().iterator();
    while (ids.hasNext() && found.size() < limit) {
      found.add(new FileId(ids.next()));
    }
    return found;
  }

  /** Whether a rename of this directory's locked schedule has left a path unprotected. */
  public boolean hasMoved(FileId directory) {
    ScheduleRow row = schedules.rows.get(directory.value());
    return row != null && formerPath(lookup.known(directory.value()), row).isPresent();
  }

  /** Whether a mirror has put this directory's schedule aside, and nobody has acknowledged that. */
  public boolean isPutAside(FileId directory) {
    ScheduleRow row = schedules.rows.get(directory.value());
    if (row == null) {
      return false;
    }
    Inode inode = lookup.known(directory.value());
    FilePath path = lookup.pathOf(inode);
    return path.isWithin(FilePath.PUT_ASIDE)
        && lookup.isVisible(inode)
        && !row.lockedPath().equals(Optional.of(path));
  }

  /**
   * How long a schedule may lock a snapshot of its directory or of an ancestor, in place of one of
   * its own that it would keep this long. A user's schedule cannot lock the files of other users.
   */
  public long lockMillisFor(FileId scheduled, FilePath snapshot, long expiryMillis) {
    Inode directory = lookup.known(scheduled.value());
    return directory == lookup.require(snapshot.parent().parent())
            || schedules.isSetByAdministrator((Inode.Directory) directory)
        ? snapshotLocks.perSnapshotMillis(directory, expiryMillis)
        : 0;
  }

  /** How many other snapshots of this one's directory are locked and have this prefix. */
  public long otherLocked(FilePath snapshot, String prefix) {
    return Streams.stream(lookup.requireDirectory(snapshot.parent()).children)
        .filter(one -> snapshotLocks.leftMillis(one) > 0)
        .map(Inode::nameText)
        .filter(name -> name.startsWith(prefix) && !name.equals(snapshot.name()))
        .count();
  }

  /** A path is protected if an equally strong locked schedule is at or above it. */
  private Optional<FilePath> formerPath(Inode directory, ScheduleRow row) {
    return row.lockedPath()
        .filter(_ -> snapshotLocks.leftMillis(directory) > 0)
        .filter(
            path -> schedules.above(path).stream().noneMatch(one -> standsIn(one, directory, row)));
  }

  private boolean standsIn(Inode.Directory other, Inode directory, ScheduleRow row) {
    long expiryMillis = row.tiers().longestExpiryMillis();
    return snapshotLocks.leftMillis(other) > 0
        && snapshotLocks.perSnapshotMillis(other, expiryMillis)
            >= snapshotLocks.perSnapshotMillis(directory, expiryMillis)
        && schedules.of(other).orElseThrow().covers(row.tiers());
  }

  private ScheduleStatus status(FileAccess access, Inode directory, ScheduleRow row) {
    return new ScheduleStatus(
        lookup.pathOf(directory),
        row.tiers().tiers().getFirst(),
        row.snapshots().size(),
        row.lastMillis(),
        snapshotLocks.leftMillis(directory),
        snapshotLocks.perSnapshotMillis(directory, row.tiers().longestExpiryMillis()),
        row.tiers(),
        formerPath(directory, row).filter(path -> maySee(access, path)));
  }

  private boolean maySee(FileAccess access, FilePath path) {
    return access.isUnrestricted()
        || Tolerated.get(() -> lookup.findOrNull(path.parent()), ErrorCode.NOT_A_DIRECTORY)
            .filter(parent -> access.mayFind(lookup.root(), parent))
            .isPresent();
  }

  private static int bytes(FilePath path) {
    return Names.bytes(path.text()).length;
  }
}
