package io.leasefs.simulator.liveness;

/** A fault or an operator's command. */
enum Step {
  /** A chunkserver's process or machine dies. */
  LOST_SERVER,
  /** One of three masters dies. */
  LOST_MASTER,
  /** Every operation on one disk fails. */
  LOST_DISK,
  /** Every read from one disk fails. */
  UNREADABLE_DISK,
  /** All machines lose power, often for minutes, and usually one does not boot again. */
  POWER_CUT,
  /** The disks of one server or of all hang for longer than {@code disk.timeout}. */
  STORAGE_PAUSE,
  /** One or two chunkservers send heartbeats, but no client or peer can connect to them. */
  UNREACHABLE_SERVER,
  /** One server's wall clock is a day ahead or behind. */
  WRONG_CLOCK,
  /** The leader changes more often than the repair delay. */
  FREQUENT_ELECTIONS,
  /** {@code node ok-to-stop}, and then a stop if it agrees. */
  STOP,
  /** {@code node maintenance}, and then the same. */
  MAINTENANCE,
  /** {@code node drain}, and then a stop and {@code node rm}. */
  DRAIN,
  /** {@code node rm} of a server that has not been drained. */
  REMOVE;

  boolean isCommand() {
    return compareTo(STOP) >= 0;
  }
}
