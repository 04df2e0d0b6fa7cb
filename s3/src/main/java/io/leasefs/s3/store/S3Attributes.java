package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.Optional;

/**
 * The gateway's extended attributes.
 *
 * <p>An object's metadata names the content version and length that it describes, so it ceases to
 * apply when the file is modified by other means.
 */
final class S3Attributes {
  private static final String OBJECT = "s3.object";
  private static final String UPLOAD = "s3.upload";
  private static final String BUCKET = "s3.bucket";
  private static final String IMPLICIT = "s3.implicit";

  /** Stands for the content of a staged file whose version is not known yet. */
  private static final String PLANNED = "planned";

  private S3Attributes() {}

  static String contentStamp(FileStatus status) {
    return status.isDirectory()
        ? "directory"
        : stamp(status.details().contentVersion(), status.lengthBytes());
  }

  private static String stamp(long version, long length) {
    return version + "/" + length;
  }

  static Optional<ObjectMetadata> metadata(FileStatus status) {
    return read(status, OBJECT)
        .flatMap(fields -> ObjectMetadata.fromFields(fields, contentStamp(status)));
  }

  /** A file's content version becomes 0 with its first extended attribute. */
  static Xattrs ofNewFile(ObjectMetadata metadata, long length) {
    return of(metadata, stamp(0, length));
  }

  static Xattrs ofStagedFile(ObjectMetadata metadata, FileStatus staged) {
    return staged.details().xattrs().isEmpty()
        ? ofNewFile(metadata, staged.lengthBytes())
        : of(metadata, contentStamp(staged));
  }

  private static Xattrs of(ObjectMetadata metadata, String stamp) {
    return Xattrs.NONE.with(OBJECT, metadata.toFields(stamp).encode());
  }

  static void setMetadata(LeaseFs fs, FileStatus status, ObjectMetadata metadata) {
    fs.setXattr(status.path().text(), OBJECT, metadata.toFields(contentStamp(status)).encode());
  }

  static void removeMetadata(LeaseFs fs, String path) {
    try {
      fs.removeXattr(path, OBJECT);
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.NO_SUCH_XATTR) {
        throw failure;
      }
    }
  }

  static Optional<ObjectMetadata> plannedMetadata(FileStatus staged) {
    return read(staged, OBJECT).flatMap(fields -> ObjectMetadata.fromFields(fields, PLANNED));
  }

  static void setPlannedMetadata(LeaseFs fs, String stagedPath, ObjectMetadata metadata) {
    fs.setXattr(stagedPath, OBJECT, metadata.toFields(PLANNED).encode());
  }

  /** See {@link ImplicitDirectories}. */
  static boolean isImplicit(FileStatus directory) {
    return directory.isDirectory() && directory.details().xattrs().get(IMPLICIT).isPresent();
  }

  static Xattrs ofImplicitDirectory() {
    return Xattrs.NONE.with(IMPLICIT, new byte[0]);
  }

  static void setImplicit(LeaseFs fs, String path) {
    fs.setXattr(path, IMPLICIT, new byte[0]);
  }

  static boolean hasOthersThanImplicit(FileStatus directory) {
    return !directory.details().xattrs().names().stream().allMatch(IMPLICIT::equals);
  }

  static Optional<Fields> upload(FileStatus directory) {
    return read(directory, UPLOAD);
  }

  static Xattrs ofUpload(Fields fields) {
    return Xattrs.NONE.with(UPLOAD, fields.encode());
  }

  static String location(FileStatus bucket) {
    return read(bucket, BUCKET).map(fields -> fields.get("location")).orElse("");
  }

  static Xattrs ofBucket(String location) {
    return Xattrs.NONE.with(BUCKET, new Fields().put("location", location).encode());
  }

  private static Optional<Fields> read(FileStatus status, String name) {
    return status.details().xattrs().get(name).map(Fields::parse);
  }
}
