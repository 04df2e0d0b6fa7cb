package io.leasefs.simulator.runtime;

/** A point at which a task can be paused. */
public enum PausePoint {
  /** After reading the clock, before using the value. */
  CLOCK_READ,
  /** Before a disk operation. */
  BEFORE_DISK,
  /** After a disk operation. */
  AFTER_DISK,
  /** Before sending a message to another process. */
  BEFORE_SEND,
  /** After sending a message. */
  AFTER_SEND,
  /** Before submitting a task to another thread of the process. */
  BEFORE_HAND_ON,
  /**
   * Before reading a master's replicated state, which log entries keep changing during the pause.
   */
  BEFORE_STATE
}
