package io.leasefs.common.api;

/** What an operator can do to a disk of a running chunkserver. Each change may be repeated. */
public enum DiskChange {
  /** Puts a directory without replicas into service. */
  ADD,
  /** Starts moving its replicas away. */
  DRAIN,
  /** Ends a drain. */
  UNDRAIN,
  /** Closes a drained or failed disk for good, and leaves its files. */
  REMOVE,
  /** Starts deleting its quarantined data files. */
  PURGE
}
