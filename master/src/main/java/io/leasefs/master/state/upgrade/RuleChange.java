package io.leasefs.master.state.upgrade;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;

/**
 * A change of the rules in a release up to 0.7, with the feature level from which it applies. A
 * leader serves only at level 4 or above, where all of these apply. The log holds requests, though,
 * so its older entries must still be replayed under the rules of their level.
 */
public enum RuleChange {
  REVISED_RULES(1, "the revised rules for permissions, quotas and the trash"),
  CHUNK_ORIGINS(2, "the origins of copies and parity"),
  SNAPSHOT_SCHEDULES(2, "scheduled snapshots"),
  CLEAN_STOPS(2, "logging clean stops"),
  PROVISIONAL_TIMES(2, "provisional modification times"),
  MAINTENANCE(2, "maintenance mode"),
  ALLOWANCES(2, "delegations under quotas"),
  PRESERVING_CLONES(2, "clones that keep owners and times"),
  COMMITS_DURING_DRAINS(2, "committing small files that a draining server has stored"),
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
  ACLS(4, "access control lists"),
  PRIVILEGED_XATTRS(4, "extended attributes that only administrators may set"),
  INHERITED_SETGID(4, "passing the setgid bit on to new directories"),
  FILE_DEFAULTS(4, "the defaults of a directory for its new files"),
  MIRROR_GAPS(4, "rounds of a mirror that leave out unreadable files"),
  SITE_LEASE_WITHDRAWAL(4, "turning a site lease off before the first round is complete"),
  CLIENTS_OF_LOCKS(4, "recording which client has a lock session"),
  CLIENT_EVICTION(4, "evicting clients"),
  OBJECT_VERSIONS(4, "versioned buckets and object lock");

  private final int level;
  private final String description;

  RuleChange(int level, String description) {
    this.level = level;
    this.description = description;
  }

  public FeatureLevel level() {
    return new FeatureLevel(level);
  }

  public boolean appliesAt(FeatureLevel current) {
    return current.number() >= level;
  }

  /** Rejects an entry from before this change. The state stores the message, so it must stay. */
  public void requireAt(FeatureLevel current) {
    if (!appliesAt(current)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.UNSUPPORTED,
          "feature level "
              + level
              + " is needed for "
              + description
              + ", but the cluster is at level "
              + current
              + ": upgrade and start all servers, then run 'leasefs upgrade finalize'");
    }
  }
}
