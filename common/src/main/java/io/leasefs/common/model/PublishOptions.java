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
 */
public record PublishOptions(
    Optional<Expected> expected, boolean skipTrash, Xattrs xattrs, boolean expendable) {
  public static final PublishOptions NONE =
      new PublishOptions(Optional.empty(), false, Xattrs.NONE);

  /** Options under which a replaced file stays in the trash until it expires. */
  public PublishOptions(Optional<Expected> expected, boolean skipTrash, Xattrs xattrs) {
    this(expected, skipTrash, xattrs, false);
  }

  /** A file with a {@link FileDetails#contentVersion}. */
  public record Expected(FileId file, long contentVersion) {}

  /** Returns a copy that requires this file, with the same content, at the target. */
  public PublishOptions ifUnchanged(FileStatus file) {
    return new PublishOptions(
        Optional.of(new Expected(file.id(), file.details().contentVersion())),
        skipTrash,
        xattrs,
        expendable);
  }

  public PublishOptions withSkipTrash(boolean skip) {
    return new PublishOptions(expected, skip, xattrs, expendable);
  }

  public PublishOptions withExpendable(boolean mayGoEarly) {
    return new PublishOptions(expected, skipTrash, xattrs, mayGoEarly);
  }

  public PublishOptions withXattrs(Xattrs added) {
    return new PublishOptions(expected, skipTrash, added, expendable);
  }

  /** Whether these options ask for nothing, so that any master can serve the change. */
  public boolean isNone() {
    return equals(NONE);
  }
}
