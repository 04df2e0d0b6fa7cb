package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;
import static io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.Health;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state that a replica keeps in every role: its mutation log, the lowest version that it still
 * accepts, its pending disk actions and the writes that await an answer.
 */
final class Replica {
  final ChunkSpec spec;
  final Member self;
  final LeaseTerms terms;
  final ChunkLog log;
  final DiskQueue disk;
  final Waiters waiters;

  /**
   * The highest version that the replica has promised the master. It rejects lower versions as soon
   * as this is set.
   */
  private long promised;

  /**
   * The version that this server process has seen start, which is version 1 if it created the
   * replica. The replica takes part in no other version, because a restart may have lost records
   * that it had acknowledged.
   */
  private long joined;

  /** Whether the replica was loaded from its disk, and has joined no version since. */
  private boolean restarted;

  private boolean learner;
  private Certainty certainty;
  private @Nullable String failure;

  /** Whether the whole replica is unusable, as opposed to having only some corrupt blocks. */
  private boolean unreadable;

  private boolean waitingForSpace;

  private boolean nearlyFull;

  /** The serial of the last seal that was reported, or 0. */
  private long reportedSealSerial;

  private long checksumId;
  private long checksumSerial;

  private long now;
  private List<ReplicaAction> actions = new ArrayList<>();

  Replica(ReplicaImage image, LeaseTerms terms, long joined) {
    this.spec = image.spec();
    this.self = image.self();
    this.terms = terms;
    this.log = new ChunkLog(image);
    this.disk = new DiskQueue(this::emit, log.lastSerial());
    this.waiters = new Waiters(this::emit);
    this.promised = Math.max(image.promised(), log.version());
    this.joined = joined;
    this.restarted = joined == 0;
    this.learner = image.learner();
    this.certainty = image.certainty();
    this.unreadable = image.certainty() == Certainty.DAMAGED;
  }

  // ---- the step ----------------------------------------------------------------------------

  void begin(long atNanos) {
    now = Math.max(now, atNanos);
    actions = new ArrayList<>();
  }

  List<ReplicaAction> end() {
    return actions;
  }

  long now() {
    return now;
  }

  void emit(ReplicaAction action) {
    actions.add(action);
  }

  void send(ServerId to, PeerMessage message) {
    actions.add(new ReplicaAction.Send(to, message));
  }

  /** Refuses to be recovered by this seed, which then reports the replica as a failed member. */
  void refuseRecovery(ServerId seed, long version, boolean damaged) {
    send(
        seed,
        new PeerMessage.ReconcileRefused(handle(), self.server(), version, promised, damaged));
  }

  void note(EventKind kind, long version, long atNanos) {
    actions.add(new ReplicaAction.Note(kind, version, atNanos));
  }

  // ---- status ------------------------------------------------------------------------------

  ChunkHandle handle() {
    return spec.handle();
  }

  long promised() {
    return promised;
  }

  void setPromised(long version) {
    checkState(version > promised, "promise %s after %s", version, promised);
    promised = version;
  }

  /** A promise ends the roles of lower versions, so every role runs in the promised version. */
  void checkPromised(long roleVersion) {
    checkState(roleVersion == promised, "a role of version %s runs at %s", roleVersion, this);
  }

  long joined() {
    return joined;
  }

  /**
   * Records that this server process has the record that starts the version. The replica may take
   * part in that version once the record is durable.
   */
  void join(long version) {
    joined = version;
    restarted = false;
  }

  boolean restarted() {
    return restarted;
  }

  /**
   * Takes no further part in the joined version, as after a restart. That is final, because the
   * payloads that a chain would have to forward are given up. The mutations stay in the journal, so
   * the next version decides which of them count.
   */
  void leaveVersion() {
    joined = 0;
    log.dropPayloads();
    waiters.refuseAbove(log.committedSerial(), ErrorCode.STALE_VERSION, "the lease is over");
  }

  Certainty certainty() {
    return certainty;
  }

  /** Whether the replica is free of known corruption and disk failures. */
  boolean healthy() {
    return failure == null && certainty != Certainty.DAMAGED;
  }

