package io.leasefs.chunkserver.replica;

import io.leasefs.chunkserver.lease.LeaseValidity;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;

/** An input to the replica's state machine, {@link ReplicaCore}. Every event is safe to repeat. */
public sealed interface ReplicaEvent {
  /**
   * A client's frame, whose payload has been verified against its checksums.
   *
   * @param ticket identifies the frame to the caller; returned in exactly one {@link
   *     ReplicaAction.Answer}, in this step or a later one
   */
  record FrameArrived(long ticket, Frame frame) implements ReplicaEvent {}

  /** A message from a peer, whose payload has been verified. */
  record PeerArrived(ServerId from, PeerMessage message) implements ReplicaEvent {}

  /** The stream to this peer failed, and messages in flight are lost. */
  record PeerBroken(ServerId peer) implements ReplicaEvent {}

  /**
   * A read request.
   *
   * @param ticket returned in exactly one {@link ReplicaAction.ServeRead} or {@link
   *     ReplicaAction.RefuseRead}
   */
  record ReadArrived(long ticket, ReadRequest request) implements ReplicaEvent {}

  /** The write or read with this ticket was cancelled and gets no answer. */
  record TicketDropped(long ticket) implements ReplicaEvent {}

  /** A lease was granted, and {@code HeldLeases} accepted it. */
  record Granted(LeaseGrant grant, LeaseValidity lease) implements ReplicaEvent {}

  /** The lease of this version was revoked or released, or its session ended. */
  record LeaseOver(long version) implements ReplicaEvent {}

  /**
   * A seal, recover, close or settled command from the master. The caller handles copy, repair and
   * delete commands itself (see {@link ReplicaCore#mayDelete}).
   */
  record Commanded(Heartbeat.Command command) implements ReplicaEvent {}

  /**
   * All client sessions with ids below the watermark have ended, except those in {@code living},
   * which is in ascending order.
   *
   * @param forget true ten minutes after they ended: their results may be dropped, and their writes
   *     are then refused permanently
   */
  record SessionsDead(long watermark, List<SessionId> living, boolean forget)
      implements ReplicaEvent {
    public SessionsDead {
      living = List.copyOf(living);
    }
  }

  /** The store has completed all disk actions up to and including this id. */
  record DiskDone(long throughId) implements ReplicaEvent {}

  /** The disk has had work for the stall limit and has completed none, for any replica. */
  record DiskStalled() implements ReplicaEvent {}

  /**
   * The disk became nearly full, or has space again. Chunks should not grow on a nearly full disk.
   */
  record SpaceChanged(boolean nearlyFull) implements ReplicaEvent {}

  /**
   * A disk action failed. The replica is marked as damaged, and the action is not retried.
   *
   * @param full true if the disk only ran out of space, so that no stored data is lost
   */
  record DiskFailed(String why, boolean full) implements ReplicaEvent {
    public DiskFailed(String why) {
      this(why, /* full= */ false);
    }
  }

  /**
   * The result of {@link ReplicaAction.ReadBack}.
   *
   * @param records consecutive records from the requested serial, with payload; empty if the
   *     journal no longer holds that serial
   */
  record RecordsRead(long id, List<Mutation> records) implements ReplicaEvent {
    public RecordsRead {
      records = List.copyOf(records);
    }
  }

  /** The result of {@link ReplicaAction.ComputeChecksum}. */
  record Checksummed(long id, int checksum) implements ReplicaEvent {}

  /** The scrubber or a read found a block that does not match its checksum. */
  record DamageFound(String why) implements ReplicaEvent {}

  /**
   * The store requests a journal compaction. The state machine responds with {@link
   * ReplicaAction.Compact}.
   */
  record CompactionWanted() implements ReplicaEvent {}

  /** A timer tick, which must be delivered no later than {@link ReplicaCore#wakeAt}. */
  record Tick() implements ReplicaEvent {}
}
