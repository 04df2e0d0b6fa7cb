package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.chunkserver.lease.LeaseValidity;
import io.leasefs.chunkserver.replica.ReplicaImage.Result;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.Health;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The head of the replication chain in one version. Assigns serials, advances the commit point,
 * answers clients and reports failed members (protocol, section 5).
 *
 * <p><b>Sealing ends the lease.</b> The primary stops leading as soon as it commits the chunk's
 * seal, even if its lease has time left. No other node can learn of the committed seal earlier,
 * because only this role commits it, after all members have journaled it. The master can therefore
 * end the lease on a committed seal of this version without contacting the holder (protocol, E3 and
 * section 8), and may reopen the chunk elsewhere before the holder is notified. No serial is
 * assigned after the seal, and any member can answer requests for a sealed chunk.
 */
final class PrimaryRole {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  /** A lease that is unused for this long is released. */
  static final long IDLE_NANOS = 60_000_000_000L;

  private static final long REPORT_AGAIN_NANOS = 1_000_000_000;
  private static final long NEVER = Long.MIN_VALUE;

  private final Replica replica;
  private final LeaseGrant grant;
  private final @Nullable ChainLink link;
  private LeaseValidity lease;

  private final long[] reportedAt;

  /** Set when the lease may no longer be used. Journaled mutations may still commit. */
  private boolean ended;

  /** Whether a frame has asked that the seal be fsynced. A later version's seal always is. */
  private boolean forcesSeal;

  private boolean lateRefusalNoted;
  private long usedAt;
  private long lastAcknowledgedAt = NEVER;

  /** When the newest mutation was assigned its serial. */
  private long lastOrderedAt = NEVER;

  PrimaryRole(Replica replica, LeaseGrant grant, LeaseValidity lease) {
    this.replica = replica;
    this.grant = grant;
    this.lease = lease;
    List<Member> members = grant.configuration().members();
    link =
        ChainLink.below(replica, grant.version(), members, 0, grant.configuration().firstSerial());
    int below = members.size() - 1;
    reportedAt = new long[below];
    Arrays.fill(reportedAt, NEVER);
    usedAt = replica.now();
  }

  long version() {
    return grant.version();
  }

  List<Member> members() {
    return grant.configuration().members();
  }

  /** Updates the validity when a later heartbeat response repeats the grant. */
  void renew(LeaseValidity validity) {
    lease = validity;
  }

  /** Whether this replica may act as primary now. */
  boolean leads() {
    return leadsAt(replica.now());
  }

  /** Whether this replica may act as primary at the given time. */
  boolean leadsAt(long now) {
    return !ended && !replica.log.sealed() && replica.actsIn(version()) && lease.validAt(now);
  }

  /** Postpones releasing the lease as idle. Called for each write and read. */
  void use() {
    usedAt = replica.now();
  }

  // ---- frames ------------------------------------------------------------------------------

  /**
   * Handles a client's write for this version, with the checks in the order of protocol section 5.
   */
  void frame(long ticket, Frame frame) {
    replica.checkPromised(version());
    checkState(frame.version() == version(), "given version %s: %s", frame.version(), replica);
    // A sealed chunk accepts no mutations and needs no lease. It answers from the deduplication
    // table and the seal, once the seal's checksum is known.
    if (!leads() && !replica.log.sealed()) {
      refuseLate(ticket);
      return;
    }
    use();
    // The log records the lowest allowed fencing token only when a version starts. A new chunk has
    // no such record, and the token may have risen since a reopened chunk's, so the grant counts
    // too.
    long fence = Math.max(replica.log.fence(), grant.fenceFloor());
    if (frame.token() < fence) {
      refuse(ticket, ErrorCode.FENCED, "a newer token is in force: " + fence);
      return;
    }
    if (replica.log.table().forgotten(frame.session())) {
      refuse(ticket, ErrorCode.OUTCOME_UNKNOWN, "the session is forgotten");
      return;
    }
    String error = FrameChecks.validate(grant.spec(), frame);
    if (error != null) {
      refuse(ticket, ErrorCode.INVALID_ARGUMENT, error);
      return;
    }
    if (!answeredFromTable(ticket, frame)) {
      order(ticket, frame);
    }
  }

  private void refuseLate(long ticket) {
    if (!lateRefusalNoted) {
      lateRefusalNoted = true;
      replica.note(EventKind.HOLDER_REFUSED_LATE, version(), replica.now());
    }
    refuse(ticket, ErrorCode.NOT_PRIMARY, "the lease is over");
  }

