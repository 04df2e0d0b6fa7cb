package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Keeps each multipart upload in a {@link Staging} directory, so that any gateway can continue it.
 */
public final class MultipartUploads {
  public static final int MAX_PARTS = 10_000;

  private final LeaseFs fs;
  private final Publisher publisher;
  private final ImplicitDirectories directories;

  MultipartUploads(LeaseFs fs, Publisher publisher, ImplicitDirectories directories) {
    this.directories = directories;
    this.fs = fs;
    this.publisher = publisher;
  }

  /** Begins an upload whose parts stay inside {@code ownPrefix}, a directory above the key. */
  public Upload create(ObjectKey key, String ownPrefix, Upload.Plan plan) {
    if (key.isDirectory()) {
      throw ObjectStore.directoryWithContent();
    }
    FileStatus directory =
        publisher.inNearestDirectory(
            key,
            nearest -> {
              Fields fields = plan.toFields(key, nearest.fileDefaults().durability());
              return Staging.create(fs, key, ownPrefix, nearest, S3Attributes.ofUpload(fields));
            });
    return new Upload(key, directory, plan);
  }

  /** Fails with NoSuchUpload or NoSuchBucket. */
  public Upload require(ObjectKey key, String id) {
    return find(key, id).orElseThrow(() -> missing(key).with("UploadId", id));
  }

  private Optional<Upload> find(ObjectKey key, String id) {
    return Optional.of(id)
        .filter(StagingName::isId)
        .flatMap(_ -> Staging.find(fs, key, id))
        .flatMap(directory -> Upload.of(key.bucket(), directory))
        .filter(upload -> upload.key().equals(key));
  }

  private S3Exception missing(ObjectKey key) {
    Lookups.requireBucket(fs, key.bucket());
    return S3Error.NO_SUCH_UPLOAD.exception(
        "The upload does not exist. It may have been completed, aborted or expired.");
  }

  /**
   * Moves an upload into a directory above its key if it is still outside, because another key or
   * an older gateway began it, or the directory did not exist. Fails if its parts do not fit there.
   */
  public Upload moveInto(String ownPrefix, Upload upload) {
    ObjectKey key = upload.key();
    if (upload.path().startsWith(key.bucket().child(ownPrefix))) {
      return upload;
    }
    return publisher.inNearestDirectory(
        key,
        nearest -> {
          Staging.moveDown(fs, key, ownPrefix, nearest, require(key, upload.id()).directory());
          return require(key, upload.id());
        });
  }

  /** Stores or replaces a part atomically. */
  public StoredObject putPart(Upload upload, int number, Content content) {
    return Lookups.ifPresent(() -> publisher.putPart(upload, Upload.partName(number), content))
        .orElseThrow(() -> missing(upload.key()));
  }

  /** Returns up to {@code limit} parts after a number. The key of each is its number. */
  public List<StoredObject> parts(Upload upload, int after, int limit) {
    return Lookups.ifPresent(
            () -> fs.list(upload.path(), Upload.partName(Math.min(after, MAX_PARTS)), limit))
        .orElseThrow(() -> missing(upload.key()))
        .stream()
        .filter(entry -> Character.isDigit(entry.path().name().charAt(0)))
        .map(entry -> StoredObject.of(fs, entry.path().name(), entry))
        .toList();
  }

  /**
   * Joins the parts and publishes the object. Repeating the call resumes it after any failure, and
   * returns the same object after a success.
   */
  public StoredObject complete(ObjectKey key, String id, PartList parts, WriteCondition condition) {
    try {
      Upload upload = require(key, id);
      Optional<StoredObject> published = published(key, id, parts);
      if (published.isEmpty()) {
        publisher.check(key, condition);
        FileStatus nearest = publisher.inNearestDirectory(key, directory -> directory);
        StoredObject joined =
            new PartAssembly(fs, upload, parts, InheritedModes.fileIn(nearest)).join();
        // The upload's directory has the default ACL of the time at which the upload began.
        if (!upload.directory().acl().defaults().equals(nearest.acl().defaults())) {
          InheritedModes.giveTo(fs, joined.status(), nearest);
        }
        published =
            Optional.of(
                publisher.publish(
                    joined.status(),
                    key,
                    joined.metadata().withTags(upload.plan().tags()),
                    condition.completing(upload, Instant.now())));
      }
      Staging.abandon(fs, key, upload.directory());
      return published.get();
    } catch (S3Exception | LeaseFsException failure) {
      return published(key, id, parts).orElseThrow(() -> failure);
    }
  }

  private Optional<StoredObject> published(ObjectKey key, String id, PartList parts) {
    return Lookups.findObject(fs, key)
        .filter(object ->
            !id.isEmpty()
                && object.metadata().uploadId().equals(id)
                && object.metadata().etag().equals(parts.etag()));
  }

  public void abort(Upload upload) {
    // By id, because another request may move the directory meanwhile.
    Lookups.discard(fs, FilePath.ofId(upload.directory().id()).text());
    Staging.removePointers(fs, upload.key(), upload.directory());
    directories.prune(upload.directory().path().parent());
  }

  public UploadListing list(Bucket bucket, ObjectListing.Query query, String idMarker) {
    Lookups.requireBucket(fs, bucket);
    Staging.Found found = Staging.search(fs, bucket, query.prefix());
    if (!found.complete()) {
      throw S3Error.ACCESS_DENIED.exception(
          "The uploads cannot be listed here. Give the prefix of a directory that you can read and write.");
    }
    return UploadListing.of(found.uploads(fs, bucket), query, idMarker);
  }
}
