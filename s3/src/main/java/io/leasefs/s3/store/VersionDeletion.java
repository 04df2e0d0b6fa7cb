package io.leasefs.s3.store;

import io.leasefs.common.api.KeyVersions.Name;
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
import io.leasefs.s3.store.ImplicitDirectories.Removal;
import io.leasefs.s3.store.ObjectDeletion.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans new delete markers and the deletion of versions. A marker needs no directory, so the key's
 * directories are pruned when its file leaves the live tree, and created again when an old version
 * returns.
 */
final class VersionDeletion {
  private VersionDeletion() {}

  static Attempt plan(DeleteRequest request, FoundEntries entries, ObjectLookup lookup) {
    ObjectKey key = request.key();
    boolean bypassGovernance = request.bypassGovernance().getAsBoolean();
    FilePath path = FilePath.parse(key.path());
    Optional<VersionId> target = key.version();
    Optional<ObjectVersion> found = entries.version(new Name(path, target));
    Attempt nothing = Attempt.of(Removal.NONE, Deletion.of(key));
    if (found.filter(it -> it.status().isDirectory() || it.status().isSymlink()).isPresent()) {
      if (!request.condition().isNone() && lookup.version(key).isPresent()) {
        throw S3Exception.preconditionFailed(); // The key's latest version is a marker.
      }
      return nothing;
    }
    // The master also accepts the file id of the version "null". The gateway must not, or a request
    // could avoid a policy's condition on the version id.
    if (target.isPresent() && found.isPresent() && !found.get().id().equals(target.get())) {
      return nothing;
    }
    List<PathChange.At> changes = new ArrayList<>();
    if (!request.condition().isNone()) {
      if (found.isEmpty()) {
        return nothing;
      }
      if (found.get().marker()) {
        throw S3Exception.preconditionFailed();
      }
      StoredObject object = lookup.readable(key, found.get().status());
      request.condition().check(object);
      changes.add(GuardedChanges.unchanged(object.status(), key.address(object.status())));
      // The id "null" may name another file by the time of the change.
      target = target.map(_ -> object.status().lastingVersionId());
    }
    changes.add(new PathChange.DeleteVersion(target, bypassGovernance).at(path));
    Optional<PathChange.At> mark =
        found
            .filter(it -> it.latest() && !it.marker())
            .map(ObjectVersion::status)
            .flatMap(live ->
                ImplicitDirectories.toMark(live, ImplicitDirectories.parentOf(live, entries)));
    boolean marker = found.filter(ObjectVersion::marker).isPresent();
    // Even a version that was old at the lookup may have become the live file since.
    return new Attempt(
        new Removal(mark, changes, Optional.of(key.parent())),
        applied -> result(key, marker, applied),
        found.filter(it -> !it.latest()).isPresent());
  }

  private static Deletion result(
      ObjectKey key, boolean marker, Outcome<Optional<FileStatus>> applied) {
    try {
      Optional<FileStatus> result = applied.get();
      if (key.version().isEmpty()) {
        return Deletion.ofNewMarker(result.map(FileStatus::versionId));
      }
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.CONDITION_FAILED
          && (Lookups.isOccupied(failure) || failure.code() == ErrorCode.NOT_A_DIRECTORY)) {
        throw S3Error.KEY_CONFLICT.exception(
            "The version below this marker cannot become current while a file or directory is in its way.");
      }
      if (failure.reason() != ErrorReason.NO_SUCH_VERSION) {
        throw failure;
      }
    }
    return new Deletion(key.version(), marker);
  }
}
