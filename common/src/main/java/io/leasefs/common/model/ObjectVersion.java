package io.leasefs.common.model;

/**
 * One version of a key in a versioned bucket. {@link FilePath#ofId} reads its content.
 *
 * @param status has the key's path
 * @param marker whether it is a delete marker, which has no content
 * @param replacedMillis when it ceased to be the latest; 0 if it is the latest
 */
public record ObjectVersion(
    FileStatus status, VersionId id, boolean marker, boolean latest, long replacedMillis) {

  /**
   * The id with which to continue a listing after this version. Unlike "null", it cannot pass to
   * another version, and it still marks a position if this one is deleted.
   */
  public VersionId lastingId() {
    return id.isNull() ? VersionId.of(status.id()) : id;
  }
}
