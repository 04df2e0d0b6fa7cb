package io.leasefs.client;

import com.google.common.collect.Streams;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Manages versioned buckets, and the versions and locks of their files. A bucket is a top-level
 * directory, and is named by its path. Thread-safe.
 *
 * <p>Where a version id is optional, an empty one stands for the key's latest version.
 */
public final class ObjectVersions {
  /**
   * A part of a listing.
   *
   * @param prefixes the common prefixes of keys, each of which ends with the delimiter
   * @param more whether the listing may go on after the last version or prefix
   */
  public record Page(List<ObjectVersion> versions, List<String> prefixes, boolean more) {
    public Page {
      versions = List.copyOf(versions);
      prefixes = List.copyOf(prefixes);
    }
  }

  /** Names one version or marker. */
  public record Name(String path, VersionId id) {}

  private final LeaseFs fs;
  private final MasterCalls masters;

  ObjectVersions(LeaseFs fs, MasterCalls masters) {
    this.fs = fs;
    this.masters = masters;
  }

  /** Whether a path, which need not exist, is a versioned bucket or lies in one. */
  public boolean isVersioned(String path) {
    List<String> names = FilePath.parse(path).names();
    return !names.isEmpty()
        && fs.find("/" + names.get(0)).filter(ObjectVersions::isBucket).isPresent();
  }

  /** The paths of the versioned buckets; none if the caller may not list the root. */
  public List<String> buckets() {
    return Tolerated.get(
            () ->
                Streams.stream(fs.entries("/"))
                    .filter(ObjectVersions::isBucket)
                    .map(bucket -> bucket.path().text())
                    .toList(),
            ErrorCode.PERMISSION)
        .orElse(List.of());
  }

  private static boolean isBucket(FileStatus status) {
    return status.versioning().state() != Versioning.State.OFF;
  }

  /** Enables or suspends versioning. Only the bucket's owner or an administrator may. */
  public FileStatus setState(String bucket, Versioning.State state) {
    return change(
        bucket, new PathChange.SetVersioning(Optional.of(state), false, Optional.empty()));
  }

  /**
   * Turns object lock on for good, and replaces the default retention. Versioning must be enabled.
   */
  public FileStatus enableLock(String bucket, Optional<DefaultRetention> defaults) {
    return change(
        bucket, new PathChange.SetVersioning(Optional.empty(), true, Optional.of(defaults)));
  }

  /** Returns a version of a key, which may be a delete marker. */
  public Optional<ObjectVersion> find(String path, Optional<VersionId> id) {
    return ask(KeyVersions.Query.find(FilePath.parse(path), id)).versions().stream().findFirst();
  }

  /**
   * Lists the keys that have old versions or markers, in byte order. Each key's versions come
   * newest first, and include its live file. A key is a path below the bucket without the leading
   * '/'.
   *
   * @param delimiter if not empty, keys that contain it after the prefix are grouped by prefix
   * @param afterKey empty to begin with the first key
   * @param afterVersion the version of {@code afterKey} to continue after, best given as its {@link
   *     ObjectVersion#lastingId}; empty to skip that key. If that version has been deleted, the
   *     listing continues with the versions that were created before it.
   * @param limit the most versions and prefixes together; at least 1
   */
  public Page listOld(
      String bucket,
      String keyPrefix,
      String delimiter,
      String afterKey,
      Optional<VersionId> afterVersion,
      int limit) {
    if (limit < 1) {
      throw LeaseFsException.invalid("the limit of a listing must be at least 1: " + limit);
    }
    var query =
        KeyVersions.Query.list(
            FilePath.parse(bucket),
            keyPrefix,
            delimiter,
            afterKey,
            afterVersion,
            Math.min(limit, KeyVersions.MAX_PAGE));
    List<ObjectVersion> versions = new ArrayList<>();
    List<String> prefixes = new ArrayList<>();
    while (true) {
      KeyVersions.Page page = ask(query);
      versions.addAll(page.versions());
      prefixes.addAll(page.prefixes());
      int left = limit - versions.size() - prefixes.size();
      if (page.next().isEmpty() || left <= 0) {
        return new Page(versions, prefixes, page.next().isPresent());
      }
      query = query.continued(page.next().get(), Math.min(left, KeyVersions.MAX_PAGE));
    }
  }

