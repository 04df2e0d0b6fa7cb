package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Adds delete markers and deletes versions. A marker needs no directory, so the key's directories
 * are pruned when its file leaves the live tree, and created again when an old version returns.
 */
final class VersionDeletion {
  private final LeaseFs fs;
  private final ObjectLookup lookup;
  private final ImplicitDirectories directories;

  VersionDeletion(LeaseFs fs, ObjectLookup lookup, ImplicitDirectories directories) {
    this.fs = fs;
    this.lookup = lookup;
    this.directories = directories;
  }

  /** Returns empty if the caller must try again. */
  Optional<Deletion> attempt(ObjectKey key, DeleteCondition condition, boolean bypassGovernance) {
    Optional<ObjectVersion> found = lookup.version(key);
    if (found.isEmpty() && lookup.isAliasOfNull(key)) {
      return Optional.of(Deletion.of(key));
    }
    Optional<FileStatus> live =
        found.filter(it -> it.latest() && !it.marker()).map(ObjectVersion::status);
    List<PathChange.At> changes = new ArrayList<>();
    Optional<VersionId> target = key.version();
    if (!condition.isNone()) {
      if (found.isEmpty()) {
        return Optional.of(Deletion.of(key));
      }
      if (found.get().marker()) {
        throw S3Exception.preconditionFailed();
      }
      StoredObject object = lookup.readable(key, found.get().status());
      condition.check(object);
      changes.add(GuardedChanges.unchanged(object.status(), key.address(object.status())));
      // The id "null" may name another file by the time of the change.
      target = target.map(_ -> object.status().lastingVersionId());
    } else if (target.isEmpty() && live.isEmpty() && isDirectoryOrLink(key)) {
      return Optional.of(Deletion.of(key));
    }
    changes.add(
        new PathChange.DeleteVersion(target, bypassGovernance).at(FilePath.parse(key.path())));

    try {
      live.ifPresent(directories::prepareDelete);
      Optional<FileStatus> result = applyCreatingDirectories(key, changes);
      // Even a version that was old at the lookup may have become the live file since.
      directories.prune(key.parent());
      return Optional.of(
          target.isEmpty()
              ? Deletion.ofNewMarker(result.map(FileStatus::versionId))
              : new Deletion(key.version(), found.filter(ObjectVersion::marker).isPresent()));
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.NO_SUCH_VERSION) {
        return Optional.of(Deletion.of(key));
      }
      if (Lookups.isOccupied(failure) || failure.code() == ErrorCode.NOT_A_DIRECTORY) {
        throw S3Error.KEY_CONFLICT.exception(
            "The version below this marker cannot become current while a file or directory is in its way.");
      }
      if (failure.reason() == ErrorReason.CONDITION_FAILED
          || failure.code() == ErrorCode.NOT_FOUND) {
        Lookups.requireBucket(fs, key.bucket());
        return Optional.empty();
      }
      throw failure;
    }
  }

  private boolean isDirectoryOrLink(ObjectKey key) {
    return Lookups.find(fs, key.path())
        .filter(it -> it.isDirectory() || it.isSymlink())
        .isPresent();
  }

  private Optional<FileStatus> applyCreatingDirectories(
      ObjectKey key, List<PathChange.At> changes) {
    try {
      return fs.apply(changes);
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.NO_PARENT) {
        throw failure;
      }
    }
    try {
      directories.create(directories.nearest(key), key.parent());
      return fs.apply(changes);
    } finally {
      // They stay empty if no version has returned.
      directories.prune(key.parent());
    }
  }
}
