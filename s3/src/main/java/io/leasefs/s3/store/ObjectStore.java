package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The objects of a cluster as one identity sees them. It keeps no state. Thread-safe. */
public final class ObjectStore {
  private static final int MAX_ATTEMPTS = 32;

  private final LeaseFs fs;
  private final String user;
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
    this.deletion = new ObjectDeletion(fs, directories, skipTrash);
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
    return Lookups.permits(fs, key.path(), FileMode.READ | FileMode.WRITE);
  }

  public boolean mayWrite(Bucket bucket) {
    return Lookups.permits(fs, bucket.path(), FileMode.WRITE);
  }

  public ObjectListing list(Bucket bucket, ObjectListing.Query query) {
    return new ListingScan(fs, bucket, query).run();
  }

  /** Fails with NoSuchKey or NoSuchBucket. */
  public StoredObject stat(ObjectKey key) {
    return readable(key, Lookups.findObject(fs, key).orElseThrow(() -> missing(key)));
  }

  /** Fails with NoSuchKey or NoSuchBucket. */
  public OpenObject open(ObjectKey key) {
    if (key.isDirectory()) {
      return new OpenObject(stat(key), null);
    }
    try {
      FileReader reader = fs.open(key.path());
      return new OpenObject(
          readable(key, StoredObject.of(fs, key.text(), reader.status())), reader);
    } catch (LeaseFsException failure) {
      throw Lookups.isMissing(failure)
              || failure.code() == ErrorCode.IS_A_DIRECTORY
              || failure.reason() == ErrorReason.IS_A_SYMLINK
          ? missing(key)
          : failure;
    }
  }

  /** Without read permission an object would seem to have no metadata and another ETag. */
  private StoredObject readable(ObjectKey key, StoredObject object) {
    // The master shows extended attributes and checksums only to readers.
    if (object.status().details().xattrs().isEmpty() && object.formerEtag().isEmpty()) {
      try {
        fs.checkAccess(key.path(), FileMode.READ);
      } catch (LeaseFsException failure) {
        throw Lookups.isMissing(failure) ? missing(key) : failure;
      }
    }
    if (object.status().lengthIncomplete()) {
      throw S3Error.SERVICE_UNAVAILABLE.exception(
          "The object was deleted while it was being read.");
    }
    return object;
  }

  private S3Exception missing(ObjectKey key) {
    Lookups.requireBucket(fs, key.bucket());
    return key.missing();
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
   * Stores a copy of a non-empty object that shares its chunks if it can.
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
    return publisher
        .clone(source.object(), key, ownPrefix, metadata, condition)
        .orElseGet(() -> publisher.put(key, source.content(metadata), condition));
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
    return publisher.putDirectory(key, metadata);
  }

  /** A missing object has none. */
  public Tags tags(ObjectKey key) {
    return Lookups.findObject(fs, key)
        .map(object -> readable(key, object).metadata().tags())
        .orElse(Tags.NONE);
  }

  /** Replaces the tags of an object. Fails with NoSuchKey or NoSuchBucket. */
  public void setTags(ObjectKey key, Tags tags) {
    repeat(
        () -> {
          StoredObject object = stat(key);
          FileStatus status = object.status();
          List<PathChange> edits = S3Attributes.toSetTags(object, tags);
          if (!edits.isEmpty() && status.hasOtherNames()) {
            throw S3Error.INVALID_REQUEST.exception(
                "The object has hard links, which share its tags. Put or copy it with the new tags instead.");
          }
          List<PathChange.At> changes = new ArrayList<>();
          changes.add(
              edits.size() > 1
                  ? GuardedChanges.unchanged(status, status.path())
                  : new PathChange.Require(status.id(), Optional.empty(), Optional.empty())
                      .at(status.path()));
          edits.forEach(edit -> changes.add(edit.at(status.path())));
          return edits.isEmpty() || GuardedChanges.apply(fs, changes);
        });
  }

  /** Deletes an object if it exists. The objects below a directory stay. */
  public void delete(ObjectKey key, DeleteCondition condition) {
    repeat(() -> tryDelete(key, condition));
  }

  private boolean tryDelete(ObjectKey key, DeleteCondition condition) {
    Optional<FileStatus> found =
        Lookups.find(fs, key.path()).filter(status -> StoredObject.isObjectAt(key.text(), status));
    if (found.isEmpty()) {
      Lookups.requireBucket(fs, key.bucket());
      return true;
    }
    if (condition.equals(DeleteCondition.NONE)) {
      deletion.delete(found.get());
      return true;
    }
    StoredObject object = readable(key, StoredObject.of(fs, key.text(), found.get()));
    condition.check(object);
    return deletion.deleteIfUnchanged(object.status());
  }

  /** Repeats a guarded change until no other request has come in between. */
  private static void repeat(BooleanSupplier change) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (change.getAsBoolean()) {
        return;
      }
    }
    throw S3Error.CONDITIONAL_REQUEST_CONFLICT.exception(
        "The object is being written, or keeps being changed by other requests. Try again.");
  }
}
