package io.leasefs.common.model;

/** The lease and replica events that servers record for operators and for the demo's checks. */
public enum EventKind {
  // Recorded by the master.
  SERVER_REGISTERED,
  SERVER_SILENT,
  SESSION_ENDED,
  LEASE_GRANTED,
  LEASE_RELEASED,
  LEASE_REVOKED,
  LEASE_EXPIRED,
  CHANGE_BEGUN,
  CHANGE_RECOVERING,
  CHANGE_ACTIVATED,
  CHUNK_SEALED,
  CHUNK_UNAVAILABLE,
  REPLICA_ADDED,
  REPLICA_REMOVED,
  REPLICA_DAMAGED,
  SERVER_DRAINING,
  MASTER_READY,
  // Recorded by a chunkserver.
  HOLDER_GRANTED,
  HOLDER_RENEWED,
  HOLDER_ENDED,
  HOLDER_FIRST_ACKNOWLEDGEMENT,
  HOLDER_LAST_ACKNOWLEDGEMENT,
  HOLDER_REFUSED_LATE,
  REPLICA_PROMISED,
  REPLICA_STARTED_VERSION,
  DISK_FAILED,
  PAUSE_SEEN,
  SCRUB_FOUND_DAMAGE,
  REPLICA_MENDED,
  // Recorded by the master. Only clients that ask for these receive them.
  SNAPSHOT_BEGUN,
  SNAPSHOT_SEALING,
  SNAPSHOT_DONE,
  CHUNK_COPIED,
  // Likewise, with a request of their own.
  DELEGATION_GRANTED,
  DELEGATION_RECALLED,
  DELEGATION_RETURNED,
  DELEGATION_EXPIRED,
  LOCK_GRANTED,
  LOCK_RELEASED,
  LOCK_EXPIRED,
  CACHE_SESSION_OPENED,
  CACHE_SESSION_CLOSED,
  CACHE_SESSION_EXPIRED,
  // Recorded by the master or a chunkserver. Likewise, with a request of its own.
  REMOVAL_REFUSED,
  // Recorded by the master. Likewise, with a request of their own.
  CLIENT_EVICTING,
  CLIENT_EVICTED;

  /** Whether it is about the eviction of a client. */
  public boolean concernsEviction() {
    return this == CLIENT_EVICTING || this == CLIENT_EVICTED;
  }

  /** Whether it is about a delegation, a lock or a cache session. */
  public boolean concernsClientLease() {
    return compareTo(DELEGATION_GRANTED) >= 0 && compareTo(CACHE_SESSION_EXPIRED) <= 0;
  }
}
