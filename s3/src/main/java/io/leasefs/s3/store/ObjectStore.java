package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.Tags;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The objects of a cluster as one identity sees them. It keeps only hints. Thread-safe. */
public final class ObjectStore {
  static final String KEEPS_CHANGING =
      "The object is being written, or keeps being changed by other requests. Try again.";

  private final LeaseFs fs;
  private final String user;
  private final ObjectLookup lookup;
  private final ObjectDeletion deletion;
  private final Publisher publisher;
  private final ImplicitDirectories directories;

  /**
   * @param user the name of the client's identity; empty without TLS
   * @param skipTrash whether replaced and deleted objects are deleted permanently
   */
  public ObjectStore(LeaseFs fs, String user, boolean skipTrash) {
    this.fs = fs;
    this.user = user;

    this.directories = new ImplicitDirectories(fs, user);
    this.publisher = new Publisher(fs, directories, skipTrash);
    this.lookup = new ObjectLookup(fs);
    this.deletion = new ObjectDeletion(fs, lookup, directories, skipTrash);
  }

  public String user() {
    return user;
  }

  public Buckets buckets() {
    return new Buckets(fs, directories);
  }

  public MultipartUploads uploads() {
    return new MultipartUploads(fs, publisher, directories);
  }

  /** Takes the bucket's directory with the settings that the deletions depend on. */
  public Expirations expirations(FileStatus bucket) {
    return new Expirations(fs, deletion, bucket);
  }

  public EventCursors cursors(FileStatus bucket) {
    return new EventCursors(fs, bucket);
  }

  /** The bucket's events from now on. */
  public ObjectEvents events(FileStatus bucket) {
    return ObjectEvents.fromNow(fs, bucket);
  }

  /** Whether this identity may write to the nearest existing directory of a key. */
  public boolean mayCreate(ObjectKey key) {
    return Tolerated.get(
            () ->
                Lookups.permits(
                    fs, directories.nearest(key).path().text(), FileMode.WRITE | FileMode.EXECUTE),
            ErrorCode.PERMISSION)
        .orElse(false);
  }

  public boolean mayModify(ObjectKey key) {
    Optional<String> path =
        key.version().isEmpty()
            ? Optional.of(key.path())
            : Tolerated.get(() -> lookup.version(key), ErrorCode.PERMISSION)
                .flatMap(found -> found.map(it -> key.address(it.status()).text()));
    return path.filter(it -> Lookups.permits(fs, it, FileMode.READ | FileMode.WRITE)).isPresent();
  }

  public boolean mayWrite(Bucket bucket) {
    return Lookups.permits(fs, bucket.path(), FileMode.WRITE);
  }

  public ObjectListing list(Bucket bucket, ObjectListing.Query query) {
    return new ListingScan(fs, bucket, query).run();
  }

  /** Lists the versions of a versioned bucket that follow a version of the query's marker. */
  public VersionListing listVersions(
      Bucket bucket, ObjectListing.Query query, VersionMarker after) {
    return new VersionScan(fs, lookup, bucket, query).run(after);
  }

  /** Fails with NoSuchBucket, NoSuchKey, NoSuchVersion, or MethodNotAllowed for a marker's id. */
  public StoredObject stat(ObjectKey key) {
    return lookup.stat(key);
  }

  /** Like {@link #stat}, for a caller that will not change the object. */
  public StoredObject head(ObjectKey key) {
    return lookup.head(key);
  }

  /** Fails as {@link #stat} does. */
  public OpenObject open(ObjectKey key) {
    return lookup.open(key);
  }

  /** Stores an object atomically. After a failure nothing is left. */
  public StoredObject put(ObjectKey key, Content content, WriteCondition condition) {
    if (!key.isDirectory()) {
      return publisher.put(key, content, condition);
    }
    if (content.read(new byte[1]) > 0) {
      throw directoryWithContent();
    }
    return putDirectory(key, content.verify(), condition);
  }

  /**
   * Stores a copy of a non-empty object that shares its chunks, if it is not small and they can be
   * shared.
   *
   * @param ownPrefix the directory above the key inside which the copy is prepared
   */
  public StoredObject copy(
      OpenObject source,
      ObjectKey key,
      String ownPrefix,
      ObjectMetadata metadata,
      WriteCondition condition) {
    if (key.isDirectory()) {
      throw directoryWithContent();
    }
    ByteRange all = new ByteRange(0, source.object().size());
    return publisher
        .clone(source.object(), key, ownPrefix, metadata, condition)
        .orElseGet(
            () -> publisher.put(key, source.content(all, (_, _) -> {}, () -> metadata), condition));
  }

