package io.leasefs.client;

import com.google.common.primitives.Longs;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.history.HistoryPlanner;
import io.leasefs.client.history.Plan;
import io.leasefs.client.history.StepRunner;
import io.leasefs.client.history.Version;
import io.leasefs.client.history.VersionSource;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Lists and restores the versions that the trash, snapshots and versioned buckets keep. A restore
 * destroys nothing: what it replaces or removes goes to the trash, or becomes an old version.
 * Thread-safe.
 *
 * <p>Each plan has a target, which is either the path itself or another path in an existing
 * directory. In place, missing ancestors come back too.
 */
public final class History {
  /**
   * An entry of the trash.
   *
   * @param id the same as that of its {@link FileVersion}
   * @param lengthBytes for a directory, the length of all its files
   * @param entries the number of its files and directories, including itself
   */
  public record TrashEntry(
      String id, String path, boolean directory, Instant removed, long lengthBytes, long entries) {}

  private final MasterCalls masters;

  History(MasterCalls masters) {
    this.masters = masters;
  }

  /**
   * Returns the versions of a path that the caller may see, newest first. They include those in the
   * snapshots of ancestors and in removed directories. Of files with the same content and
   * attributes, only the newest is listed, but every old version is.
   */
  public List<FileVersion> versions(String path) {
    List<Version> all = source(path).all(FilePath.parse(path));
    all.sort(Version.OLDEST_FIRST.reversed());
    Set<Object> seen = new HashSet<>();
    return all.stream()
        .filter(version ->
            version.isDirectory() || seen.add(version.fileKey()) || version.store().kept())
        .map(History::describe)
        .toList();
  }

  /**
   * Plans to undo the last removal of a path, including a recursive one on a mount. Fails with
   * NOT_FOUND if neither the trash nor an old version has the path, and with ALREADY_EXISTS if the
   * target exists. In place, whole entries leave the trash; everything else is copied and stays.
   */
  public RestorePlan planUndelete(String path, String target) {
    return plan(planner(source(path), path, target).lastRemoval());
  }

  /**
   * Plans to make the target a copy of one version, or fails with NOT_FOUND.
   *
   * @param id a {@link FileVersion#id}, a {@link VersionId}, or the name of a snapshot if only one
   *     that has the path has that name
   */
  public RestorePlan planVersion(String path, String id, String target) {
    VersionSource source = source(path);
    List<Version> all = source.all(FilePath.parse(path));
    List<Version> found =
        all.stream()
            .filter(one -> idOf(one).equals(id) || hasVersionId(one, id))
            .max(Version.OLDEST_FIRST)
            .stream()
            .toList();
    if (found.isEmpty()) {
      found =
          all.stream()
              .filter(one -> one.store().isSnapshot() && one.store().root().name().equals(id))
              .toList();
    }
    if (found.size() != 1) {
      throw (found.isEmpty()
              ? LeaseFsException.at(path, ErrorCode.NOT_FOUND, "has no version '" + id + "'")
              : LeaseFsException.at(
                  path, ErrorCode.INVALID_ARGUMENT, "is in several snapshots named '" + id + "'"))
          .hinting("give an id that 'leasefs history' lists");
    }
    return plan(planner(source, path, target).version(found.get(0)));
  }

  /**
   * Plans to make the target a copy of the path as it was at a time by the master's clock. Entries
   * of the target that did not exist then go to the trash. Fails with NOT_FOUND if nothing is kept
   * from that time.
   */
  public RestorePlan planAt(String path, Instant time, String target) {
    return plan(planner(source(path), path, target).at(time.toEpochMilli()));
  }

  /** Returns the trash entries at and below a path that the caller may purge, newest first. */
  public List<TrashEntry> trash(String path) {
    VersionSource source = source(path);
    List<Version> all = new ArrayList<>(source.versions(Listing.TRASH, FilePath.parse(path)));
    all.addAll(source.versions(Listing.TRASH_BELOW, FilePath.parse(path)));
    return all.stream()
        .filter(version -> version.isWholeEntry() && version.store().own())
        .filter(version -> !version.store().kept())
        .sorted(Version.OLDEST_FIRST.reversed())
        .map(version ->
            new TrashEntry(
                idOf(version),
                version.path().text(),
                version.isDirectory(),
                Instant.ofEpochMilli(version.store().untilMillis()),
                version.node().treeBytes(),
                version.node().treeEntries()))
        .toList();
  }

  /** Permanently deletes trash entries, and returns how many of them were still there. */
  public int purge(List<TrashEntry> entries) {
    List<SmallFiles.Change> changes = entries.stream().map(History::purgeOf).toList();
    int purged = 0;
    for (List<SmallFiles.Change> batch : MasterCalls.batches(changes)) {
      for (SmallFiles.Outcome outcome : masters.send("purge trash entries", batch)) {
        if (!(outcome instanceof SmallFiles.Failed failure)) {
          purged++;
        } else if (failure.code() != ErrorCode.NOT_FOUND) {
          throw failure.toException();
        }
      }
    }
    return purged;
  }

  private static SmallFiles.Change purgeOf(TrashEntry entry) {
    Long ordinal = Longs.tryParse(entry.id());
    if (ordinal == null) {
      throw LeaseFsException.invalid("'" + entry.id() + "' is not the id of a trash entry");
    }
    return new PathChange.PurgeEntry(ordinal).at(new FilePath(entry.path()));
  }

  private VersionSource source(String path) {
    return new VersionSource(
        query -> masters.ask("versions of " + path, master -> master.listVersions(query)));
  }

  private static HistoryPlanner planner(VersionSource source, String path, String target) {
    return new HistoryPlanner(source, FilePath.parse(path), FilePath.parse(target));
  }

  private RestorePlan plan(Plan plan) {
    if (!plan.steps().isEmpty()) {
      refuseReadOnlyMirror(plan.target());
    }
    return new RestorePlan(
        plan,
        () -> new StepRunner(plan, batch -> masters.send("restore " + plan.target(), batch)).run());
  }

  /** Otherwise every entry of an existing directory would fail with a message of its own. */
  private void refuseReadOnlyMirror(FilePath target) {
    try {
      masters.ask(
          "check access to " + target, master -> master.checkAccess(target, FileMode.WRITE));
    } catch (LeaseFsException e) {
      // The target may be missing or lack write permission; the steps deal with both.
      if (e.reason() == ErrorReason.READ_ONLY_MIRROR) {
        throw e;
      }
    }
  }

  private static FileVersion describe(Version version) {
    Store store = version.store();
    if (store.isLive()) {
      return new FileVersion(
          idOf(version), FileVersion.Source.CURRENT, Optional.empty(), version.status());
    }
    FileVersion.Source source =
        store.isTrash() ? FileVersion.Source.TRASH : FileVersion.Source.SNAPSHOT;
    return new FileVersion(
        idOf(version),
        store.kept() ? FileVersion.Source.OLD_VERSION : source,
        Optional.of(Instant.ofEpochMilli(store.untilMillis())),
        version.status());
  }

  /** Several versions may have the id {@code null}, which then names the newest. */
  private static boolean hasVersionId(Version version, String id) {
    return (version.store().kept() || version.store().isLive())
        && !version.isDirectory()
        && version.status().versionId().text().equals(id);
  }

  private static String idOf(Version version) {
    Store store = version.store();
    if (store.kept()) {
      return version.status().lastingVersionId().text();
    }
    if (store.isLive()) {
      return "current";
    }
    return store.isTrash() ? Long.toString(store.entry()) : store.root().text();
  }
}
