package io.leasefs.simulator.storm;

/** What can happen to the cluster during a storm. */
enum Fault {
  /** A chunkserver's process is killed, and starts again later. */
  KILL,
  POWER_CUT,
  FREEZE,
  /** A disk is taken out of service, as after a timeout, and returns by itself. */
  DISK_OUT,
  DISK_FULL,
  /** One bit of a replica flips. */
  BIT_FLIP,
  /** A machine restarts with empty disks. */
  WIPE,
  STEP_DOWN,
  DRAIN,
  DISK_DRAIN,
  /** The erasure policy is removed or set again. */
  POLICY,
  OVERWRITE,
  DELETE
}
