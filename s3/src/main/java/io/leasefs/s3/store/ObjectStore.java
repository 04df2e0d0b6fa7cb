package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.Optional;

/** The objects of a cluster as one identity sees them. It keeps no state. Thread-safe. */
public final class ObjectStore {
  private final LeaseFs fs;
  private final boolean skipTrash;
  private final Publisher publisher;

  /** With {@code skipTrash}, replaced and deleted objects are deleted permanently. */
  public ObjectStore(LeaseFs fs, boolean skipTrash) {
    this.fs = fs;
    this.skipTrash = skipTrash;
    this.publisher = new Publisher(fs, skipTrash);
  }

  public Buckets buckets() {
    return new Buckets(fs);
  }

  public MultipartUploads uploads() {
    return new MultipartUploads(fs, publisher);
  }

  public ObjectListing list(Bucket bucket, ObjectListing.Query query) {
    return new ListingScan(fs, bucket, query).run();
  }

  /** Fails with NoSuchKey or NoSuchBucket. */
  public StoredObject stat(ObjectKey key) {
    return Lookups.findObject(fs, key).orElseThrow(() -> missing(key));
  }

  /** Fails with NoSuchKey or NoSuchBucket. */
  public OpenObject open(ObjectKey key) {
    if (key.isDirectory()) {
      return new OpenObject(stat(key), null);
    }
    try {
      FileReader reader = fs.open(key.path());
      FileStatus status = fs.withFlushedLength(reader.status());

      return new OpenObject(StoredObject.of(key.text(), status), reader);
    } catch (LeaseFsException failure) {
      throw Lookups.isMissing(failure)
              || failure.code() == ErrorCode.IS_A_DIRECTORY
              || failure.reason() == ErrorReason.IS_A_SYMLINK
          ? missing(key)
          : failure;
    }
  }

  private S3Exception missing(ObjectKey key) {
    Lookups.requireBucket(fs, key.bucket());
    return S3Error.NO_SUCH_KEY.exception("The key does not exist.");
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

  /** Stores a copy of a non-empty object that shares its chunks. */
  public StoredObject copy(
      StoredObject source, ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    if (key.isDirectory()) {
      throw directoryWithContent();
    }
    return publisher.copy(source, key, metadata, condition);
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
    Lookups.requireBucket(fs, key.bucket());
    try {
      FileStatus directory = fs.mkdirs(key.path());
      S3Attributes.setMetadata(fs, directory, metadata);
      return new StoredObject(key.text(), directory, metadata);
    } catch (LeaseFsException failure) {
      throw failure.code() == ErrorCode.ALREADY_EXISTS
          ? S3Error.KEY_CONFLICT.exception(key.path() + ": is a file")
          : failure;
    }
  }

  /** Deletes an object if it exists. The objects below a directory stay. */
  public void delete(ObjectKey key) {
    Optional<StoredObject> object = Lookups.findObject(fs, key);
    if (object.isEmpty()) {
      Lookups.requireBucket(fs, key.bucket());
      return;
    }
    try {
      fs.delete(key.path(), false, skipTrash || key.isDirectory());
      EmptyDirectories.pruneAbove(fs, key);
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_EMPTY) {
        S3Attributes.removeMetadata(fs, key.path());
      } else if (!Lookups.isMissing(failure)) {
        throw failure;
      }
    }
  }
}
