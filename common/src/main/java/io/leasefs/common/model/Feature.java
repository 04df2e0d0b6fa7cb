package io.leasefs.common.model;

/**
 * What the previous release cannot read or would apply differently, with the level that allows it.
 */
public enum Feature {
  SYNC_ON_CLOSE(5, "the durability on-close"),
  ARRIVAL_TIMES(5, "recording when an entry was moved"),
  HIDDEN_ANCESTORS(5, "recording which removed directories could not be listed"),
  CONDITIONAL_ACLS(5, "changing an ACL only if it is unchanged"),
  CLONES_DROP_SET_ID(5, "dropping the setuid and setgid bits of a clone with another owner"),
  ELAPSED_EXPIRY(5, "expiry by the time that the cluster has run"),
  HOLDS_AFTER_RESTORE(5, "holding the buckets with object lock after a restore"),
  WITHHELD_CHECKSUMS(5, "withholding checksums from users who may only write"),
  CHANGE_RECORDS(5, "recording the changes of the namespace"),
  CHANGE_TIMES(5, "change times that tell restored and open files from their earlier copies"),
  KEPT_CONTENT(5, "keeping the former content of a file that is changed in place"),
  PRIVATE_LINKS(5, "refusing a restored hard link that more users could reach"),
  VERSION_QUOTAS(5, "quotas that limit old versions and refuse no deletion"),
  LOCK_FENCING(5, "fencing a mount that has lost its locks"),
  RELEASED_HOLDS(5, "recording that a legal hold is off"),
  DIRECTORY_LOCKS(5, "locking a directory that is an S3 object"),
  SECOND_SITE_ADVICE(5, "naming the guide when a versioned bucket cannot be mirrored"),
  LARGE_PUTS(5, "storing a file of more than 256 KiB in one piece");

  private final int level;
  private final String description;

  Feature(int level, String description) {
    this.level = level;
    this.description = description;
  }

  /** The lowest level that has this feature. */
  public FeatureLevel level() {
    return new FeatureLevel(level);
  }

  String description() {
    return description;
  }
}
