package io.leasefs.chunkserver.fault;

/**
 * Faults that affect the whole process. Thread-safe; both methods return immediately and take
 * effect shortly afterwards.
 */
public interface ProcessFaults {
  /** Ends the process as SIGKILL does. */
  void kill();

  /** Pauses the whole process for this long. */
  void freeze(long nanos);
}
