package io.leasefs.common.model;

/**
 * The attributes that only a versioned bucket and its files have. See {@link FileStatus#versionId},
 * {@link FileStatus#objectLock} and {@link FileStatus#versioning}.
 */
public record VersionDetails(VersionId id, ObjectLock lock, Versioning versioning) {
  public static final VersionDetails NONE =
      new VersionDetails(VersionId.NULL, ObjectLock.NONE, Versioning.OFF);

  public boolean isNone() {
    return equals(NONE);
  }
}
