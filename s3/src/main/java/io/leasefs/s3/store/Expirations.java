package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.PathChange.DeleteVersion;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.Tags;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds and deletes what lifecycle rules expire in one bucket. Whatever the identity may not read
 * or delete is skipped. A deletion takes effect only while the bucket's settings are unchanged.
 */
public final class Expirations {
  private final LeaseFs fs;
  private final ObjectDeletion deletion;
  private final Bucket bucket;
  private final boolean versioned;
  private FileStatus directory;

  Expirations(LeaseFs fs, ObjectDeletion deletion, FileStatus directory) {
    this.fs = fs;
    this.deletion = deletion;
    this.bucket = new Bucket(directory.path().name());
    this.versioned = Buckets.isVersioned(directory);
    this.directory = directory;
  }

  /** Returns a page of objects. It may leave out files that are being written. */
  public ObjectListing objects(String prefix, String after, int limit) {
    ObjectListing.Query query = new ObjectListing.Query(prefix, "", after, limit);
    return Tolerated.get(
            () -> new ListingScan(fs, bucket, query).skippingUnavailable().run(),
            ErrorCode.PERMISSION)
        .orElseGet(() -> new ObjectListing(List.of(), List.of(), ""));
  }

  /** Returns whether it was deleted. */
  public boolean delete(StoredObject object) {
    return object.canExpire()
        && withSameSettings(sameSettings -> deletion.expire(object.status(), sameSettings));
  }

  public boolean isVersioned() {
    return versioned;
  }

  /** A version or marker, with the tags that the identity may read. */
  public record Listed(String key, ObjectVersion version, Tags tags) {}

  /**
   * Returns the versions of the keys that have old versions or markers, each key's newest first.
   * There are fewer than {@code limit} only at the end.
   */
  public List<Listed> versions(
      String prefix, String afterKey, Optional<VersionId> afterVersion, int limit) {
    return Tolerated.get(
            () ->
                fs.versions()
                    .listOld(bucket.path(), prefix, "", afterKey, afterVersion, limit)
                    .versions(),
            ErrorCode.PERMISSION)
        .orElse(List.of())
        .stream()
        .map(it -> new Listed(bucket.keyOf(it.status().path()), it, S3Attributes.tags(it.status())))
        .toList();
  }

  /**
   * Permanently deletes an old version or a marker, and returns whether it did. It keeps one that
   * is locked, has changed or has been current since it was listed, and a marker that hides a
   * version.
   *
   * @param minNewer a file also stays unless its key has this many newer old versions
   */
  public boolean deleteOld(ObjectVersion version, int minNewer) {
    FileStatus file = version.status();
    List<PathChange.At> changes = new ArrayList<>();
    Optional<DeleteVersion.Age> age = Optional.empty();
    if (!version.marker()) {
      changes.add(GuardedChanges.unchanged(file, FilePath.ofId(file.id())));
      age = Optional.of(new DeleteVersion.Age(version.replacedMillis(), minNewer));
    }
    changes.add(
        new DeleteVersion(
                Optional.of(file.lastingVersionId()),
                /* bypassGovernance= */ false,
                /* onlyIfOld= */ true,
                age)
            .at(file.path()));
    return withSameSettings(sameSettings ->
        GuardedChanges.apply(
            fs, Stream.concat(Stream.of(sameSettings), changes.stream()).toList()));
  }

  /** Lists the uploads whose keys have a prefix, and possibly others, as they are needed. */
  public Iterator<Upload> uploads(String prefix) {
    return Staging.search(fs, bucket, prefix).uploads(fs, bucket);
  }

  /** Returns whether it was aborted. */
  public boolean abort(Upload upload) {
    PathChange.At delete =
        new PathChange.Delete(/* recursive= */ true, /* skipTrash= */ true, /* expendable= */ false)
            .at(upload.directory().path());
    boolean aborted =
        withSameSettings(sameSettings -> GuardedChanges.apply(fs, List.of(sameSettings, delete)));
    if (aborted) {
      Staging.removePointers(fs, upload.key(), upload.directory());
    }
    return aborted;
  }

  /** Tries again if only a webhook's cursor has changed, which the precondition covers too. */
  private boolean withSameSettings(Predicate<PathChange.At> change) {
    while (!unlessForbidden(
        () -> change.test(GuardedChanges.unchanged(directory, directory.path())))) {
      Optional<FileStatus> now =
          Buckets.find(fs, bucket)
              .filter(it -> it.id().equals(directory.id()))
              .filter(it -> !it.details().xattrs().equals(directory.details().xattrs()))
              .filter(it -> EventCursors.settingsOf(it).equals(EventCursors.settingsOf(directory)));
      if (now.isEmpty()) {
        return false;
      }
      directory = now.get();
    }
    return true;
  }

  private static boolean unlessForbidden(Supplier<Boolean> change) {
    return Tolerated.get(
            change, ErrorCode.PERMISSION, ErrorCode.FILE_IN_USE, ErrorCode.QUOTA_EXCEEDED)
        .orElse(false);
  }
}
