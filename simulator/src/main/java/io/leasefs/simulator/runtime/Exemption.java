package io.leasefs.simulator.runtime;

/**
 * A case in which a check does not apply, with the largest share of all seeds that may use it.
 *
 * <p>A change can weaken a check without touching it, by making an exempted case common. {@link
 * ExemptionTally} notices that. A share is the probability with which a seed draws the case, if
 * that is known. Otherwise it is the share among 500 seeds with a margin of up to three standard
 * deviations, and at least 1 %.
 */
public enum Exemption {
  /** An ACL is not as modelled, after a failed change or under a lease that the clocks broke. */
  ACLS_UNCERTAIN("ACLS.uncertain", 0.02),
  /**
   * A new file is not as modelled, after a failed change or under a lease that the clocks broke.
   */
  FILE_DEFAULTS_UNCERTAIN("FILE_DEFAULTS.uncertain", 0.02),
  /** The clocks drift beyond the bound, so nothing that relies on leases in time is checked. */
  CLOCKS_DRIFT("CLOCKS.drift", 0.125),
  /** Hosts are suspended and wall clocks step, so a client cannot tell how much time has passed. */
  CLOCKS_SUSPENDED("CLOCKS.suspended", 0.07),
  /** Two servers hold a lease at once, and the clocks drift beyond the bound. */
  I1_CLOCK_DRIFT("I1.clock-drift", 0.03),
  /** One of two holders has sealed its replica, which ends its lease. */
  I1_SEALED("I1.sealed", 0.01),
  /** A holder has sealed its replica, but has not yet learned that its lease has ended. */
  I2_SEALED("I2.sealed", 0.66),
  /** The holder of a sealed chunk's lease has a corrupt replica, which serves nothing. */
  I2_DAMAGED("I2.damaged", 0.01),
  /** A server's term has decreased, because it has started without the only disk that had it. */
  I3_ABSENT_DISK("I3.absent-disk", 0.01),
  /** A replica is corrupt, so its promises and its own invariant are not checked. */
  I3_DAMAGED("I3.damaged", 0.36),
  /** A fault has wiped, rolled back or corrupted the disk that stored promises. */
  I3_LOST_DISK("I3.lost-disk", 0.26),
  /** A replica's pack record was unreadable, so it has no history to compare. */
  I4_LOST_HISTORY("I4.lost-history", 0.02),
  /** A crash check finds bad blocks while a failed fsync is still being handled. */
  I6_BUSY_QUEUE("I6.busy-queue", 0.01),
  /** A member that lacks an acknowledged mutation is corrupt. */
  I6_DAMAGED("I6.damaged", 0.01),
  /** A deleted replica is back after a power cut, and may lack acknowledged data. */
  I6_DELETED("I6.deleted", 0.05),
  /** Data is not synced in a replica whose files were corrupted or have failed an fsync. */
  I6_FAULTY_DISK("I6.faulty-disk", 0.01),
  /** A fault may have lost a replica's acknowledged data, so crash checks no longer require it. */
  I6_FORGOTTEN("I6.forgotten", 0.55),
  /** A member that lacks an acknowledged mutation has had a fault that loses data. */
  I6_LOST_DATA("I6.lost-data", 0.01),
  /** A fault has corrupted a replica's files, so crash checks skip that replica. */
  I6_NO_CRASH_CHECK("I6.no-crash-check", 0.29),
  /** An fsync has failed on a server, so its crash checks do not crash a second time. */
  I6_NO_SECOND_CRASH("I6.no-second-crash", 0.055),
  /** A lone restarted member becomes the seed without the answer of a member that is drained. */
  I6_RESTARTED_DRAINED("I6.restarted-drained", 0.01),
  /** An uncertain member becomes the seed without the answer of a member that is drained. */
  I6_SILENT_DRAINED("I6.silent-drained", 0.01),
  /** An uncertain member becomes the seed, and a silent one cannot have more acknowledged data. */
  I6_SILENT_REDUNDANT("I6.silent-redundant", 0.01),
  /** Data is not synced on a disk that has timed out, and its server has not restarted yet. */
  I6_TIMED_OUT_DISK("I6.timed-out-disk", 0.01),
  /** An answer was decided before a promise, by a task that was then paused. */
  I7_PAUSED("I7.paused", 0.01),
  /** An answer was decided before a promise, and then waited for a permit. */
  I7_PERMIT("I7.permit", 0.01),
  /** A sealed replica answers a late request after a promise. */
  I7_SEALED("I7.sealed", 0.01),
  /** A read sees less than was acknowledged, but no less than a truncation has left. */
  I8_TRUNCATED("I8.truncated", 0.35),
  /** The search for a linearization has exceeded its budget. */
  I8_UNDECIDED("I8.undecided", 0.01),
  /** A client from before a restore gets a reply that the lost log cannot judge. */
  I9_BEFORE_RESTORE("I9.before-restore", 0.01),
  /** A repeated open or AddChunk fails, because its right to write has gone since. */
  I9_LOST_OPENING("I9.lost-opening", 0.29),
  /** A refusal is not committed, and its chunk may have changed while the task was paused. */
  I9_PAUSED("I9.paused", 0.01),
  /** A mirror reads again a part of a file that had not arrived whole when an attempt ended. */
  MIRROR_IN_FLIGHT("MIRROR.in-flight", 0.8),
  /** A mirror's status is ok, before the mirror could know that the standby lacks data. */
  MIRROR_UNNOTICED("MIRROR.unnoticed", 0.75),
  /** A switch succeeds, and the standby's loss was not noticed before the last round began. */
  MIRROR_UNNOTICED_AT_SWITCH("MIRROR.unnoticed-at-switch", 0.05),
  /** A write was not mirrored before a promotion, and its site has lost all its disks. */
  MIRROR_WIPED("MIRROR.wiped", 0.25),
  /** A success was decided within the site lease, by a task that was then paused. */
  MIRROR_PAUSED("MIRROR.paused", 0.01),
  /** An orphan replica stays, because not all members of its chunk are healthy. */
  I10_ORPHAN_KEPT("I10.orphan-kept", 0.01),
  /** A replica that was rebuilt from parity lacks earlier results and versions. */
  I10_REBUILT("I10.rebuilt", 0.02),
  /** A replica outside the version acknowledges, and has the logged seal. */
  I11_SEALED("I11.sealed", 0.09),
  /** After a restore, snapshots and clones are checked only by reading them. */
  I17_RESTORED("I17.restored", 0.08),
  /** A member is deleted by a command that was meant to free its space. */
  I19_CONDEMNED("I19.condemned", 0.01),
  /** Writes resume late, in a run that may lose data or has too much clock drift. */
  I19_DOUBLED("I19.doubled", 0.01),
  /** Faults have hit all members of a chunk, so the run is checked for safety only. */
  I19_NO_HEALTHY_REPLICA("I19.no-healthy-replica", 0.01),
  /** The masters are lost as the faults end, so only the restored cluster must converge. */
  I19_RESTORED_UNDER_LOAD("I19.restored-under-load", 0.05),
  /** Writes resume late, because a snapshot of the root was logging its slices. */
  I19_SLICES("I19.slices", 0.01),
  /** A holder has reported a loss during a change, so its model is no longer exact. */
  I24_AFTER_LOSS("I24.after-loss", 0.04),
  /** A client misses a holder's change, and the clocks have broken the lease. */
  I24_CLOCK_DRIFT("I24.clock-drift", 0.02),
  /** A client misses a holder's change after a restore. */
  I24_RESTORED("I24.restored", 0.01),
  /** A read finds corruption, and a fault has hit that replica or its whole disk. */
  I26_CORRUPTING_FAULTS("I26.corrupting-faults", 0.1),
  /** More than 1.1 times the necessary bytes are sent, because the master moved writes. */
  I28_RESENT("I28.resent", 0.01),
  /** A deletion relies on a member that has only just failed, which the master cannot know. */
  I29_UNEXAMINED("I29.unexamined", 0.07),
  /** The status is wrong at first, while reports or conversions are under way. */
  I30_ASKED_AGAIN("I30.asked-again", 0.01),
  /** A replica is corrupt, and neither a read nor the scrubber has noticed. */
  I30_UNNOTICED("I30.unnoticed", 0.01),
  /** A link is not as modelled, after a failed change or under a lease that the clocks broke. */
  LINKS_UNCERTAIN("LINKS.uncertain", 0.01),
  /** A restore, or the repair of a file without a writer, exceeds a quota. */
  QUOTA_OVER_LIMIT("QUOTA.over-limit", 0.01),
  /** The cluster recovers only after the command that its status names. */
  RECOVERY_COMMAND("RECOVERY.command", 0.1),
  /** Faults have taken every replica of a file, so only the other files must be readable. */
  RECOVERY_LOST("RECOVERY.lost", 0.05),
  /** Fewer than two chunkservers can take replicas, so the operator must add one. */
  RECOVERY_NEW_SERVER("RECOVERY.new-server", 0.2),
  /** A restored file has the older content of a chunk that it had dropped. */
  RESTORE_OLDER_CHUNK("RESTORE.older-chunk", 0.2),
  /** A restored file is unreadable, and was deleted or shortened after the backup. */
  RESTORE_REMOVED("RESTORE.removed", 0.16),
  /** A restored cluster settles late, because its copies keep to an operator's rate. */
  RESTORE_THROTTLED("RESTORE.throttled", 0.01),
  /** A restored file is unreadable, and has a chunk that was never written. */
  RESTORE_UNWRITTEN("RESTORE.unwritten", 0.01),
  /** A server is refused, because it lacks the only disk that has its last registration. */
  START_WITHOUT_DISK("START.without-disk", 0.01),
  /** A client fails while the status is healthy, less than 40 s after a fault. */
  TRUTH_RECENT_FAULT("TRUTH.recent-fault", 0.05),
  /** A stop is allowed with a warning, because the cluster has at most two chunkservers. */
  TRUTH_TWO_SERVERS("TRUTH.two-servers", 0.02),
  /** A broken disk has not yet given its server an error, so the cluster may still rely on it. */
  TRUTH_UNNOTICED("TRUTH.unnoticed", 0.15);

  private final String label;
  private final double maxShare;

  Exemption(String label, double maxShare) {
    this.label = label;
    this.maxShare = maxShare;
  }

  /** Its name in the output of {@code leasefs simulate}. */
  public String label() {
    return label;
  }

  double maxShare() {
    return maxShare;
  }
}
