package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.Optional;

/** The objects of a cluster as one identity sees them. It keeps no state. Thread-safe. */
public final class ObjectStore {
  private final LeaseFs fs;
  private final String user;
  private final boolean skipTrash;
  private final Publisher publisher;
  private final ImplicitDirectories directories;

  /**
   * @param user the name of the client's identity; empty without TLS
   * @param skipTrash whether replaced and deleted objects are deleted permanently
   */
  public ObjectStore(LeaseFs fs, String user, boolean skipTrash) {
    this.fs = fs;
    this.user = user;
    this.skipTrash = skipTrash;
    this.directories = new ImplicitDirectories(fs, user);
    this.publisher = new Publisher(fs, directories, skipTrash);
  }

  public String user() {
    return user;
  }

  public Buckets buckets() {
    return new Buckets(fs, directories);
  }

  public MultipartUploads uploads() {
    return new MultipartUploads(fs, publisher);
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
    // The master shows extended attributes only to readers.
    if (object.status().details().xattrs().isEmpty()) {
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
    return S3Error.NO_SUCH_KEY.exception("The key does not exist.").with("Key", key.text());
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

  /** Stores a copy of a non-empty object that shares its chunks if it can. */
  public StoredObject copy(
      OpenObject source, ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    if (key.isDirectory()) {
      throw directoryWithContent();
    }
    return publisher
        .clone(source.object(), key, metadata, condition)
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

  /** Deletes an object if it exists. The objects below a directory stay. */
  public void delete(ObjectKey key) {
    Optional<FileStatus> object =
        Lookups.find(fs, key.path()).filter(status -> StoredObject.isObjectAt(key.text(), status));
    if (object.isEmpty()) {
      Lookups.requireBucket(fs, key.bucket());
      return;
    }
    try {
      String path = directories.prepareDelete(object.get().path());
      if (key.isDirectory()) {
        deleteDirectory(object.get(), path);
      } else if (skipTrash) {
        fs.delete(path, false, true);
      } else {
        fs.deleteExpendable(path);
      }
    } catch (LeaseFsException failure) {
      if (!Lookups.isMissing(failure)) {
        throw failure;
      }
    }
    directories.prune(key.parent());
  }

  private void deleteDirectory(FileStatus directory, String path) {
    if (!Tolerated.run(() -> fs.delete(path, false, true), ErrorCode.NOT_EMPTY)) {
      directories.mark(directory);
      S3Attributes.removeMetadata(fs, path);
    }
  }
}
