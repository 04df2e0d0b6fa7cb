package io.leasefs.simulator.storm;

/** What can happen to the cluster during a storm. */
enum Fault {
  /** A chunkserver's process is killed, and starts again later. */
  KILL,
  /** A chunkserver dies in the middle of a task, at a disk operation. */
  DIE_AT_DISK,
  POWER_CUT,
  FREEZE,
  KILL_MASTER,
  STEP_DOWN,
  /** Only the masters can reach a chunkserver, so that they must learn it from its peers. */
  UNREACHABLE,
  /** A chunkserver cannot reach the masters, but still serves its peers. */
  CUT_OFF,
  /** A disk is taken out of service, as after a timeout, and returns by itself. */
  DISK_OUT,
  /** A disk fails all its operations for a while. Its server may restart without it. */
  DISK_ERRORS,
  DISK_STALL,
  DISK_FULL,
  /** One bit flips in the content of a replica or in a pack. */
  BIT_FLIP,
  /** One bit flips in the journal of a replica. */
  JOURNAL_ROT,
  /** A machine restarts with empty disks. */
  WIPE,
  DRAIN,
  DISK_DRAIN,
  REBALANCE,
  /** The erasure policy is removed or set again. */
  POLICY,
  /** The replication factor of a file changes. */
  REPLICATION,
  /** A small file is stored with one request, or streamed and closed. */
  CREATE,
  /** A file gets new bytes by an overwrite or an append, and often stays open. */
  WRITE,
  /** The writers' process dies with its files open. */
  KILL_CLIENT,
  /** A snapshot is taken or deleted. */
  SNAPSHOT,
  DELETE,
  /** An operator deletes the replicas in quarantine whose chunks the log does not know. */
  CLEAR_QUARANTINE
}