  static S3Exception directoryWithContent() {
    return S3Error.INVALID_ARGUMENT.exception(
        "A key that ends in '/' is a directory and can have no content.");
  }

  private StoredObject putDirectory(
      ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    if (!condition.isNone()) {
      throw S3Error.NOT_IMPLEMENTED.exception(
          "A key that ends in '/' cannot be written conditionally.");
    }
    return publisher.putDirectory(key, metadata, condition.lock());
  }

  /** A missing object and a marker have none. Fails with NoSuchVersion. */
  public Tags tags(ObjectKey key) {
    Optional<FileStatus> found = lookup.leasedCurrent(key);
    if (found.isEmpty() && key.version().isPresent()) {
      found =
          Optional.of(lookup.version(key).orElseThrow(key::missing))
              .filter(it -> !it.marker())
              .map(ObjectVersion::status);
    }
    return found.map(status -> lookup.readable(key, status).metadata().tags()).orElse(Tags.NONE);
  }

  /** Replaces the tags of an object, and returns it as it was. Fails as {@link #stat} does. */
  public StoredObject setTags(ObjectKey key, Tags tags) {
    return repeat(() -> Optional.of(stat(key)).filter(object -> trySetTags(key, object, tags)));
  }

  private boolean trySetTags(ObjectKey key, StoredObject object, Tags tags) {
    FileStatus status = object.status();
    FilePath path = key.address(status);
    List<PathChange> edits = S3Attributes.toSetTags(object, tags);
    if (!edits.isEmpty() && status.hasOtherNames()) {
      throw S3Error.INVALID_REQUEST.exception(
          "The object has hard links, which share its tags. Put or copy it with the new tags instead.");
    }
    List<PathChange.At> changes = new ArrayList<>();
    changes.add(
        edits.size() > 1
            ? GuardedChanges.unchanged(status, path)
            : new PathChange.Require(status.id(), Optional.empty(), Optional.empty()).at(path));
    edits.forEach(edit -> changes.add(edit.at(path)));
    return edits.isEmpty() || GuardedChanges.apply(fs, changes);
  }

  /**
   * Sets or removes the retention. In S3, leaving governance mode also needs a bypass. Fails as
   * {@link #stat} does.
   */
  public void setRetention(ObjectKey key, Optional<Retention> retention, boolean bypassGovernance) {
    StoredObject object = stat(key);
    Optional<Retention> old = object.status().objectLock().retention();
    if (!bypassGovernance
        && old.filter(
                it -> it.mode() == RetentionMode.GOVERNANCE && it.until().isAfter(Instant.now()))
            .isPresent()
        && retention.filter(it -> it.mode() == RetentionMode.COMPLIANCE).isPresent()) {
      throw S3Error.ACCESS_DENIED.exception(
          "Changing the mode of a retention needs x-amz-bypass-governance-retention.");
    }
    changeLock(
        key, object, id -> fs.versions().setRetention(key.path(), id, retention, bypassGovernance));
  }

  /** Fails as {@link #stat} does. */
  public void setLegalHold(ObjectKey key, boolean on) {
    changeLock(key, stat(key), id -> fs.versions().setLegalHold(key.path(), id, on));
  }

  private void changeLock(
      ObjectKey key, StoredObject object, Consumer<Optional<VersionId>> change) {
    if (!key.isDirectory()) {
      Lookups.runOn(key, () -> change.accept(key.version()));
      return;
    }
    Lookups.runOn(
        key,
        () -> {
          DirectoryLocks.change(fs, object.status(), change);
          if (S3Attributes.metadata(object.status()).isEmpty()) {
            // Otherwise it would cease to be an object with its first entry.
            S3Attributes.setMetadata(fs, object.status(), object.metadata());
          }
        });
  }

  /** Deletes the objects that exist, in few requests. The objects below a directory stay. */
  public List<Outcome<Deletion>> delete(List<DeleteRequest> requests) {
    return deletion.delete(requests);
  }

  private static <T> T repeat(Supplier<Optional<T>> change) {
    return GuardedChanges.repeat(change, KEEPS_CHANGING);
  }
}