  /**
   * Marks the replica as complete: neither a learner nor possibly missing writes. Called once it
   * has caught up with the recovery source, or the master has activated it as that source.
   */
  void becomeCertain() {
    if (healthy() && (certainty != Certainty.CERTAIN || learner)) {
      certainty = Certainty.CERTAIN;
      learner = false;
      disk.standing(certainty, /* learner= */ false);
    }
  }

  /**
   * Whether any corruption is limited to content blocks. Every block is verified when it is read,
   * so the intact blocks can still be served.
   */
  boolean readable() {
    return !unreadable;
  }

  /** Whether only content blocks are corrupt, so that they can be repaired from other replicas. */
  boolean isRepairable() {
    return !healthy() && readable();
  }

  /** Marks the replica as having corrupt blocks, reports it, and stops it from accepting writes. */
  void markBlocksCorrupt(String reason) {
    if (certainty != Certainty.DAMAGED) {
      certainty = Certainty.DAMAGED;
      failure = reason;
      waiters.refuseAbove(
          log.committedSerial(),
          ErrorCode.STALE_VERSION,
          "this replica is damaged or its disk is full");
      emit(new ReplicaAction.ReportReplica(report()));
    }
  }

  /** Starts the replica with corrupt blocks, before its first report. */
  void startWithBadBlocks() {
    if (healthy()) {
      certainty = Certainty.DAMAGED;
      failure = "some of its blocks are corrupt or missing";
    }
  }

  /** Marks the whole replica as unreadable and reports it. */
  private void markUnreadable(String reason) {
    boolean wasRepairable = isRepairable();
    unreadable = true;
    markBlocksCorrupt(reason);
    if (wasRepairable) {
      emit(new ReplicaAction.ReportReplica(report()));
    }
  }

  /**
   * Records that the disk is full. Once there is space, the replica is recovered from its files as
   * after a crash, with a new state machine.
   */
  void waitForSpace() {
    waitingForSpace = true;
  }

  /** Whether the replica is unusable for good, and not only until its disk has space. */
  boolean hasFailedPermanently() {
    return unreadable && !waitingForSpace;
  }

  /** Fails the replica after a disk error. No disk action is retried. */
  void fail(String reason) {
    disk.fail();
    markUnreadable(reason);
  }

  void nearlyFull(boolean is) {
    nearlyFull = is;
  }

  boolean nearlyFull() {
    return nearlyFull;
  }

  /**
   * Whether the replica may take part in this version: it is healthy and complete, this server
   * process saw the version start, and no higher version is promised.
   */
  boolean actsIn(long version) {
    return healthy()
        && certainty == Certainty.CERTAIN
        && joined == version
        && log.version() == version
        && promised == version;
  }

  /** The health that this replica reports to its chain. */
  Health health(long version) {
    if (!healthy()) {
      return Health.DISK_FAILED;
    }
    if (promised > version) {
      return Health.PROMISED_HIGHER;
    }
    if (!actsIn(version)) {
      return Health.UNREACHABLE;
    }
    if (disk.isStalled()) {
      return Health.DISK_FAILED;
    }
    return nearlyFull ? Health.NEARLY_FULL : Health.GOOD;
  }

  // ---- log ---------------------------------------------------------------------------------

  /**
   * Appends the mutation to the log and submits it to the disk.
   *
   * @param keepPayload whether the payload may have to be resent to a downstream member
   */
  void append(Mutation mutation, boolean force, boolean keepPayload, @Nullable Runnable whenDone) {
    if (mutation.kind() == MutationKind.FORGET) {
      log.append(
          mutation
              .withCopiedPayload()); // Its payload is read when it commits, which may be long after
      // the buffer is recycled.
    } else {
      log.append(keepPayload ? mutation : mutation.withoutPayload());
    }
    // Fsync the seal of a reopened chunk. If all replicas lost it in a power cut, none would match
    // the master's log, and the chunk's older data would be unreadable too.
    boolean reseals = mutation.seals() && mutation.version() > 1;
    boolean synced = mutation.forced() || spec.durability() == Durability.SYNCED;
    disk.append(mutation, force || reseals || synced, whenDone);
    if (mutation.seals()) {
      checksumSerial = mutation.serial();
      checksumId = disk.checksum(mutation.serial(), mutation.chunkLength());
    }
  }

