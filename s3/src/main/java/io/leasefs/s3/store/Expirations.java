package io.leasefs.s3.store;

import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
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
import java.util.function.BiFunction;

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

  /** Returns those that it has deleted. */
  public List<StoredObject> delete(List<StoredObject> objects) {
    return withSameSettings(
        objects.stream().filter(it -> it.canExpire() && it.status().openWriters() == 0).toList(),
        (rest, sameSettings) ->
            deletion.expire(Lists.transform(rest, StoredObject::status), sameSettings));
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
   * An old version or a marker that has expired.
   *
   * @param minNewer a file stays unless its key has this many newer old versions
   */
  public record Expired(ObjectVersion version, int minNewer) {}

  /**
   * Permanently deletes old versions and markers, and returns those. It keeps one that is locked,
   * has changed or has been current since it was listed, and a marker that hides a version.
   */
  public List<Expired> deleteOld(List<Expired> versions) {
    return withSameSettings(
        versions,
        (rest, sameSettings) ->
            GuardedChanges.applyEach(
                fs, rest.stream().map(it -> toDelete(it, sameSettings)).toList()));
  }

  private static List<PathChange.At> toDelete(Expired expired, PathChange.At sameSettings) {
    FileStatus file = expired.version.status();
    List<PathChange.At> changes = new ArrayList<>(List.of(sameSettings));
    Optional<DeleteVersion.Age> age = Optional.empty();
    if (!expired.version.marker()) {
      changes.add(GuardedChanges.unchanged(file, FilePath.ofId(file.id())));
      age = Optional.of(new DeleteVersion.Age(expired.version.replacedMillis(), expired.minNewer));
    }
    changes.add(
        new DeleteVersion(
                Optional.of(file.lastingVersionId()),
                /* bypassGovernance= */ false,
                /* onlyIfOld= */ true,
                age)
            .at(file.path()));
    return changes;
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
        !withSameSettings(
                List.of(delete),
                (_, sameSettings) ->
                    GuardedChanges.applyEach(fs, List.of(List.of(sameSettings, delete))))
            .isEmpty();
    if (aborted) {
      Staging.removePointers(fs, upload.key(), upload.directory());
    }
    return aborted;
  }

  /**
   * Returns the items whose change has succeeded. It tries the others again if only a webhook's
   * cursor has changed, which the precondition covers too.
   */
  private <A, T> List<A> withSameSettings(
      List<A> items, BiFunction<List<A>, PathChange.At, List<Outcome<T>>> change) {
    List<A> done = new ArrayList<>();
    for (List<A> rest = items; !rest.isEmpty(); ) {
      List<A> failed = new ArrayList<>();
      Streams.forEachPair(
          rest.stream(),
          change.apply(rest, GuardedChanges.unchanged(directory, directory.path())).stream(),
          (item, outcome) -> (succeeded(outcome) ? done : failed).add(item));
      rest = failed.isEmpty() || !takeNewCursors() ? List.of() : failed;
    }
    return done;
  }

  private boolean takeNewCursors() {
    Optional<FileStatus> now =
        Buckets.find(fs, bucket)
            .filter(it -> it.id().equals(directory.id()))
            .filter(it -> !it.details().xattrs().equals(directory.details().xattrs()))
            .filter(it -> EventCursors.settingsOf(it).equals(EventCursors.settingsOf(directory)));
    directory = now.orElse(directory);
    return now.isPresent();
  }

  /** Throws unless the change has succeeded, is out of date or is forbidden. */
  private static boolean succeeded(Outcome<?> outcome) {
    return !outcome.isStale()
        && Tolerated.run(
            outcome::get, ErrorCode.PERMISSION, ErrorCode.FILE_IN_USE, ErrorCode.QUOTA_EXCEEDED);
  }
}
