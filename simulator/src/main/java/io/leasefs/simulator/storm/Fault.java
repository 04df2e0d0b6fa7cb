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
  /** Messages between a chunkserver and its peers are slow, and any call may arrive twice. */
  SLOW_PEERS,
  /** A chunkserver gets wrong bytes from its peers, with checksums that match them. */
  WRONG_BYTES,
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
  MAINTENANCE,
  /** Copies are throttled from now on. */
  COPY_RATE,
  /** The erasure policy is removed or set again. */
  POLICY,
  /** The replication factor of a file changes. */
  REPLICATION,
  /** A small file is stored with one request, or streamed and closed. */
  CREATE,
  /** A file is overwritten, appended to, truncated or extended by a hole, and often stays open. */
  WRITE,
  /** A new client reads a file. */
  READ,
  /** A file is cloned, and then one of the two is written. */
  CLONE,
  /** The writers' process dies with its files open. */
  KILL_CLIENT,
  /** A snapshot is taken or deleted. */
  SNAPSHOT,
  /** A file is deleted permanently, or moves to the trash. */
  DELETE,
  /** An operator deletes the replicas in quarantine whose chunks the log does not know. */
  CLEAR_QUARANTINE
}
