package io.leasefs.s3.store;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.protocol.S3Error;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/**
 * Makes objects and parts appear atomically, with their metadata.
 *
 * <p>Small content is held in memory and stored in one step. Anything else is first staged in the
 * bucket's directory and then renamed, so that a broken upload creates no directory of its key.
 *
 * <p>A condition is evaluated against the current file, and the master then replaces only that
 * version of that file. If it has changed meanwhile, the condition is evaluated again.
 */
final class Publisher {
  private static final int MAX_ATTEMPTS = 8;
  private static final int BUFFER_BYTES = BulkWriter.MAX_FILE_BYTES + 1;

  /** One attempt to place a file. */
  private interface Placement {
    FileStatus place(Target target, boolean parents);
  }

  /** A path, and what may be replaced there. */
  private record Target(String path, boolean replace, PublishOptions options) {}

  private final LeaseFs fs;
  private final BulkWriter smallFiles;
  private final PublishOptions defaults;

  Publisher(LeaseFs fs, boolean skipTrash) {
    this.fs = fs;
    this.smallFiles = fs.bulkWriter();
    this.defaults = PublishOptions.NONE.withSkipTrash(skipTrash);
  }

  /** Fails if a condition does not hold now, which spares the client its upload. */
  void check(ObjectKey key, WriteCondition condition) {
    var _ = target(key, condition);
  }

  StoredObject put(ObjectKey key, Content content, WriteCondition condition) {
    check(key, condition);
    return store(
        key.bucket(), key.text(), content, placement -> placeObject(key, condition, placement));
  }

  /** Fails with NOT_FOUND if the upload has ended. */
  StoredObject putPart(Upload upload, String name, Content content) {
    return store(
        upload.key().bucket(),
        name,
        content,
        placement ->
            placement.place(
                new Target(upload.path() + "/" + name, true, defaults.withSkipTrash(true)), false));
  }

  StoredObject copy(
      StoredObject source, ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    Lookups.requireBucket(fs, key.bucket());
    return withStagingPath(
        key.bucket(),
        key.text(),
        path -> {
          String byId = FilePath.ofId(source.status().id()).text();
          fs.clone(byId, path);
          if (fs.stat(byId).details().contentVersion()
              != source.status().details().contentVersion()) {
            throw S3Error.SERVICE_UNAVAILABLE.exception(
                "The source was modified while it was being copied.");
          }
          S3Attributes.setPlannedMetadata(fs, path, metadata);
          return publish(fs.stat(path), key, metadata, condition);
        });
  }

  /** Renames a staged file to a key. After a failure the file is still staged. */
  StoredObject publish(
      FileStatus staged, ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    return new StoredObject(
        key.text(), placeObject(key, condition, renaming(staged, metadata)), metadata);
  }

  private StoredObject store(
      Bucket bucket, String key, Content content, Function<Placement, FileStatus> destination) {
    // One byte more than the content, so that a single read also finds its end.
    byte[] buffer =
        new byte[(int) Math.min(content.length().orElse(BUFFER_BYTES) + 1, BUFFER_BYTES)];
    int count = content.read(buffer);
    if (count < buffer.length) {
      ObjectMetadata metadata = content.verify();
      return new StoredObject(
          key, destination.apply(putting(ByteBuffer.wrap(buffer, 0, count), metadata)), metadata);
    }
    return withStagingPath(
        bucket,
        key,
        path -> {
          try (AtomicPut put =
              Lookups.ifPresent(() -> fs.put(path, CreateOptions.DEFAULT, false))
                  .orElseThrow(bucket::missing)) {
            for (int filled = count; filled > 0; filled = content.read(buffer)) {
              put.writer().write(buffer, 0, filled);
            }
            ObjectMetadata metadata = content.verify();
            return new StoredObject(
                key, destination.apply(renaming(put.commit(), metadata)), metadata);
          }
        });
  }

  /** Failures name the key instead of the staging path, which is deleted. */
  private StoredObject withStagingPath(
      Bucket bucket, String key, Function<String, StoredObject> work) {
    String path = StagingName.path(bucket, StagingName.newId());
    try {
      return work.apply(path);
    } catch (RuntimeException failure) {
      try {
        Lookups.discard(fs, path);
      } catch (LeaseFsException leftToExpire) {
        failure.addSuppressed(leftToExpire);
      }
      throw failure instanceof LeaseFsException named
          ? named.saying(String.valueOf(named.getMessage()).replace(path, key))
          : failure;
    }
  }

  private Placement putting(ByteBuffer content, ObjectMetadata metadata) {
    Xattrs attributes = S3Attributes.ofNewFile(metadata, content.remaining());
    return (target, parents) ->
        LeaseFs.join(
            smallFiles.put(
                target.path(),
                content,
                CreateOptions.DEFAULT.withParents(parents),
                target.replace(),
                Optional.empty(),
                target.options().withXattrs(attributes)));
  }

  private Placement renaming(FileStatus staged, ObjectMetadata metadata) {
    Xattrs attributes = S3Attributes.ofStagedFile(metadata, staged);
    return (target, parents) -> {
      if (parents) {
        createParents(target.path());
      }
      return fs.rename(
          staged.path().text(),
          target.path(),
          target.replace(),
          target.options().withXattrs(attributes));
    };
  }

  private void createParents(String path) {
    String parent = FilePath.parse(path).parent().text();
    try {
      fs.mkdirs(parent);
    } catch (LeaseFsException failure) {
      throw failure.code() == ErrorCode.ALREADY_EXISTS
          ? S3Error.KEY_CONFLICT.exception(parent + ": is a file")
          : failure;
    }
  }

  /** The first attempt creates no directories, so that it cannot create the bucket. */
  private FileStatus placeObject(ObjectKey key, WriteCondition condition, Placement placement) {
    boolean parents = false;
    try {
      for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        try {
          return placement.place(target(key, condition), parents);
        } catch (LeaseFsException failure) {
          if (Lookups.isMissing(failure)) {
            Lookups.requireBucket(fs, key.bucket());
          }
          if (failure.reason() == ErrorReason.NO_PARENT) {
            parents = true;
          } else if (failure.code() != ErrorCode.ALREADY_EXISTS
              && failure.code() != ErrorCode.NOT_FOUND) {
            throw failure;
          }
        }
      }
      throw S3Error.CONDITIONAL_REQUEST_CONFLICT.exception(
          "The key keeps being changed by other requests. Try again.");
    } catch (RuntimeException failure) {
      if (parents) {
        EmptyDirectories.pruneAbove(fs, key);
      }
      throw failure;
    }
  }

  private Target target(ObjectKey key, WriteCondition condition) {
    if (condition.isNone()) {
      return new Target(key.path(), true, defaults);
    }
    Optional<FileStatus> current = Lookups.find(fs, key.path());
    if (current.filter(FileStatus::isDirectory).isPresent()) {
      throw S3Error.KEY_CONFLICT.exception(key.path() + ": is a directory");
    }
    condition.check(current.map(status -> StoredObject.of(key.text(), status)));
    return new Target(
        key.path(), current.isPresent(), current.map(defaults::ifUnchanged).orElse(defaults));
  }
}