  /** Keeps the key's live file, if any, as an old version, and returns the new delete marker. */
  public FileStatus addMarker(String path) {
    return change(path, new PathChange.DeleteVersion(Optional.empty(), false));
  }

  /**
   * Permanently deletes a version or a marker. If the key's latest version is then an old file,
   * that file returns to the path. Its missing directories are created with the mode 0700, because
   * they may have been private.
   *
   * @return false if the key has no such version
   */
  public boolean delete(String path, VersionId id, boolean bypassGovernance) {
    PathChange delete = new PathChange.DeleteVersion(Optional.of(id), bypassGovernance);
    try {
      return deleteIfPresent(path, delete);
    } catch (LeaseFsException e) {
      if (e.reason() != ErrorReason.NO_PARENT) {
        throw e;
      }
    }
    fs.mkdir(FilePath.parse(path).parent().text(), true, 0700);
    return deleteIfPresent(path, delete);
  }

  /**
   * Permanently deletes versions and markers in this order, in batches. Unlike {@link #delete}, it
   * creates no directories.
   *
   * @param onlyIfOld refuses those whose deletion would remove a live file or bring an old one back
   * @return the failure of each one that stays
   */
  public Map<Name, LeaseFsException> deleteAll(
      List<Name> names, boolean bypassGovernance, boolean onlyIfOld) {
    List<SmallFiles.Change> changes = new ArrayList<>();
    for (Name name : names) {
      PathChange delete =
          new PathChange.DeleteVersion(
              Optional.of(name.id()), bypassGovernance, onlyIfOld, Optional.empty());
      changes.add(delete.at(FilePath.parse(name.path())));
    }
    Map<Name, LeaseFsException> failures = new LinkedHashMap<>();
    Iterator<Name> next = names.iterator();
    for (List<SmallFiles.Change> batch : MasterCalls.batches(changes)) {
      for (SmallFiles.Outcome outcome : masters.send("delete versions", batch)) {
        Name name = next.next();
        if (outcome instanceof SmallFiles.Failed failed) {
          LeaseFsException failure = failed.toException();
          if (failure.reason() != ErrorReason.NO_SUCH_VERSION) {
            failures.put(name, failure);
          }
        }
      }
    }
    return failures;
  }

  private boolean deleteIfPresent(String path, PathChange delete) {
    try {
      change(path, delete);
      return true;
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.NOT_FOUND && e.reason() == ErrorReason.NO_SUCH_VERSION) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Sets or removes the retention of a version. Shortening or removing one in GOVERNANCE mode needs
   * {@code bypassGovernance}; in COMPLIANCE mode it always fails with the reason OBJECT_LOCKED.
   */
  public FileStatus setRetention(
      String path,
      Optional<VersionId> id,
      Optional<Retention> retention,
      boolean bypassGovernance) {
    return change(
        path, new PathChange.SetRetention(id, retention, masters.wallMillis(), bypassGovernance));
  }

  /** Places or releases the legal hold on a version. */
  public FileStatus setLegalHold(String path, Optional<VersionId> id, boolean on) {
    return change(path, new PathChange.SetLegalHold(id, on));
  }

  private KeyVersions.Page ask(KeyVersions.Query query) {
    return masters.counted(
        query.path(),
        () -> masters.ask("versions of " + query.path(), master -> master.listKeyVersions(query)));
  }

  private FileStatus change(String path, PathChange change) {
    return fs.apply(List.of(change.at(FilePath.parse(path)))).orElseThrow();
  }
}
