package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The gateway's extended attributes.
 *
 * <p>An object's metadata names the content version and length that it describes, so it ceases to
 * apply when the file is modified by other means.
 */
final class S3Attributes {
  private static final String OBJECT = KeyVersions.OBJECT_XATTR;
  private static final String TAGS = "s3.tags";
  private static final String UPLOAD = "s3.upload";
  private static final String POINTER = "s3.moved";
  private static final String BUCKET = "s3.bucket";
  private static final String IMPLICIT = Changes.IMPLICIT_MARK;
  private static final String CREATOR = "creator=";

  static final Xattrs OF_KEPT_DIRECTORY = Xattrs.NONE.with(IMPLICIT, "kept".getBytes(ISO_8859_1));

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
    Xattrs object = Xattrs.NONE.with(OBJECT, metadata.toFields(stamp).encode());
    return metadata.tags().isEmpty() ? object : object.withAll(ofTags(metadata.tags()));
  }

  private static Xattrs ofTags(Tags tags) {
    return Xattrs.NONE.with(TAGS, tags.toHeader().getBytes(ISO_8859_1));
  }

  static Tags tags(FileStatus status) {
    return status
        .details()
        .xattrs()
        .get(TAGS)
        .map(value -> parseTags(new String(value, ISO_8859_1)))
        .orElse(Tags.NONE);
  }

  /** An invalid value, which another client may have stored, counts as no tags. */
  static Tags parseTags(String stored) {
    try {
      return Tags.ofHeader(stored);
    } catch (S3Exception invalid) {
      return Tags.NONE;
    }
  }

  /** Returns the changes that replace an object's tags and keep its ETag; none if it has them. */
  static List<PathChange> toSetTags(StoredObject object, Tags tags) {
    FileStatus status = object.status();
    Xattrs present = status.details().xattrs();
    if (tags.isEmpty()) {
      return present.names().contains(TAGS) ? List.of(new PathChange.RemoveXattr(TAGS)) : List.of();
    }
    PathChange setTags = set(ofTags(tags));
    if (status.isDirectory()
        ? metadata(status).isPresent()
        : !present.isEmpty() || status.details().contentVersion() == FileDetails.UNSETTLED) {
      return List.of(setTags);
    }
    if (!status.objectLock().isNone()) {
      return List.of(setTags); // The master refuses new metadata, so the ETag cannot be kept.
    }
    // A first attribute changes a file's content version, from which its ETag is derived.
    String stamp = status.isDirectory() ? contentStamp(status) : stamp(0, status.lengthBytes());
    return List.of(set(of(object.metadata().withTags(Tags.NONE), stamp)), setTags);
  }

  /** Returns the changes after which a directory is no longer an object. */
  static List<PathChange> toImplicit(FileStatus directory) {
    List<PathChange> changes = new ArrayList<>();
    for (String name : List.of(OBJECT, TAGS)) {
      if (directory.details().xattrs().names().contains(name)) {
        changes.add(new PathChange.RemoveXattr(name));
      }
    }
    if (!isImplicit(directory)) {
      changes.add(set(OF_KEPT_DIRECTORY));
    }
    return changes;
  }

  static void setMetadata(LeaseFs fs, FileStatus status, ObjectMetadata metadata) {
    fs.setXattr(status.path().text(), OBJECT, metadata.toFields(contentStamp(status)).encode());
    if (metadata.tags().isEmpty()) {
      removeTags(fs, status);
    } else {
      fs.setXattr(status.path().text(), TAGS, metadata.tags().toHeader().getBytes(ISO_8859_1));
    }
  }

  static void removeTags(LeaseFs fs, FileStatus status) {
    if (status.details().xattrs().names().contains(TAGS)) {
      remove(fs, status.path().text(), TAGS);
    }
  }

  private static void remove(LeaseFs fs, String path, String name) {
    try {
      fs.removeXattr(path, name);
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

  static Xattrs ofCreatedDirectory(String creator) {
    return Xattrs.NONE.with(IMPLICIT, createdBy(creator));
  }

  /** Whether a gateway created a directory, and it has not been given to another user since. */
  static boolean isCreated(FileStatus directory) {
    return directory.isDirectory()
        && creator(directory)
            .filter(user -> directory.owner().isEmpty() || user.equals(directory.owner()))
            .isPresent();
  }

  /** The user for whom a gateway created a directory, if it has recorded that. */
  static Optional<String> creator(FileStatus directory) {
    return directory
        .details()
        .xattrs()
        .get(IMPLICIT)
        .map(mark -> new String(mark, ISO_8859_1))
        .filter(mark -> mark.startsWith(CREATOR))
        .map(mark -> mark.substring(CREATOR.length()));
  }

  /** Whether an older gateway marked a directory, which says nothing about its creator. */
  static boolean hasOldMark(FileStatus directory) {
    return directory.isDirectory()
        && directory.details().xattrs().get(IMPLICIT).filter(mark -> mark.length == 0).isPresent();
  }

  private static byte[] createdBy(String user) {
    return (CREATOR + user).getBytes(ISO_8859_1);
  }

  static boolean hasForeign(FileStatus directory) {
    return !List.of(IMPLICIT, OBJECT, TAGS).containsAll(directory.details().xattrs().names());
  }

  static Optional<Fields> upload(FileStatus directory) {
    return read(directory, UPLOAD);
  }

  static Xattrs ofUpload(Fields fields) {
    return Xattrs.NONE.with(UPLOAD, fields.encode());
  }

  static Optional<Fields> pointer(FileStatus directory) {
    return read(directory, POINTER);
  }

  static Xattrs ofPointer(Fields fields) {
    return Xattrs.NONE.with(POINTER, fields.encode());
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

  /** The change that creates or replaces one attribute. */
  static PathChange set(Xattrs attribute) {
    return new PathChange.SetXattr(attribute, /* mayCreate= */ true, /* mayReplace= */ true);
  }
}