  /**
   * If the frame is a retry, answers it with the original result once that is committed. Returns
   * false for a new frame.
   */
  private boolean answeredFromTable(long ticket, Frame frame) {
    DedupTable table = replica.log.table();
    boolean abort = frame.kind() == MutationKind.ABORT;
    long sequence = FrameChecks.sequenceOf(frame);
    Result known = table.find(frame.session(), sequence);
    if (known == null) {
      return false;
    }
    if (!abort && known.applied() && !FrameChecks.sameFrame(known, frame)) {
      refuse(
          ticket,
          ErrorCode.INVALID_ARGUMENT,
          "sequence " + frame.sequence() + ErrorReason.SEQUENCE_REUSED.text());
      return true;
    }
    replica.waiters.forResult(ticket, known);
    settle();
    return true;
  }

  /** Assigns the next serial to a frame that is not a retry, or rejects it. */
  private void order(long ticket, Frame frame) {
    ChunkLog log = replica.log;
    long floor = log.table().floor(frame.session());
    long asked = FrameChecks.sequenceOf(frame);
    if (asked < floor) {
      answer(ticket, new FrameAnswer.Expired());
      return;
    }
    long dead = log.table().deadSince(frame.session());
    if (dead > 0) {
      replica.waiters.forNotApplied(ticket, dead);
      settle();
      return;
    }
    SealPoint seal = log.seal();
    if (seal != null) {
      waitForSeal(ticket, frame, seal.serial());
      return;
    }
    if (sessionDead(frame.session())) {
      append(internalMutation(MutationKind.DEAD, 0, frame.session().value(), EMPTY));
      replica.waiters.forNotApplied(ticket, log.lastSerial());
      settle();
      return;
    }
    if (frame.kind() != MutationKind.ABORT
        && frame.after() != 0
        && frame.after() >= Math.max(floor, frame.floor())
        && !applied(frame)) {
      answer(ticket, new FrameAnswer.OutOfOrder());
      return;
    }
    if (log.pendingBytes() > ReplicaCore.PENDING_BYTES + Frame.MAX_PAYLOAD) {
      refuse(ticket, ErrorCode.BUSY, "too many uncommitted bytes in this chunk");
      return;
    }
    place(ticket, frame);
  }

  private boolean nearlyFull() {
    return replica.nearlyFull() || (link != null && link.nearlyFull());
  }

  private void waitForSeal(long ticket, Frame frame, long sealSerial) {
    if (frame.kind() == MutationKind.ABORT) {
      replica.waiters.forNotApplied(ticket, sealSerial);
    } else {
      replica.waiters.forFull(ticket, version(), sealSerial);
    }
    settle();
  }

  private boolean applied(Frame frame) {
    Result before = replica.log.table().find(frame.session(), frame.after());
    return before != null && before.applied();
  }

  private void place(long ticket, Frame frame) {
    checkState(replica.log.seal() == null, "a frame is placed after the seal: %s", replica);
    ChunkLog log = replica.log;
    trim();
    long tail = log.lastLength();
    int bytes = frame.payload().remaining();
    long offset = frame.offset();
    long length = tail;
    ByteBuffer payload = frame.payload();
    Checksums checksums = frame.checksums();
    if (grant.fixedLength() > 0 && !FrameChecks.keepsLength(frame, tail)) {
      // The chunk may not grow. Seal it, because an appender moves to the next chunk only after a
      // committed seal.
      append(sealMutation());
      waitForSeal(ticket, frame, log.lastSerial());
      return;
    }
    switch (frame.kind()) {
      case APPEND -> {
        offset = tail;
        length = tail + bytes;
        // If the chunk or a disk is full, seal the chunk. That needs little space, and the writer
        // continues in a new chunk.
        if (length > replica.spec.capacityBytes() || nearlyFull()) {
          append(sealMutation());
          waitForSeal(ticket, frame, log.lastSerial());
          return;
        }
      }
      case WRITE -> {
        if (nearlyFull()) {
          refuse(ticket, ErrorCode.NO_SPACE, "a disk of this chunk is nearly full");
          return;
        }
        length = Math.max(tail, offset + bytes);
        if (frame.pads() && offset > tail && offset - tail <= Frame.MAX_PAYLOAD) {
          payload = Zeros.of((int) (offset - tail));
          checksums = Checksums.of(payload, Frame.PIECE);
          offset = tail;
        }
      }
      case TRUNCATE -> length = offset;
      case SEAL -> offset = tail;
      case ABORT, DEAD, FORGET, VERSION_START -> {}
    }
    if (offset < 0
        || (frame.kind() != MutationKind.ABORT && offset > tail)
        || length > replica.spec.capacityBytes()) {
      refuse(
          ticket,
          ErrorCode.INVALID_ARGUMENT,
          "offset " + offset + " leaves a gap or is outside the chunk; its length is " + tail);
      return;
    }
    boolean seals = frame.seals() && frame.kind() != MutationKind.ABORT;
    forcesSeal |= frame.durability() != Durability.REPLICATED;
    Mutation mutation =
        new Mutation(
            version(),
            log.lastSerial() + 1,
            frame.kind(),
            offset,
            frame.file(),
            frame.session(),
            frame.sequence(),
            frame.floor(),
            length,
            seals ? Mutation.SEALS : 0,
            checksums,
            payload);
    append(frame.durability() == Durability.SYNCED ? mutation.asForced() : mutation);
    long sequence = FrameChecks.sequenceOf(frame);
    Result result = log.table().find(frame.session(), sequence);
    if (result != null) {
      replica.waiters.forResult(ticket, result);
    }
    settle();
  }

