package io.leasefs.chunkserver.replica;

import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;

/**
 * An effect that the replica's state machine, {@link ReplicaCore}, asks its caller to perform. The
 * disk actions of a chunk run one at a time in id order, even if different events caused them. All
 * other actions run immediately, in list order.
 */
public sealed interface ReplicaAction {

  // ---- disk, in step order -----------------------------------------------------------------

  /**
   * An action for the chunk's disk queue. Each {@link ReplicaCore} numbers them from 1. {@link
   * ReplicaEvent.DiskDone} reports completions in that order, several at once if they share an
   * fsync.
   */
  sealed interface DiskAction extends ReplicaAction {
    long id();
  }

  /**
   * Appends the record to the journal. The payload goes directly into the data file if it
   * overwrites nothing (protocol, section 6).
   *
   * @param force if true, completes when this and all earlier records are fsynced; otherwise when
   *     the record is in the page cache
   */
  record Append(long id, Mutation mutation, boolean force) implements DiskAction {}

  /** Advances the commit point to this serial, at which the chunk has this length. No fsync. */
  record Commit(long id, long serial, long lengthBytes) implements DiskAction {}

  /**
   * Stores a promise to reject lower versions. Completes when it and all earlier records are
   * fsynced.
   */
  record StorePromise(long id, long version) implements DiskAction {}

  /** Discards all records above this serial, leaving this chunk length. Completes when fsynced. */
  record Cut(long id, long serial, long lengthBytes) implements DiskAction {}

  /**
   * Stores whether the replica may be missing acknowledged writes, and whether it is a learner.
   * Completes when fsynced.
   */
  record StoreStanding(long id, Heartbeat.Certainty certainty, boolean learner)
      implements DiskAction {}

  /**
   * Computes the CRC32C of the content as of this serial, including payload that is still only in
   * the journal. The result arrives as {@link ReplicaEvent.Checksummed} and is kept with the seal.
   */
  record ComputeChecksum(long id, long serial, long lengthBytes) implements DiskAction {}

  /**
   * Reads records with their payload, starting at this serial: at least one, and up to about {@code
   * maxBytes}. The result arrives as {@link ReplicaEvent.RecordsRead}.
   */
  record ReadBack(long id, long fromSerial, long maxBytes) implements DiskAction {}

  /**
   * Replaces the journal's records up to the snapshot's serial, which is committed, with the
   * snapshot. Their payload is first written to the data file and fsynced. Later records are kept.
   */
  record Compact(long id, ReplicaImage.Snapshot snapshot) implements DiskAction {}

  // ---- peers and clients -------------------------------------------------------------------

  /** Sends a message to the chunk's replica on another server. Dropped if that is unreachable. */
  record Send(ServerId to, PeerMessage message) implements ReplicaAction {}

  /** Answers a client's write. */
  record Answer(long ticket, FrameAnswer answer) implements ReplicaAction {}

  /**
   * Serves a read from the committed bytes below this length, as of this serial or later.
   *
   * @param sealed whether the chunk is sealed at this length
   */
  record ServeRead(long ticket, long serial, long lengthBytes, long version, boolean sealed)
      implements ReplicaAction {}

  /** Refuses a read with STALE_VERSION, NOT_PRIMARY, UNREACHABLE, CORRUPT, TIMED_OUT or BUSY. */
  record RefuseRead(long ticket, ErrorCode code, String message) implements ReplicaAction {}

  // ---- for the next heartbeat --------------------------------------------------------------

  /**
   * Answers the master's seal command, which asks for a promise to reject older versions, with the
   * state of this replica's log.
   */
  record ReportSeal(Heartbeat.SealAnswer answer) implements ReplicaAction {}

  /** Reports that the record that starts a version is durable on this replica. */
  record ReportVersionStarted(Heartbeat.VersionStarted started) implements ReplicaAction {}

  /** Reports a failed member of the chain. Repeated every second while the failure lasts. */
  record ReportFailedMember(Heartbeat.FailedMember failed) implements ReplicaAction {}

  /** Reports a change of state: the replica is sealed, corrupt, or no longer a learner. */
  record ReportReplica(Heartbeat.ReplicaReport report) implements ReplicaAction {}

  /** Releases the lease. The replica does not use it again. */
  record ReleaseLease(Heartbeat.LeaseName lease) implements ReplicaAction {}

  // ---- event log ---------------------------------------------------------------------------

  /**
   * Records an event for this chunk.
   *
   * @param atNanos the time of the event, on the clock passed to {@link ReplicaCore#step}
   */
  record Note(EventKind kind, long version, long atNanos) implements ReplicaAction {}
}
