package io.leasefs.common.model;

/** What an older release cannot read or would apply differently, with the level that allows it. */
public enum Feature {
  REVISED_RULES(1, "the revised rules for permissions, quotas and the trash"),
  CHANGE_GROUPS(1, "batched and atomic changes"),
  DELEGATIONS(1, "delegations"),
  HOLES(1, "holes"),
  SPARE_CHUNKS(1, "spare chunks"),
  ERASURE_CODING(1, "erasure coding"),
  CHUNK_ORIGINS(2, "the origins of copies and parity"),
  SNAPSHOT_SCHEDULES(2, "scheduled snapshots"),
  STORED_LEVEL(2, "storing the level in checkpoints and data directories"),
  CLEAN_STOPS(2, "logging clean stops"),
  READMISSION(2, "readmitting replicas"),
  DISK_CHANGES(2, "adding, draining and removing disks"),
  SMALL_FILE_CHAINS(2, "forwarding small files between chunkservers"),
  UNUSED_CONDITION(2, "requiring that a path is unused"),
  SYNCED_STORES(2, "storing and syncing small files in one request"),
  PROVISIONAL_TIMES(2, "provisional modification times"),
  MAINTENANCE(2, "maintenance mode"),
  ALLOWANCES(2, "delegations under quotas"),
  PARTIAL_COPIES(2, "copies that lack blocks"),
  PRESERVING_CLONES(2, "clones that keep owners and times"),
  COMMITS_DURING_DRAINS(2, "committing small files that a draining server has stored"),
  REFUSAL_TAG(3, "logging refusals under their own tag"),
  DELETION_IN_STEPS(3, "freeing large files and a large trash in steps"),
  LOGGED_REBALANCE(3, "continuing a rebalance under a new leader"),
  SHARED_SNAPSHOTS(3, "snapshots that share unchanged directories"),
  LOCKED_SNAPSHOTS(3, "locked snapshots"),
  MIRRORS(3, "mirrors"),
  TIMES_SET_WHILE_OPEN(3, "keeping a modification time that was set while the file was open"),
  UNDOABLE_REMOVAL(4, "keeping what a mount removes in the trash"),
  RESTORE_BY_VERSION(4, "restoring or purging a chosen entry of the trash"),
  READMISSION_ANYWHERE(4, "readmitting a replica on a server that has a member"),
  SCHEDULE_TIERS(4, "snapshot schedules with several tiers"),
  SNAPSHOT_SHARES(4, "limits on snapshots by owner"),
  RESTORE_KEEPS_SETTINGS(
      4, "keeping the quotas, policies and schedules of subdirectories in a restore"),
  PRIVATE_NAMES(4, "refusals that name only paths that the caller can reach"),
  CONTENT_CHECKSUMS(4, "ETags that follow from the content"),
  ACLS(4, "access control lists"),
  PRIVILEGED_XATTRS(4, "extended attributes that only administrators may set"),
  INHERITED_SETGID(4, "passing the setgid bit on to new directories"),
  FILE_DEFAULTS(4, "the defaults of a directory for its new files"),
  WHITEOUTS(4, "renames that leave a whiteout"),
  MIRROR_GAPS(4, "rounds of a mirror that leave out unreadable files"),
  SITE_LEASE_WITHDRAWAL(4, "turning a site lease off before the first round is complete"),
  CLIENTS_OF_LOCKS(4, "recording which client has a lock session"),
  CLIENT_EVICTION(4, "evicting clients"),
  OBJECT_VERSIONS(4, "versioned buckets and object lock"),
  SYNC_ON_CLOSE(5, "the durability on-close"),
  ARRIVAL_TIMES(5, "recording when an entry was moved"),
  HIDDEN_ANCESTORS(5, "recording which removed directories could not be listed"),
  CONDITIONAL_ACLS(5, "changing an ACL only if it is unchanged"),
  CLONES_DROP_SET_ID(5, "dropping the setuid and setgid bits of a clone with another owner"),
  ELAPSED_EXPIRY(5, "expiry by the time that the cluster has run"),
  HOLDS_AFTER_RESTORE(5, "holding the buckets with object lock after a restore"),
  WITHHELD_CHECKSUMS(5, "withholding checksums from users who may only write"),
  LOCK_FENCING(5, "fencing a mount that has lost its locks");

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
