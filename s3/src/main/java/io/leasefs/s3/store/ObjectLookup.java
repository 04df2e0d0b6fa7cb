package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import java.util.Optional;
import java.util.function.Supplier;

/** Finds the object, or the version of it, that a key names. */
final class ObjectLookup {
  private final LeaseFs fs;

  ObjectLookup(LeaseFs fs) {
    this.fs = fs;
  }

  /** Fails with NoSuchBucket, NoSuchKey, NoSuchVersion, or MethodNotAllowed for a marker's id. */
  StoredObject stat(ObjectKey key) {
    return finishedIfNamed(key, current(key).orElseGet(() -> notCurrent(key)));
  }

  /** Like {@link #stat}, for a caller that will not change the object. */
  StoredObject head(ObjectKey key) {
    return finishedIfNamed(key, leasedCurrent(key).orElseGet(() -> notCurrent(key)));
  }

  /** Like {@link #current}. A directory is not leased, as each new key in it would revoke that. */
  Optional<FileStatus> leasedCurrent(ObjectKey key) {
    // A reader holds nothing until its first read.
    return key.isDirectory() ? current(key) : openCurrent(key).map(FileReader::status);
  }

  /** Fails as {@link #stat} does. */
  OpenObject open(ObjectKey key) {
    if (key.isDirectory()) {
      return new OpenObject(fs, stat(key), null);
    }
    FileReader reader = openCurrent(key).orElseGet(() -> openVersion(key));
    return new OpenObject(
        fs, finishedIfNamed(key, reader.status().withPath(FilePath.parse(key.path()))), reader);
  }

  private Optional<FileReader> openCurrent(ObjectKey key) {
    try {
      return tryOpen(() -> InternalAccess.leased(fs).open(key.path()))
          .filter(reader -> isNamedBy(key, reader.status()));
    } catch (LeaseFsException failure) {
      // What the caller may not read can be a directory, or another version.
      if (failure.code() == ErrorCode.PERMISSION && current(key).isEmpty()) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  private static boolean isNamedBy(ObjectKey key, FileStatus file) {
    return key.version().map(file.versionId()::equals).orElse(true);
  }

  private FileReader openVersion(ObjectKey key) {
    FileStatus found = notCurrent(key);
    FileReader reader =
        tryOpen(() -> fs.open(FilePath.ofId(found.id()).text())).orElseThrow(key::missing);
    if (reader.status().versionId().equals(found.versionId())) {
      return reader;
    }
    // A writer has opened the file in between, which has moved the version to another file.
    reader.close();
    return openVersion(key);
  }

  private StoredObject finishedIfNamed(ObjectKey key, FileStatus found) {
    StoredObject object = readable(key, found);
    if (key.version().isPresent() && object.isUnfinished()) {
      throw key.missing();
    }
    return object;
  }

  private static Optional<FileReader> tryOpen(Supplier<FileReader> open) {
    try {
      return Optional.of(open.get());
    } catch (LeaseFsException failure) {
      if (Lookups.isMissing(failure)
          || failure.code() == ErrorCode.IS_A_DIRECTORY
          || failure.reason() == ErrorReason.IS_A_SYMLINK) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  /** Returns the object in the live tree, unless the key names another version. */
  Optional<FileStatus> current(ObjectKey key) {
    return Lookups.find(fs, key.path())
        .filter(status -> StoredObject.isObjectAt(key.text(), status))
        .filter(status -> isNamedBy(key, status));
  }

  /** Asks a versioned bucket for the key's version, or for its latest. It may be a marker. */
  Optional<ObjectVersion> version(ObjectKey key) {
    return ask(key).filter(found -> key.version().map(found.id()::equals).orElse(true));
  }

  Optional<ObjectVersion> ask(ObjectKey key) {
    return key.isDirectory()
        ? Optional.empty()
        : Lookups.ifPresent(() -> fs.versions().find(key.path(), key.version())).flatMap(it -> it);
  }

  /** Returns an old version, or fails with the reason why there is nothing to read. */
  private FileStatus notCurrent(ObjectKey key) {
    if (!Buckets.isVersioned(Lookups.requireBucket(fs, key.bucket()))) {
      throw key.missing();
    }
    ObjectVersion found = version(key).orElseThrow(key::missing);
    if (!found.marker()) {
      return found.status();
    }
    S3Exception failure =
        key.version().isEmpty()
            ? key.missing()
            : S3Error.METHOD_NOT_ALLOWED
                .exception("The version is a delete marker, which can only be deleted.")
                .withHeader("Allow", "DELETE")
                .withHeader("Last-Modified", Timestamps.http(found.status().modifiedMillis()));
    throw failure
        .withHeader(S3Response.DELETE_MARKER, "true")
        .withHeader(S3Response.VERSION_ID, found.id().text());
  }

  /** Without read permission an object would seem to have no metadata and another ETag. */
  StoredObject readable(ObjectKey key, FileStatus found) {
    StoredObject object = StoredObject.of(fs, key.text(), found);
    // The master shows extended attributes and checksums only to readers.
    if (object.status().details().xattrs().isEmpty() && object.formerEtag().isEmpty()) {
      Lookups.runOn(key, () -> fs.checkAccess(key.address(found).text(), FileMode.READ));
    }
    if (object.status().lengthIncomplete()) {
      throw S3Error.SERVICE_UNAVAILABLE.exception(
          "The object was deleted while it was being read.");
    }
    return object;
  }
}
