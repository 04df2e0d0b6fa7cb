package io.leasefs.common.model;

import java.util.Optional;

/**
 * What the master does in the same step as a put or a rename.
 *
 * @param expected if present, the file that must be at the target. The change fails with NOT_FOUND
 *     if there is none, and with ALREADY_EXISTS and the reason CONDITION_FAILED if it differs.
 * @param skipTrash whether a replaced file is deleted permanently
 * @param xattrs added to the published file, replacing those of the same name
 */
public record PublishOptions(Optional<Expected> expected, boolean skipTrash, Xattrs xattrs) {
  public static final PublishOptions NONE =
      new PublishOptions(Optional.empty(), false, Xattrs.NONE);

  /** A file with a {@link FileDetails#contentVersion}. */
  public record Expected(FileId file, long contentVersion) {}

  /** Returns a copy that requires this file, with the same content, at the target. */
  public PublishOptions ifUnchanged(FileStatus file) {
    return new PublishOptions(
        Optional.of(new Expected(file.id(), file.details().contentVersion())), skipTrash, xattrs);
  }

  public PublishOptions withSkipTrash(boolean skip) {
    return new PublishOptions(expected, skip, xattrs);
  }

  public PublishOptions withXattrs(Xattrs added) {
    return new PublishOptions(expected, skipTrash, added);
  }

  /** Whether these options ask for nothing, so that any master can serve the change. */
  public boolean isNone() {
    return equals(NONE);
  }
}
