package io.leasefs.common.api;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The master's interface for snapshots and clones (protocol, section 13). Both share chunks with
 * their source instead of copying data. A request with a {@link RequestId} takes effect once.
 */
public interface SnapshotApi {
  /** The entry of a directory that holds its snapshots. It exists only while there are some. */
  String DIRECTORY_NAME = ".snapshot";

  /** The maximum number of snapshots of one directory. */
  int MAX_PER_DIRECTORY = 256;

  /**
   * The maximum number of snapshots in a cluster below feature level 4. From that level on, the
   * limit is higher, and follows the leader's heap.
   */
  int MAX_SNAPSHOTS = 16_384;

  /** How a clone treats its target. */
  enum CloneMode {
    /** The target must not exist. */
    CREATE,
    /** A file at the target goes to the trash. The source must then be a file. */
    REPLACE,
    /**
     * The target is a file without chunks. It gets the source's content and keeps its id and
     * attributes. It must be SYNCED exactly if the source is, and have at least its chunk size.
     */
    INTO_EMPTY,
    /** Like {@link #CREATE}, but keeps owners, groups and times. Only for administrators. */
    PRESERVE
  }

  /**
   * One snapshot and its totals.
   *
   * @param directories includes the snapshot's root
   * @param storedBytes the size of all replicas of the chunks that count towards this snapshot. A
   *     chunk counts towards the file that wrote it, and after that towards its newest copy.
   * @param lockedMillis how much longer it is locked; 0 if it is not
   */
  record SnapshotStatus(
      FilePath directory,
      String name,
      long createdMillis,
      long files,
      long directories,
      long lengthBytes,
      long storedBytes,
      long lockedMillis) {

    /** Where the snapshot can be read. */
    public FilePath path() {
      return SnapshotApi.path(directory, name);
    }
  }

  /**
   * One difference between two states of a directory. A created or deleted directory is a single
   * difference, and a rename is a deletion and a creation.
   *
   * @param path relative to the directory; empty for the directory itself
   */
  record Difference(Kind kind, String path, boolean directory) {
    /** How the entry differs. */
    public enum Kind {
      CREATED,
      DELETED,
      /** A file's content or modification time, or the attributes of a file or directory. */
      MODIFIED
    }
  }

  /**
   * Differences in the order of a depth-first walk.
   *
   * @param next the cursor of the next page, which may follow even an empty one
   */
  record DiffPage(List<Difference> entries, Optional<String> next) {
    public DiffPage {
      entries = List.copyOf(entries);
    }
  }

  /**
   * A directory's schedule.
   *
   * @param schedule the tier with the shortest interval
   * @param snapshots how many of its snapshots will expire
   * @param lastMillis when it last took one; 0 if never
   * @param lockedMillis how much longer the schedule is locked; 0 if it is not
   * @param snapshotLockMillis how long it locks the snapshots of its longest tier; 0 if not at all
   * @param formerPath the path that a rename of this locked schedule has left unprotected, if the
   *     caller may see that path
   */
  record ScheduleStatus(
      FilePath directory,
      SnapshotSchedule schedule,
      int snapshots,
      long lastMillis,
      long lockedMillis,
      long snapshotLockMillis,
      SnapshotTiers tiers,
      Optional<FilePath> formerPath) {}

  /**
   * A request to set or replace a directory's schedule.
   *
   * @param lockMillis for how long to lock the schedule and its snapshots
   * @param shorten whether existing snapshots expire by the new tiers even if that is sooner
   */
  record ScheduleChange(
      RequestId id,
      FilePath directory,
      SnapshotTiers tiers,
      OptionalLong lockMillis,
      boolean shorten) {}

  /** A request to accept that a locked schedule is now at this directory's path. */
  record ScheduleMove(RequestId id, FilePath directory) {}

  /**
   * A request for a page of schedules.
   *
   * @param recursive includes those of the directories below that the caller may list
   * @param after the cursor from the previous page; 0 for the first page
   */
  record ScheduleQuery(FilePath directory, boolean recursive, long after) {}

  /**
   * Some schedules, in no particular order.
   *
   * @param next the cursor of the next page, which may follow even an empty one; 0 on the last page
   */
  record SchedulePage(List<ScheduleStatus> entries, long next) {
    public SchedulePage {
      entries = List.copyOf(entries);
    }
  }

  /**
   * A request for a page of {@link #matchDirectories}.
   *
   * @param path relative to the root of {@code to}; empty for that root
   * @param after the cursor from the previous page; empty for the first page
   */
  record MatchQuery(FilePath directory, String from, String to, String path, String after) {}

  /**
   * A request for a page of {@link #findSharers}.
   *
   * @param path a file, relative to the root of {@code to}
   * @param firstIndex the cursor from the previous page; 0 for the first page
   * @param excluded the full paths of files that the answer must not name
   */
  record SharerQuery(
      FilePath directory,
      Optional<String> from,
      String to,
      String path,
      int firstIndex,
      List<FilePath> excluded) {
    public static final int MAX_EXCLUDED = 128;

    public SharerQuery {
      excluded = List.copyOf(excluded);
    }
  }

