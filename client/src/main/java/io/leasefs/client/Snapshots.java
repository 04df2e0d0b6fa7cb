package io.leasefs.client;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Manages read-only snapshots of directories. A snapshot is read like any other tree, at {@code
 * DIRECTORY/.snapshot/NAME}. Changes need the directory's owner or an administrator. Thread-safe.
 */
public final class Snapshots {
  private static final int LIST_PAGE = 1000;

  private final MasterCalls masters;

  Snapshots(MasterCalls masters) {
    this.masters = masters;
  }

  /**
   * Takes a snapshot: one instant across all files, with every write that was acknowledged before
   * the call. It copies no data, and writers in the directory pause briefly. Fails with
   * QUOTA_EXCEEDED at {@link SnapshotApi#MAX_PER_DIRECTORY}, at the cluster's limit, or when the
   * owner's share of that limit is used up.
   *
   * @return the status of the snapshot's root, whose creation time is the time of the snapshot
   */
  public FileStatus create(String directory, String name) {
    FilePath path = parse(directory, name);
    return masters.change(
        "snapshot " + path, (master, id) -> master.createSnapshot(id, path, name));
  }

  /** Deletes a snapshot permanently. Chunks that nothing else refers to are freed. */
  public void delete(String directory, String name) {
    FilePath path = parse(directory, name);
    masters.change(
        "delete a snapshot of " + path, (master, id) -> master.deleteSnapshot(id, path, name));
  }

  /**
   * Keeps everyone, administrators included, from deleting a snapshot for at least this long. It
   * cannot be undone, and an existing lock that lasts longer stays. Fails with INVALID_ARGUMENT
   * below one second, or above the masters' setting {@code snapshot.max-lock}.
   */
  public void lock(String directory, String name, Duration duration) {
    FilePath path = parse(directory, name);
    long millis = TimeUnit.MILLISECONDS.convert(duration);
    masters.change(
        "lock a snapshot of " + path, (master, id) -> master.lockSnapshot(id, path, name, millis));
  }

  /** Renames a snapshot and returns the status of its root. */
  public FileStatus rename(String directory, String from, String to) {
    FilePath path = parse(directory, to);
    return masters.change(
        "rename a snapshot of " + path, (master, id) -> master.renameSnapshot(id, path, from, to));
  }

  /**
   * Replaces the directory's entries with those of the snapshot, in one step. The former entries go
   * to the trash as {@code DIRECTORY/.before-restore}. The directory keeps its own attributes and
   * its snapshots.
   */
  public FileStatus restore(String directory, String name) {
    FilePath path = parse(directory, name);
    return masters.change(
        "restore " + path, (master, id) -> master.restoreSnapshot(id, path, name));
  }

  /** Returns the snapshots of a directory, ordered by name. */
  public List<SnapshotStatus> list(String directory) {
    return list(FilePath.parse(directory), false);
  }

  /** Returns the snapshots of a directory and of those below it that the caller may list. */
  public List<SnapshotStatus> listBelow(String directory) {
    return list(FilePath.parse(directory), true);
  }

  /**
   * Returns what has changed in the directory since a snapshot. Pages are fetched as the stream is
   * consumed, so changes made meanwhile may or may not appear.
   */
  public Stream<Difference> diff(String directory, String from) {
    return diff(parse(directory, from), from, Optional.empty());
  }

  /** Returns the differences between two snapshots of a directory. */
  public Stream<Difference> diff(String directory, String from, String to) {
    return diff(parse(directory, from), from, Optional.of(to));
  }

  /**
   * Like {@link #diff(String, String)}, but follows files and directories through renames. A file
   * that another has replaced is a deletion and a creation, and so is a renamed hard link. Fails
   * with INVALID_ARGUMENT if the snapshot was taken below feature level 3.
   */
  public Stream<SnapshotChange> changes(String directory, String from) {
    return changes(parse(directory, from), from, Optional.empty());
  }

  /** Like {@link #changes(String, String)}, between two snapshots. */
  public Stream<SnapshotChange> changes(String directory, String from, String to) {
    return changes(parse(directory, from), from, Optional.of(to));
  }

  /**
   * Has the master take and expire snapshots of the directory. Replaces an earlier schedule, but
   * fails with INVALID_ARGUMENT if that would drop one of several tiers. Existing snapshots expire
   * no sooner than before.
   */
  public void setSchedule(String directory, SnapshotSchedule schedule) {
    changeSchedule(FilePath.parse(directory), Optional.of(schedule));
  }

  /**
   * Sets a schedule that nobody can remove or weaken for at least this long. Until it is removed,
   * it {@linkplain #lock locks} each new snapshot for the same time, but not beyond its expiry.
   */
  public void setLockedSchedule(String directory, SnapshotSchedule schedule, Duration duration) {
    FilePath path = FilePath.parse(directory);
    long millis = TimeUnit.MILLISECONDS.convert(duration);
    masters.change(
        "schedule snapshots of " + path,
        (master, id) -> master.lockSnapshotSchedule(id, path, schedule, millis));
  }

