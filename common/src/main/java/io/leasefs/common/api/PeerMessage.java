package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;

/**
 * A message between chunkservers about one chunk. Between two servers, a chunk's {@link Forward}
 * messages arrive in order, and so do its other requests. A broken stream loses those in flight.
 * Every message is idempotent.
 */
public sealed interface PeerMessage {
  ChunkHandle chunk();

  /**
   * Down the chain: a mutation to apply. {@code chain} is the whole chain (head first), so that the
   * receiver knows its upstream and downstream.
   */
  record Forward(ChunkSpec spec, List<Member> chain, long committedSerial, Mutation mutation)
      implements PeerMessage {
    @Override
    public ChunkHandle chunk() {
      return spec.handle();
    }
  }

  /**
   * Down the chain: the commit point, sent when there is no mutation to carry it. Serial 0 requests
   * a progress report.
   */
  record Committed(ChunkHandle chunk, long version, long serial) implements PeerMessage {}

  /** Up the chain: the progress of the sender and all members downstream of it. */
  record ChainProgress(ChunkHandle chunk, long version, List<MemberProgress> members)
      implements PeerMessage {}

  /** A member's health and the last serial that it has stored with the chunk's durability. */
  record MemberProgress(ServerId server, long lastSerial, Health health) {}

  /** A member's health, as reported by itself or observed by its upstream member. */
  enum Health {
    GOOD,
    /** Its stream was reset or it is silent. */
    UNREACHABLE,
    /** Its disk returned an error or is stalled. */
    DISK_FAILED,
    /** It has promised a higher version, so the sender's configuration is obsolete. */
    PROMISED_HIGHER,
    /** It has a different mutation at some serial, or does not have the chunk. */
    DIVERGED,
    /** It works, but its disk is nearly full, so the chunk should stop growing. */
    NEARLY_FULL;

    /** Whether the member can take part in the chain. */
    public boolean works() {
      return this == GOOD || this == NEARLY_FULL;
    }
  }

  /**
   * Seed to target: the seed's history. The target truncates its own to the common prefix and
   * replies with where that ends.
   */
  record Reconcile(
      ChunkSpec spec,
      Member target,
      long version,
      ServerId seed,
      List<VersionStart> history,
      long lastSerial,
      long committedSerial)
      implements PeerMessage {
    @Override
    public ChunkHandle chunk() {
      return spec.handle();
    }
  }

  /**
   * Target to seed: the truncation is durable, and the target needs the mutations after {@code
   * commonSerial}. That is -1 if the seed's history does not reach back to the target's.
   */
  record Reconciled(ChunkHandle chunk, ServerId target, long version, long commonSerial)
      implements PeerMessage {}

  /** Target to seed: rejects a {@link Reconcile} and gives the reason. */
  record ReconcileRefused(
      ChunkHandle chunk, ServerId target, long version, long promised, boolean damaged)
      implements PeerMessage {}

  /** Seed to target: a mutation that the target lacks, or the final VERSION_START. */
  record Recovery(ChunkHandle chunk, long version, ServerId seed, Mutation mutation)
      implements PeerMessage {}

  /**
   * Target to seed: everything up to {@code lastSerial} is durable, which advances the send window.
   */
  record RecoveryProgress(ChunkHandle chunk, ServerId target, long version, long lastSerial)
      implements PeerMessage {}

  /**
   * Any member to the primary: requests the current commit point, for reads that arrived before
   * this query.
   */
  record CommittedQuery(ChunkHandle chunk, ServerId from, long version, long queryNumber)
      implements PeerMessage {}

  /**
   * The primary's reply, given under its lease. {@code valid} is false if it is no longer the
   * primary.
   */
  record CommittedAnswer(
      ChunkHandle chunk, long version, long queryNumber, boolean valid, long serial, long length)
      implements PeerMessage {}

  /**
   * Down the chain, for a strict read: asks whether any member has promised a higher version. A
   * member that has not forwards the query, and the last member replies.
   */
  record PromiseQuery(ChunkHandle chunk, long version, long queryNumber, List<Member> chain)
      implements PeerMessage {}

  /**
   * Up the chain: {@code standing} is true if no member from the sender down has promised a higher
   * version.
   */
  record PromiseAnswer(ChunkHandle chunk, long version, long queryNumber, boolean standing)
      implements PeerMessage {}
}