  /**
   * Shortens the chunk to the length in the lease grant, if the master has truncated the file
   * within it.
   */
  private void trim() {
    long length = grant.fixedLength();
    if (length > 0 && replica.log.lastLength() > length) {
      append(internalMutation(MutationKind.TRUNCATE, length, 0, EMPTY));
    }
  }

  private Mutation sealMutation() {
    return internalMutation(MutationKind.SEAL, replica.log.lastLength(), 0, EMPTY);
  }

  /** Creates a mutation that originates at the primary and has no session. */
  private Mutation internalMutation(
      MutationKind kind, long offset, long detail, ByteBuffer payload) {
    ChunkLog log = replica.log;
    return new Mutation(
        version(),
        log.lastSerial() + 1,
        kind,
        offset,
        replica.spec.file(),
        new SessionId(0),
        0,
        0,
        kind == MutationKind.TRUNCATE ? offset : log.lastLength(),
        detail,
        Checksums.of(payload, Frame.PIECE),
        payload);
  }

  private void append(Mutation mutation) {
    checkState(!ended, "a serial is assigned after the lease: %s", replica);
    lastOrderedAt = replica.now();
    replica.append(
        forcesSeal && mutation.seals() ? mutation.asForced() : mutation,
        /* force= */ false,
        link != null,
        null);
    if (link != null) {
      link.forwardNewest();
    }
  }

  // ---- commands from the master ------------------------------------------------------------

  /** Seals the chunk on the master's command. If it is already sealed, reports that again. */
  void close() {
    replica.checkPromised(version());
    if (leads() && replica.log.seal() == null) {
      trim();
      append(sealMutation());
    } else if (replica.log.committedSeal() != null) {
      replica.emit(new ReplicaAction.ReportReplica(replica.report()));
    }
  }

  private void releaseLease() {
    end();
    replica.emit(
        new ReplicaAction.ReleaseLease(new Heartbeat.LeaseName(replica.handle(), version())));
  }

  /** Stops using the lease. */
  void end() {
    if (!ended) {
      ended = true;
      if (lastAcknowledgedAt != NEVER && lastOrderedAt != NEVER) {
        // A mutation ordered under the lease may commit after the lease ends. That commit only
        // reflects the state of the journals and needs no lease, so the recorded time is capped at
        // that of the last ordered mutation.
        replica.note(
            EventKind.HOLDER_LAST_ACKNOWLEDGEMENT,
            version(),
            Math.min(lastAcknowledgedAt, lastOrderedAt));
      }
    }
  }

  /**
   * Client sessions with lower ids have ended, except those in {@code live}, as last reported by
   * the master.
   */
  private long deadWatermark;

  private List<SessionId> live = List.of();

  void sessionsDead(long watermark, List<SessionId> exceptions) {
    deadWatermark = watermark;
    live = exceptions;
  }

  private boolean sessionDead(SessionId session) {
    return session.value() < deadWatermark && Collections.binarySearch(live, session) < 0;
  }

  /**
   * Appends a FORGET mutation, which drops the deduplication entries of sessions that ended long
   * ago.
   */
  void forget(long watermark, List<SessionId> exceptions) {
    ChunkLog log = replica.log;
    if (!leads() || log.seal() != null || !log.table().worthForgetting(watermark, exceptions)) {
      return;
    }
    ByteBuffer payload = DedupTable.encodeSessions(exceptions);
    append(internalMutation(MutationKind.FORGET, watermark, 0, payload));
  }

