package io.leasefs.common.model;

import java.util.Optional;

/**
 * What the master does in the same step as a put or a rename.
 *
 * @param expected if present, the file that must be at the target. The change fails with NOT_FOUND
 *     if there is none, and with ALREADY_EXISTS and the reason CONDITION_FAILED if it differs.
 * @param skipTrash whether a replaced file is deleted permanently
 * @param xattrs added to the published file, replacing those of the same name
 * @param expendable whether a replaced file that goes to the trash may be removed from it early,
 *     when such versions exceed the directory's quota or the cluster runs low on space
 * @param lock given to the published file. Unless the bucket has object lock, the change fails with
 *     INVALID_ARGUMENT and the reason NO_OBJECT_LOCK.
 * @param clientMillis the client's time when it asked for a retention; 0 if that is not known
 */
public record PublishOptions(
    Optional<Expected> expected,
    boolean skipTrash,
    Xattrs xattrs,
    boolean expendable,
    ObjectLock lock,
    long clientMillis) {
  public static final PublishOptions NONE =
      new PublishOptions(
          Optional.empty(), false, Xattrs.NONE, /* expendable= */ false, ObjectLock.NONE, 0);

  /** A file with a {@link FileDetails#contentVersion}. */
  public record Expected(FileId file, long contentVersion) {}

  /** Returns a copy that requires this file, with the same content, at the target. */
  public PublishOptions ifUnchanged(FileStatus file) {
    return new PublishOptions(
        Optional.of(new Expected(file.id(), file.details().contentVersion())),
        skipTrash,
        xattrs,
        expendable,
        lock,
        clientMillis);
  }

  public PublishOptions withSkipTrash(boolean skip) {
    return new PublishOptions(expected, skip, xattrs, expendable, lock, clientMillis);
  }

  public PublishOptions withExpendable(boolean mayGoEarly) {
    return new PublishOptions(expected, skipTrash, xattrs, mayGoEarly, lock, clientMillis);
  }

  public PublishOptions withXattrs(Xattrs added) {
    return new PublishOptions(expected, skipTrash, added, expendable, lock, clientMillis);
  }

  /** Returns a copy that locks the file, and for which the blocking client supplies the time. */
  public PublishOptions withLock(ObjectLock added) {
    return withLock(added, 0);
  }

  /** Like {@link #withLock(ObjectLock)}, for a caller with its own clock. */
  public PublishOptions withLock(ObjectLock added, long nowMillis) {
    return new PublishOptions(
        expected,
        skipTrash,
        xattrs,
        expendable,
        added,
        added.retention().isPresent() ? nowMillis : 0);
  }

  /** Whether these options ask for nothing, so that any master can serve the change. */
  public boolean isNone() {
    return equals(NONE);
  }
}