  /**
   * Commits up to this serial, or as far as this replica has journaled. Returns whether that
   * answered a client's write.
   */
  boolean commitTo(long serial) {
    long to = Math.min(serial, disk.durableSerial());
    if (to <= log.committedSerial()) {
      return false;
    }
    log.commit(to);
    disk.commit(to, log.committedLength());
    boolean answered = waiters.committed(to, log.committedSeal());
    reportSeal();
    return answered;
  }

  /** Discards all mutations above this serial, and runs the callback once that is durable. */
  void cut(long serial, Runnable whenDone) {
    if (serial < log.lastSerial()) {
      log.cut(serial);
      if (joined > log.version()) {
        joined = 0; // The record that started the joined version has been discarded.
      }
      waiters.refuseAbove(serial, ErrorCode.STALE_VERSION, "the primary has changed");
      disk.cut(serial, log.lastLength());
    }
    disk.afterOutstanding(whenDone);
  }

  /** Handles the checksum of the sealed content, computed by the store. */
  void checksummed(long id, int checksum) {
    if (id != checksumId) {
      return;
    }
    log.sealChecksum(checksumSerial, checksum);
    SealPoint seal = log.committedSeal();
    if (seal != null && seal.serial() == checksumSerial) {
      waiters.sealed(seal);
    }
    reportSeal();
  }

  private void reportSeal() {
    SealPoint seal = log.committedSeal();
    if (seal != null && seal.checksum().isPresent() && seal.serial() != reportedSealSerial) {
      reportedSealSerial = seal.serial();
      emit(new ReplicaAction.ReportReplica(report()));
      disk.compact(log.snapshot());
    }
  }

  /** Requests the seal's checksum if it was not computed before a restart. */
  void completeSeal() {
    SealPoint seal = log.heldSeal();
    if (seal != null && seal.checksum().isEmpty() && checksumId == 0 && healthy()) {
      checksumSerial = seal.serial();
      // Records that start versions may be committed after the seal. They do not change the
      // content, and the store cannot compute a checksum as of a serial below the commit point.
      long asOf = Math.max(seal.serial(), log.committedSerial());
      checksumId = disk.checksum(asOf, seal.lengthBytes());
    } else if (seal != null && checksumId == 0) {
      reportedSealSerial = seal.serial();
    }
  }

  Heartbeat.ReplicaReport report() {
    SealPoint seal = log.committedSeal();
    Heartbeat.ReplicaState state =
        !healthy()
            ? Heartbeat.ReplicaState.DAMAGED
            : learner
                ? Heartbeat.ReplicaState.LEARNER
                : seal != null ? Heartbeat.ReplicaState.SEALED : Heartbeat.ReplicaState.OPEN;
    return new Heartbeat.ReplicaReport(
        spec,
        self.replica(),
        self.disk(),
        state,
        promised,
        durableVersion(),
        disk.durableSerial(),
        log.committedSerial(),
        log.committedLength(),
        seal == null ? Optional.empty() : seal.seal(),
        isRepairable(),
        hasFailedPermanently());
  }

  /**
   * The newest version whose starting record is durable. The protocol calls it the accepted
   * version.
   */
  long durableVersion() {
    return log.versionAt(disk.durableSerial());
  }

  /** This replica's index in a chain, or -1. */
  int positionIn(List<Member> chain) {
    for (int i = 0; i < chain.size(); i++) {
      if (chain.get(i).isSameReplica(self)) {
        return i;
      }
    }
    return -1;
  }

  @Override
  public String toString() {
    return "%s at %s (promised %s, joined %s, serial %s, committed %s)"
        .formatted(handle(), self, promised, joined, log.lastSerial(), log.committedSerial());
  }
}
