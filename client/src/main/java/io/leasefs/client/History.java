package io.leasefs.client;

import com.google.common.primitives.Longs;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.history.FormerStates;
import io.leasefs.client.history.HistoryPlanner;
import io.leasefs.client.history.Plan;
import io.leasefs.client.history.RecursiveRemoval;
import io.leasefs.client.history.StepRunner;
import io.leasefs.client.history.Version;
import io.leasefs.client.history.VersionSource;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Internal;
import io.leasefs.common.api.MasterApi.Trashed;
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
import java.util.concurrent.atomic.AtomicLong;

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

  /** A plan reads each of its entries up to twice, and has up to two records for it. */
  private static final int READS_PER_ENTRY = 2;

  private final MasterCalls masters;
  private final int maxEntries;

  History(MasterCalls masters) {
    this(masters, Integer.MAX_VALUE);
  }

  private History(MasterCalls masters, int maxEntries) {
    this.masters = masters;
    this.maxEntries = maxEntries;
  }

  /**
   * For a process that has little memory to spare. The result's methods fail with INVALID_ARGUMENT
   * as soon as they have read more than a restore of that many files and directories needs.
   */
  @Internal
  public History limitedTo(int entries) {
    return new History(masters, entries);
  }

  /**
   * Returns the versions of a path that the caller may see, newest first. They include those in the
   * snapshots of ancestors and in removed directories, and follow the file through its renames. Of
   * files with the same content and attributes, only the newest is listed, but every old version
   * is.
   */
  public List<FileVersion> versions(String path) {
    List<Version> all = FormerStates.of(source(path), FilePath.parse(path));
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
    List<Version> all = FormerStates.of(source, FilePath.parse(path));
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
              ? LeaseFsException.at(path, ErrorCode.NOT_FOUND, "has no state '" + id + "'")
              : LeaseFsException.at(
                  path, ErrorCode.INVALID_ARGUMENT, "is in several snapshots named '" + id + "'"))
          .hinting("give an id that 'leasefs history' lists");
    }
    return plan(planner(source, path, target).version(found.get(0)));
  }

  /**
   * Plans to give the target the state that the path had at a time by the master's clock. In place,
   * renames are undone, and entries that are known to be newer go to the trash. Fails with
   * NOT_FOUND if nothing is kept from that time.
   */
  public RestorePlan planAt(String path, Instant time, String target) {
    return plan(planner(source(path), path, target).at(time.toEpochMilli()));
  }

  /** Returns the trash entries at and below a path that the caller may purge, newest first. */
  public List<TrashEntry> trash(String path) {
    return ownEntries(source(path), path).stream()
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

  /** Like {@link #trash}, but the entries of one recursive removal count as that of its top. */
  @Internal
  public List<Trashed> removals(String path) {
    VersionSource source = source(path);
    return RecursiveRemoval.summarize(source, ownEntries(source, path));
  }

  private static List<Version> ownEntries(VersionSource source, String path) {
    List<Version> all = new ArrayList<>(source.versions(Listing.TRASH, FilePath.parse(path)));
    all.addAll(source.versions(Listing.TRASH_BELOW, FilePath.parse(path)));
    return all.stream()
        .filter(version -> version.isWholeEntry() && version.store().own())
        .filter(version -> !version.store().kept() && version.path().isWithin(FilePath.parse(path)))
        .sorted(Version.OLDEST_FIRST.reversed())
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
    AtomicLong states = new AtomicLong();
    AtomicLong records = new AtomicLong();
    return new VersionSource(
        FilePath.parse(path),
        query -> {
          var page = masters.ask("versions of " + path, master -> master.listVersions(query));
          checkLimit(path, states.addAndGet(page.items().size()));
          return page;
        },
        query -> {
          Changes.Page page = changes(query);
          checkLimit(path, records.addAndGet(page.changes().size()) / READS_PER_ENTRY);
          return page;
        });
  }

  /** A master of the last release has made no records, like one that is not finalized. */
  private Changes.Page changes(Changes.Query query) {
    try {
      return masters.ask("changes of " + query.path(), master -> master.listChanges(query));
    } catch (LeaseFsException e) {
      if (e.reason() != ErrorReason.UNSUPPORTED) {
        throw e;
      }
      return new Changes.Page(List.of(), List.of(), query.ids(), Optional.empty());
    }
  }

  private void checkLimit(String path, long reads) {
    if (reads > (long) READS_PER_ENTRY * maxEntries) {
      throw LeaseFsException.invalid(
          path + ": has too many entries to be restored here", "use 'leasefs restore'");
    }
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
