package io.leasefs.common.model;

import java.time.Instant;

/**
 * The attributes of a file or directory.
 *
 * @param path the path by which it was found
 * @param id its id, which does not change on rename
 * @param folder true for a directory; see {@link #isDirectory}
 * @param lengthBytes the length of a file; a lower bound if {@code lengthIncomplete}
 * @param replication the target number of replicas. For a directory, this and the next two are its
 *     {@link #fileDefaults}.
 * @param chunkBytes the capacity of its chunks
 * @param durability what an acknowledged write to it guarantees
 * @param mode POSIX permission bits; enforced in secure mode
 * @param modifiedMillis milliseconds since the epoch
 * @param createdMillis milliseconds since the epoch
 * @param openWriters the number of sessions that have it open for writing
 * @param chunkCount the number of chunks of a file, or of entries of a directory
 * @param owner empty if it belongs to the administrators, like everything created without TLS
 * @param group empty if it belongs to the administrators
 * @param lengthIncomplete whether {@code lengthBytes} leaves out what has been appended to an open
 *     last chunk since it was last sealed
 * @param details change time, content version, link target and extended attributes
 */
public record FileStatus(
    FilePath path,
    FileId id,
    boolean folder,
    long lengthBytes,
    int replication,
    long chunkBytes,
    Durability durability,
    int mode,
    long modifiedMillis,
    long createdMillis,
    int openWriters,
    int chunkCount,
    String owner,
    String group,
    boolean lengthIncomplete,
    FileDetails details) {

  /** Whether this is a directory. The same as {@link #folder}. */
  public boolean isDirectory() {
    return folder;
  }

  /** Returns a copy with this length, which counts as complete. */
  public FileStatus withLength(long bytes) {
    return copy(path, bytes, false, details);
  }

  public FileStatus withDetails(FileDetails other) {
    return copy(path, lengthBytes, lengthIncomplete, other);
  }

  /**
   * The access control list; {@link Acl#NONE} if the mode says everything. If it has access
   * entries, the mode's group bits are its mask.
   */
  public Acl acl() {
    return details.acl();
  }

  /** The id of this version of a file; {@link VersionId#NULL} unless versioning was enabled. */
  public VersionId versionId() {
    return details.versions().id();
  }

  /** An id of this version that cannot pass to another version, as {@code null} can. */
  public VersionId lastingVersionId() {
    return versionId().isNull() ? VersionId.of(id) : versionId();
  }

  /** The retention and legal hold of a file. A retention is still shown after it has ended. */
  public ObjectLock objectLock() {
    return details.versions().lock();
  }

  /** {@link Versioning#OFF} unless this is the directory of a versioned bucket. */
  public Versioning versioning() {
    return details.versions().versioning();
  }

  /** What a directory gives to its new files. A file has none. */
  public FileDefaults fileDefaults() {
    return folder ? new FileDefaults(replication, chunkBytes, durability) : FileDefaults.NONE;
  }

  /** Whether this file may have holes. */
  public boolean isSparse() {
    return details.holeBytes().isPresent();
  }

  /** Returns this status under another of the file's names. */
  public FileStatus withPath(FilePath other) {
    return copy(other, lengthBytes, lengthIncomplete, details);
  }

  private FileStatus copy(
      FilePath path, long lengthBytes, boolean lengthIncomplete, FileDetails details) {
    return new FileStatus(
        path,
        id,
        folder,
        lengthBytes,
        replication,
        chunkBytes,
        durability,
        mode,
        modifiedMillis,
        createdMillis,
        openWriters,
        chunkCount,
        owner,
        group,
        lengthIncomplete,
        details);
  }

  /** The modification time, with the nanoseconds that a user may have set. */
  public Instant modifiedTime() {
    return details.times().modified().orElseGet(() -> Instant.ofEpochMilli(modifiedMillis));
  }

  /** The access time. Reads do not change it: until it is set, it is the creation time. */
  public Instant accessedTime() {
    return details.times().accessed().orElseGet(() -> Instant.ofEpochMilli(createdMillis));
  }

  /** Whether this is a file with more than one name. */
  public boolean hasOtherNames() {
    return !folder && details.links() > 1;
  }

  /** Whether this is a symbolic link. */
  public boolean isSymlink() {
    return details.linkTarget().isPresent();
  }

  /**
   * Returns an owner or group for display. The default, "(admin)", is not a valid identity name.
   */
  public static String displayName(String ownerOrGroup) {
    return ownerOrGroup.isEmpty() ? "(admin)" : ownerOrGroup;
  }
}