  /**
   * The files that share some of a file's chunks.
   *
   * @param files their full paths in either snapshot
   * @param namedByOthers whether the answer for another file may name this one
   * @param nextIndex the cursor of the next page; 0 on the last page
   */
  record SharerPage(List<FilePath> files, boolean namedByOthers, int nextIndex) {
    public SharerPage {
      files = List.copyOf(files);
    }
  }

  /** The path of a snapshot. Throws INVALID_PATH unless the name is a valid file name. */
  static FilePath path(FilePath directory, String name) {
    if (name.isEmpty() || name.contains("/") || name.startsWith(FilePath.HIDDEN_PREFIX)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_PATH,
          "'" + name + "': not a valid snapshot name",
          "use a file name, without '/'");
    }
    return directory.child(DIRECTORY_NAME).child(name);
  }

  /** Takes a snapshot of a directory and returns the status of the snapshot's root. */
  CompletableFuture<FileStatus> createSnapshot(RequestId id, FilePath directory, String name);

  /** Deletes a snapshot permanently. */
  CompletableFuture<Void> deleteSnapshot(RequestId id, FilePath directory, String name);

  CompletableFuture<FileStatus> renameSnapshot(
      RequestId id, FilePath directory, String from, String to);

  /** Replaces the entries of a directory with those of its snapshot. */
  CompletableFuture<FileStatus> restoreSnapshot(RequestId id, FilePath directory, String name);

  /**
   * Lists snapshots in the order of their paths. An empty page is the last.
   *
   * @param recursive includes those of the directories below that the caller may list
   * @param after the path of the last snapshot of the previous page; empty for the first page
   */
  CompletableFuture<List<SnapshotStatus>> listSnapshots(
      FilePath directory, boolean recursive, String after, int limit);

  /** Compares a snapshot with another, or with the directory if {@code to} is empty. */
  CompletableFuture<DiffPage> diffSnapshots(
      FilePath directory, String from, Optional<String> to, Optional<String> cursor);

  /**
   * Compares the entries of one directory in {@code to} with those that the same directory has in
   * {@code from}, even if it was renamed in between. If {@code from} lacks it, every entry is new.
   * Either snapshot may be the older one, but both must have been taken at feature level 3.
   *
   * @param to a snapshot, or empty for the directory as it is now
   * @param path relative to the root of {@code to}; empty for that root
   * @param after the cursor from the previous page; empty for the first page
   */
  CompletableFuture<DirectoryComparison> compareDirectories(
      FilePath directory, String from, Optional<String> to, String path, String after);

  /**
   * Like {@link #compareDirectories}, but entries are also counterparts if one has replaced the
   * other. Directories at the same path always are. Files at the same path are if neither snapshot
   * has both. Counterparts report the same origin, and those that are equal may be left out. Only
   * for administrators.
   */
  CompletableFuture<DirectoryComparison> matchDirectories(MatchQuery request);

  /**
   * For each chunk of a file in {@code to}, names a file in {@code from} that contains it, or else
   * an older file in {@code to}. Following these answers therefore never leads in a circle. Only
   * for administrators.
   */
  CompletableFuture<SharerPage> findSharers(SharerQuery request);

  /** Makes a writable copy of a file or directory tree and returns the copy's status. */
  CompletableFuture<FileStatus> cloneTree(
      RequestId id, FilePath source, FilePath target, CloneMode mode);

  /** Sets or removes a directory's schedule, and returns the directory's status. */
  CompletableFuture<FileStatus> setSnapshotSchedule(
      RequestId id, FilePath directory, Optional<SnapshotSchedule> schedule);

  /** Lists the schedules at and below a directory that the caller may list, by path. */
  CompletableFuture<List<ScheduleStatus>> listSnapshotSchedules(FilePath directory);

  /** Keeps a snapshot from being deleted for at least this long, and returns its status. */
  CompletableFuture<FileStatus> lockSnapshot(
      RequestId id, FilePath directory, String name, long millis);

  /** Sets a schedule that locks its snapshots, and is itself locked for at least this long. */
  CompletableFuture<FileStatus> lockSnapshotSchedule(
      RequestId id, FilePath directory, SnapshotSchedule schedule, long millis);

  /** Needs feature level 4. Returns the directory's status. */
  CompletableFuture<FileStatus> changeSchedule(ScheduleChange request);

  /** Needs feature level 4. Returns the directory's status. */
  CompletableFuture<FileStatus> acknowledgeScheduleMove(ScheduleMove request);

  /** Like {@link #listSnapshotSchedules}, for any number of schedules. */
  CompletableFuture<SchedulePage> listSchedules(ScheduleQuery request);
}
