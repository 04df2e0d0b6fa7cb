package io.leasefs.simulator.liveness;

/**
 * A part of a combination that a seed can reach. A {@link SituationRecorder} notes which of them
 * hold at the same moment.
 */
enum Situation {
  // What happens at that moment, unless it is a step.
  ELECTION,
  DISK_RETURN,
  SERVER_STOP,
  START_WITH_WRONG_CLOCK,
  COPY,
  /** A reconfiguration has chosen its seed. */
  RECOVERY,
  REMOVAL,

  // The state of the cluster.
  FAILED_DISK,
  TWO_BROKEN_DISKS,
  UNREPORTED_DISK,
  /** A broken disk has given errors, but is still in service. */
  BROKEN_DISK_IN_SERVICE,
  ONE_OF_TWO_DISKS_FAILED,
  NO_WORKING_DISK,
  DEAD_SERVER,
  STOPPED_SERVER,
  TWO_STOPPED_SERVERS,
  UNREACHABLE_SERVER,
  TWO_UNREACHABLE_SERVERS,
  TWO_REACHABLE_SERVERS,
  THREE_SERVERS,
  MAINTENANCE,
  DRAINING_SERVER,
  DRAINING_STOPPED_SERVER,
  DRAINING_UNREACHABLE_SERVER,
  LEADER_CLOCK_BEHIND,
  FOLLOWER_CLOCK_BEHIND,

  // The chunk of a copy, a recovery or a removal.
  OPEN_CHUNK,
  IN_STRIPE,
  ONE_USABLE_MEMBER,
  UNCERTAIN_MEMBER,
  UNREACHABLE_MEMBER,
  DEAD_MEMBER,
  MEMBER_BESIDE_FAILED_DISK,
  TARGET_BESIDE_FAILED_DISK
}