  // ---- the chain ---------------------------------------------------------------------------

  void progress(ServerId from, PeerMessage.ChainProgress progress) {
    replica.checkPromised(version());
    if (link != null && link.next().equals(from)) {
      link.heard(progress);
      settle();
      reportFailedMember();
    }
  }

  void broken(ServerId peer) {
    if (link != null && link.next().equals(peer)) {
      link.broken();
      reportFailedMember();
    }
  }

  /** Commits the mutations that all members have, and answers their clients. */
  void settle() {
    if (!replica.actsIn(version())) {
      return;
    }
    long all = replica.disk.durableSerial();
    if (link != null) {
      all = Math.min(all, link.lowestSerial());
    }
    boolean moved = all > replica.log.committedSerial();
    boolean answered = replica.commitTo(all);
    // A retried frame may be waiting for a serial that was already committed.
    answered |=
        replica.waiters.committed(replica.log.committedSerial(), replica.log.committedSeal());
    if (answered) {
      if (lastAcknowledgedAt == NEVER) {
        replica.note(EventKind.HOLDER_FIRST_ACKNOWLEDGEMENT, version(), replica.now());
      }
      lastAcknowledgedAt = replica.now();
    }
    if (moved && link != null) {
      link.scheduleCommitMessage();
    }
    if (!ended && replica.log.sealed()) {
      end();
      replica.note(EventKind.HOLDER_ENDED, version(), replica.now());
    }
  }

  /** Reports the first failed downstream member to the master, if there is one. */
  private void reportFailedMember() {
    if (link == null || !replica.actsIn(version())) {
      return;
    }
    for (int i = 0; i < link.size(); i++) {
      Health health = link.health(i);
      if (health == Health.PROMISED_HIGHER) {
        end(); // The member has not failed: the master is replacing this version with a newer one.
      } else if (!health.works()) {
        report(i, health.toString(), replica.now());
        return;
      }
    }
  }

  private void report(int index, String reason, long now) {
    if (link == null
        || (reportedAt[index] != NEVER && now - reportedAt[index] < REPORT_AGAIN_NANOS)) {
      return;
    }
    reportedAt[index] = now;
    replica.emit(
        new ReplicaAction.ReportFailedMember(
            new Heartbeat.FailedMember(
                replica.handle(),
                version(),
                link.server(index),
                Heartbeat.MemberFailure.UNREACHABLE,
                reason)));
  }

  // ---- time --------------------------------------------------------------------------------

  void tick() {
    replica.checkPromised(version());
    long now = replica.now();
    if (link != null) {
      link.tick();
      if (leads() && replica.log.committedSerial() < replica.log.lastSerial()) {
        link.keepAlive();
      }
      reportFailedMember();
    }
    if (!ended && replica.disk.isStalled()) {
      releaseLease();
    }
    if (now >= idleAt()) {
      releaseLease();
    }
  }

  /** Whether any work is outstanding that could time out. */
  boolean busy() {
    return !replica.disk.idle()
        || replica.log.committedSerial() < replica.log.lastSerial()
        || (link != null && link.busy());
  }

  long wakeAt() {
    long idleAt = idleAt();
    return link == null ? idleAt : Math.min(idleAt, link.commitMessageDueAt());
  }

  /** When the unused lease is released. That is never while a mutation is uncommitted. */
  private long idleAt() {
    return ended || replica.log.committedSerial() < replica.log.lastSerial()
        ? Long.MAX_VALUE
        : usedAt + IDLE_NANOS;
  }

  private void refuse(long ticket, ErrorCode code, String message) {
    answer(ticket, new FrameAnswer.Refused(code, message));
  }

  private void answer(long ticket, FrameAnswer answer) {
    replica.emit(new ReplicaAction.Answer(ticket, answer));
  }

  /** Answers a secondary's query for the commit point. */
  void committedQuery(PeerMessage.CommittedQuery query) {
    replica.checkPromised(version());
    boolean member = members().stream().anyMatch(m -> m.server().equals(query.from()));
    boolean valid = member && leads();
    use();
    replica.send(
        query.from(),
        new PeerMessage.CommittedAnswer(
            query.chunk(),
            query.version(),
            query.queryNumber(),
            valid,
            replica.log.committedSerial(),
            replica.log.committedLength()));
  }

  /** The next member of the chain, if any. */
  Optional<ServerId> next() {
    return link == null ? Optional.empty() : Optional.of(link.next());
  }
}