  /**
   * Sets or replaces the directory's schedule. Existing snapshots expire no sooner than before, and
   * later if a new tier keeps them longer.
   */
  public void setTiers(String directory, SnapshotTiers tiers) {
    changeTiers(directory, tiers, OptionalLong.empty(), /* shorten= */ false);
  }

  /** Like {@link #setTiers}, with the locks of {@link #setLockedSchedule}. */
  public void setLockedTiers(String directory, SnapshotTiers tiers, Duration duration) {
    long millis = TimeUnit.MILLISECONDS.convert(duration);
    changeTiers(directory, tiers, OptionalLong.of(millis), /* shorten= */ false);
  }

  /**
   * Like {@link #setTiers}, but the master permanently deletes the schedule's existing snapshots as
   * soon as the new tiers do not keep them. Fails with PERMISSION if the schedule is locked.
   */
  public void shortenTiers(String directory, SnapshotTiers tiers) {
    changeTiers(directory, tiers, OptionalLong.empty(), /* shorten= */ true);
  }

  /**
   * Accepts that a rename has moved a locked schedule to this directory, which ends the warning in
   * the cluster's status. If an administrator has set the schedule, only an administrator may.
   */
  public void acknowledgeMove(String directory) {
    FilePath path = FilePath.parse(directory);
    masters.change(
        "acknowledge the move of " + path,
        (master, id) -> master.acknowledgeScheduleMove(new SnapshotApi.ScheduleMove(id, path)));
  }

  /** Removes the directory's schedule, if any. Its snapshots stay, and no longer expire. */
  public void clearSchedule(String directory) {
    changeSchedule(FilePath.parse(directory), Optional.empty());
  }

  /** Returns the schedules of a directory and of those below it that the caller may list. */
  public List<ScheduleStatus> schedules(String directory) {
    return schedules(FilePath.parse(directory), /* recursive= */ true);
  }

  /** Returns the directory's own schedule, if it has one. */
  public Optional<ScheduleStatus> schedule(String directory) {
    return schedules(FilePath.parse(directory), /* recursive= */ false).stream().findFirst();
  }

  private List<ScheduleStatus> schedules(FilePath path, boolean recursive) {
    List<ScheduleStatus> all = new ArrayList<>();
    long next = 0;
    do {
      var query = new SnapshotApi.ScheduleQuery(path, recursive, next);
      SnapshotApi.SchedulePage page =
          masters.ask("snapshot schedules of " + path, master -> master.listSchedules(query));
      all.addAll(page.entries());
      next = page.next();
    } while (next != 0);
    all.sort(Comparator.comparing(status -> status.directory().text()));
    return List.copyOf(all);
  }

  private void changeTiers(
      String directory, SnapshotTiers tiers, OptionalLong lockMillis, boolean shorten) {
    FilePath path = FilePath.parse(directory);
    masters.change(
        "schedule snapshots of " + path,
        (master, id) ->
            master.changeSchedule(
                new SnapshotApi.ScheduleChange(id, path, tiers, lockMillis, shorten)));
  }

  private void changeSchedule(FilePath path, Optional<SnapshotSchedule> schedule) {
    masters.change(
        "schedule snapshots of " + path,
        (master, id) -> master.setSnapshotSchedule(id, path, schedule));
  }

  private List<SnapshotStatus> list(FilePath directory, boolean recursive) {
    List<SnapshotStatus> all = new ArrayList<>();
    while (true) {
      String after = all.isEmpty() ? "" : all.get(all.size() - 1).path().text();
      List<SnapshotStatus> page =
          masters.ask(
              "snapshots of " + directory,
              master -> master.listSnapshots(directory, recursive, after, LIST_PAGE));
      all.addAll(page);
      if (page.size() < LIST_PAGE) {
        return List.copyOf(all);
      }
    }
  }

  private Stream<Difference> diff(FilePath directory, String from, Optional<String> to) {
    return Stream.iterate(
            Optional.of(diffPage(directory, from, to, Optional.empty())),
            Optional::isPresent,
            page ->
                page.flatMap(DiffPage::next)
                    .map(cursor -> diffPage(directory, from, to, Optional.of(cursor))))
        .flatMap(page -> page.orElseThrow().entries().stream());
  }

  private Stream<SnapshotChange> changes(FilePath directory, String from, Optional<String> to) {
    String what = "changes in " + directory;
    FilePath later = to.map(name -> SnapshotApi.path(directory, name)).orElse(directory);
    return StreamSupport.stream(
        new SnapshotChanges(
            masters.ask(what, master -> master.stat(SnapshotApi.path(directory, from))),
            masters.ask(what, master -> master.stat(later)),
            (path, after) ->
                masters.ask(
                    what, master -> master.compareDirectories(directory, from, to, path, after))),
        false);
  }

  private DiffPage diffPage(
      FilePath directory, String from, Optional<String> to, Optional<String> cursor) {
    return masters.ask(
        "differences in " + directory, master -> master.diffSnapshots(directory, from, to, cursor));
  }

  /** Returns the directory, after checking the name as typed input too. */
  private static FilePath parse(String directory, String name) {
    FilePath snapshot = FilePath.parse(SnapshotApi.path(FilePath.parse(directory), name).text());
    return snapshot.parent().parent();
  }
}
