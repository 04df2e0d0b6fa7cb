package io.leasefs.common.model;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The further attributes of a file or directory.
 *
 * @param changedMillis when its content, name or attributes last changed (POSIX ctime)
 * @param contentVersion with the file's id, identifies its content; compare it only for equality.
 *     It is {@link #UNSETTLED} while the file is being written. Once a file has had an extended
 *     attribute, it is 0 until the file is next opened for writing or concatenated. For other files
 *     it is derived from the modification time and the length.
 * @param linkTarget present for a symbolic link
 * @param xattrs empty in the reply to a change, and for a caller without read permission
 * @param links the names of a file outside the trash, or 2 plus the subdirectories of a directory
 * @param times the access time if one has been set, and the modification time if it has been set
 *     more exactly than in milliseconds
 * @param holeBytes present for a sparse file: its bytes that are in no chunk. Its chunks may have
 *     further holes.
 * @param xattrsHidden whether it is a directory with extended attributes that the caller may not
 *     read; false in the reply to a change
 * @param timeSetSinceWrite whether the file is open for writing, and a user has set its
 *     modification time since the last acknowledged write; false in the reply to a change
 * @param acl see {@link FileStatus#acl}
 * @param versions its version id and lock, or the settings of a versioned bucket
 * @param arrivedMillis when it, or a directory above it, was last moved or restored to its path; 0
 *     if that was no later than the second in which it was written, in the reply to a change, and
 *     below feature level 5
 * @param originalId in a snapshot, the id of the file or directory that this one copies; empty in
 *     the reply to a change, and if the snapshot was taken below feature level 3
 * @param beingWritten whether a writer has begun to change the file, and it is not whole again yet;
 *     the reply to a change may leave it out
 */
public record FileDetails(
    long changedMillis,
    long contentVersion,
    Optional<String> linkTarget,
    Xattrs xattrs,
    int links,
    ExactTimes times,
    OptionalLong holeBytes,
    boolean xattrsHidden,
    boolean timeSetSinceWrite,
    Acl acl,
    VersionDetails versions,
    long arrivedMillis,
    Optional<FileId> originalId,
    boolean beingWritten) {
  /** A content version that matches nothing. */
  public static final long UNSETTLED = -1;

  /** The details of a status that has none. */
  public static final FileDetails UNKNOWN =
      new FileDetails(
          0,
          UNSETTLED,
          Optional.empty(),
          Xattrs.NONE,
          1,
          ExactTimes.NONE,
          OptionalLong.empty(),
          /* xattrsHidden= */ false,
          /* timeSetSinceWrite= */ false,
          Acl.NONE,
          VersionDetails.NONE,
          0,
          Optional.empty(),
          /* beingWritten= */ false);

  public FileDetails withArrivedMillis(long millis) {
    return copy(
        xattrs, xattrsHidden, timeSetSinceWrite, acl, versions, millis, originalId, beingWritten);
  }

  public FileDetails withVersions(VersionDetails other) {
    return other.equals(versions)
        ? this
        : copy(
            xattrs,
            xattrsHidden,
            timeSetSinceWrite,
            acl,
            other,
            arrivedMillis,
            originalId,
            beingWritten);
  }

  public FileDetails withAcl(Acl other) {
    return other.equals(acl)
        ? this
        : copy(
            xattrs,
            xattrsHidden,
            timeSetSinceWrite,
            other,
            versions,
            arrivedMillis,
            originalId,
            beingWritten);
  }

  /** These details for a caller who may not read the extended attributes. */
  public FileDetails withHiddenXattrs() {
    return copy(
        Xattrs.NONE,
        /* xattrsHidden= */ true,
        timeSetSinceWrite,
        acl,
        versions,
        arrivedMillis,
        originalId,
        beingWritten);
  }

  public FileDetails withXattrs(Xattrs all) {
    return copy(
        all,
        /* xattrsHidden= */ false,
        timeSetSinceWrite,
        acl,
        versions,
        arrivedMillis,
        originalId,
        beingWritten);
  }

  /** These details as the master stores them in the reply to a change. */
  public FileDetails forReplyToChange() {
    return copy(
        Xattrs.NONE,
        /* xattrsHidden= */ false,
        /* timeSetSinceWrite= */ false,
        acl,
        versions,
        0,
        Optional.empty(),
        /* beingWritten= */ false);
  }

  private FileDetails copy(
      Xattrs xattrs,
      boolean xattrsHidden,
      boolean timeSetSinceWrite,
      Acl acl,
      VersionDetails versions,
      long arrivedMillis,
      Optional<FileId> originalId,
      boolean beingWritten) {
    return new FileDetails(
        changedMillis,
        contentVersion,
        linkTarget,
        xattrs,
        links,
        times,
        holeBytes,
        xattrsHidden,
        timeSetSinceWrite,
        acl,
        versions,
        arrivedMillis,
        originalId,
        beingWritten);
  }
}
