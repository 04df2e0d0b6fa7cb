package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.MemberProgress;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one replica. Each step takes an event and returns actions.
 *
 * <p><b>Fencing.</b> A promise takes effect at the start of its step: all roles of lower versions
 * end, and messages of lower versions are refused from then on. The promise is confirmed once it is
 * on disk. Disk actions run in step order, so by then every earlier append is on disk too. The
 * answer to a seal command therefore includes all appends accepted before the promise, and no later
 * append of a lower version is acknowledged (protocol, sections 0.4 and 4).
 *
 * <p><b>Roles.</b> A replica is primary, secondary or neither in its accepted version. It is the
 * seed (recovery source), a recovery target or neither in its promised version. It acts in a
 * version only if this incarnation took part in the chunk's creation or the version start, because
 * a restart may have lost acknowledged writes.
 *
 * <p><b>Abandoned roles.</b> Normally a new version or a deletion ends a role. Neither comes if the
 * replica is in quarantine, and its unfinished work would then hold buffers and send messages for
 * good. A busy role therefore ends when nothing has shown for a long time that it is still needed.
 * For a primary, that sign is its lease. For a secondary it is any message from upstream, and for a
 * seed it is the master's repeated command.
 *
 * <p><b>Threads.</b> Steps run one at a time, on any thread, and never block.
 *
 * @see ReplicaEvent
 * @see ReplicaAction
 */
public final class ReplicaCore {
  /** The most uncommitted payload that a chunk may hold in memory; see {@link #pendingBytes}. */
  public static final long PENDING_BYTES = 16L << 20;

  /** Maximum number of frames that may wait for a lease grant. */
  private static final int MAX_WAITING_FRAMES = 256;

  /** The tick interval while work is outstanding. */
  private static final long TICK_NANOS = 50_000_000;

  /** A busy role ends after this many lease TTLs without a sign that it is still needed. */
  private static final int ABANDONED_AFTER_TTLS = 6;

  private final Replica replica;
  private final ReadQueue reads;
  private @Nullable PrimaryRole primary;
  private @Nullable SecondaryRole secondary;
  private @Nullable SeedRole seed;
  private @Nullable TargetRole target;

  /** Client writes for a version whose lease grant has not arrived yet. */
  private final ArrayDeque<WaitingFrame> early = new ArrayDeque<>();

  /** When to refuse the client writes that are still uncommitted after their version has ended. */
  private long refuseUncommittedAt = Long.MAX_VALUE;

  /**
   * The answer to the seal command for the promised version, kept so that a repeated command gets
   * the same answer.
   */
  private Heartbeat.@Nullable SealAnswer sealAnswer;

  private boolean promiseDurable = true;
  private boolean sealAsked;

  /**
   * The recovery source of a version that has started durably, until that is reported to the
   * master.
   */
  private @Nullable ServerId startedBy;

  private long deadWatermark;
  private List<SessionId> live = List.of();

  /**
   * The latest list of client sessions whose results may be dropped, kept until this replica is
   * next the primary.
   */
  private ReplicaEvent.@Nullable SessionsDead forgettable;

  /** When the role last had nothing to wait for, or a sign that it is still needed. */
  private long neededAt;

  private long tickAt = Long.MAX_VALUE;
  private long steps;

  private record WaitingFrame(long ticket, Frame frame, long until) {}

  private ReplicaCore(ReplicaImage image, LeaseTerms terms, long joined) {
    replica = new Replica(image, terms, joined);
    reads = new ReadQueue(replica);
  }

  /**
   * Creates the state machine of a replica that this server process has just created. It may take
   * part in version 1 immediately.
   */
  public static ReplicaCore created(ReplicaImage image, LeaseTerms terms) {
    return new ReplicaCore(image, terms, 1);
  }

  /**
   * Restores a state machine from disk. It cannot take part in writes until the master starts a new
   * version.
   */
  public static ReplicaCore restarted(ReplicaImage image, LeaseTerms terms) {
    return new ReplicaCore(image, terms, 0);
  }

  /**
   * Restores a replica that is marked as damaged only because the disk was too full to recover it.
   */
  public static ReplicaCore withoutRoom(ReplicaImage image, LeaseTerms terms) {
    ReplicaCore core = restarted(image, terms);
    core.replica.waitForSpace();
    return core;
  }

  /** Restores a replica that is known to be corrupt, or was copied without some blocks. */
  public static ReplicaCore withBadBlocks(ReplicaImage image, LeaseTerms terms) {
    ReplicaCore core = restarted(image, terms);
    core.replica.startWithBadBlocks();
    return core;
  }

  /**
   * Processes one event.
   *
   * @param now the server's monotonic clock in nanoseconds; must not decrease between steps
   * @return the actions to perform, in order; the caller owns the list
   */
  public List<ReplicaAction> step(ReplicaEvent event, long now) {
    steps++;
    replica.begin(now);
    if (!mayBeAbandoned()) {
      neededAt = replica.now();
    }
    switch (event) {
      case ReplicaEvent.FrameArrived(long ticket, Frame frame) ->
          frame(ticket, frame, replica.now() + replica.terms.heartbeatNanos());
      case ReplicaEvent.PeerArrived(ServerId from, PeerMessage message) -> peer(from, message);
      case ReplicaEvent.PeerBroken(ServerId peer) -> broken(peer);
      case ReplicaEvent.ReadArrived arrived -> reads.read(arrived.ticket(), arrived.request());
      case ReplicaEvent.TicketDropped(long ticket) -> drop(ticket);
      case ReplicaEvent.Granted granted -> granted(granted);
      case ReplicaEvent.LeaseOver(long version) -> leaseOver(version);
      case ReplicaEvent.Commanded(Heartbeat.Command command) -> command(command);
      case ReplicaEvent.SessionsDead dead -> sessionsDead(dead);
      case ReplicaEvent.DiskDone(long throughId) -> diskDone(throughId);
      case ReplicaEvent.DiskFailed(String reason, boolean full) -> diskFailed(reason, full);
      case ReplicaEvent.DiskStalled() -> replica.disk.markStalled();
      case ReplicaEvent.SpaceChanged(boolean nearlyFull) -> spaceChanged(nearlyFull);
      case ReplicaEvent.RecordsRead read -> {
        if (seed != null) {
          seed.read(read.id(), read.records());
        }
      }
      case ReplicaEvent.Checksummed(long id, int checksum) -> checksummed(id, checksum);
      case ReplicaEvent.DamageFound(String reason) -> blocksDamaged(reason);
      case ReplicaEvent.CompactionWanted() -> replica.disk.compact(replica.log.snapshot());
      case ReplicaEvent.Tick() -> tick();
    }
    replica.completeSeal();
    reads.published();
    flush();
    planTick();
    return replica.end();
  }

  private void flush() {
    if (secondary != null) {
      secondary.flush();
    }
    if (target != null) {
      target.flush();
    }
  }

  // ---- clients -----------------------------------------------------------------------------

  private void frame(long ticket, Frame frame, long until) {
    checkState(primary == null || secondary == null, "both primary and secondary: %s", replica);
    if (hasLost(frame.follows())) {
      LeaseFsException loss = lostWrites(replica.handle());
      replica.emit(
          new ReplicaAction.Answer(
              ticket,
              new FrameAnswer.Refused(
                  loss.code(), String.valueOf(loss.getMessage()), loss.reason())));
      return;
    }
    SealPoint seal = replica.log.committedSeal();
    if (primary != null && primary.leads() && frame.version() == primary.version()) {
      primary.frame(ticket, frame);
    } else if (seal != null
        && seal.checksum().isPresent()
        && replica.healthy()
        && replica.log.endOf(frame.version()) >= seal.serial()
        && replica.log.sealed()) {
      FrameAnswer answer = FrameChecks.answerSealed(replica.log, frame, seal);
      replica.emit(new ReplicaAction.Answer(ticket, answer));
    } else if (primary != null && frame.version() == primary.version()) {
      primary.frame(ticket, frame);
    } else if (!replica.healthy() || frame.version() < replica.promised()) {
      refuse(ticket, ErrorCode.STALE_VERSION, "version " + replica.promised() + " is promised");
    } else if (secondary != null && frame.version() == secondary.version()) {
      refuse(ticket, ErrorCode.NOT_PRIMARY, "the primary is " + secondary.primary());
    } else if (early.size() >= MAX_WAITING_FRAMES) {
      refuse(ticket, ErrorCode.BUSY, "too many frames are waiting for a lease grant");
    } else {
      early.add(new WaitingFrame(ticket, frame, until));
    }
  }

  private void drop(long ticket) {
    early.removeIf(waiting -> waiting.ticket() == ticket);
    replica.waiters.drop(ticket);
    reads.drop(ticket);
  }

  private void refuse(long ticket, ErrorCode code, String message) {
    replica.emit(new ReplicaAction.Answer(ticket, new FrameAnswer.Refused(code, message)));
  }

  // ---- the lease ---------------------------------------------------------------------------

  private void granted(ReplicaEvent.Granted granted) {
    LeaseGrant grant = granted.grant();
    long version = grant.version();
    if (primary != null && primary.version() == version) {
      primary.renew(granted.lease());
      return;
    }
    List<Member> members = grant.configuration().members();
    if (version != replica.promised()
        || version != replica.joined()
        || version != replica.durableVersion()
        || !replica.healthy()
        || members.isEmpty()
        || !members.get(0).isSameReplica(replica.self)) {
      replica.emit(
          new ReplicaAction.ReleaseLease(new Heartbeat.LeaseName(replica.handle(), version)));
      return;
    }
    replica.becomeCertain();
    endRecovery();
    primary = new PrimaryRole(replica, grant, granted.lease());
    primary.sessionsDead(deadWatermark, live);
    secondary = null;
    refuseUncommittedAt = Long.MAX_VALUE;
    reads.roles(primary, null);
    // The master grants a lease only once all members have started the version, so that record is
    // committed.
    replica.commitTo(grant.configuration().firstSerial());
    primary.settle();
    forgetSessions();
    replayEarly();
  }

  /** Stops acting as a recovery source or target, because the version is active. */
  private void endRecovery() {
    if (seed != null) {
      seed.dropTargets();
    }
    target = null;
  }

  private void replayEarly() {
    for (int i = early.size(); i > 0; i--) {
      WaitingFrame waiting = early.remove();
      frame(waiting.ticket(), waiting.frame(), waiting.until());
    }
  }

  private void leaseOver(long version) {
    if (primary != null && primary.version() == version) {
      primary.end();
    }
  }

  private void sessionsDead(ReplicaEvent.SessionsDead dead) {
    if (dead.forget()) {
      forgettable = dead;
      forgetSessions();
      return;
    }
    deadWatermark = dead.watermark();
    live = dead.living();
    if (primary != null) {
      primary.sessionsDead(deadWatermark, live);
    }
  }

  private void forgetSessions() {
    if (primary != null && forgettable != null) {
      primary.forget(forgettable.watermark(), forgettable.living());
    }
  }

  // ---- the master --------------------------------------------------------------------------

  private void command(Heartbeat.Command command) {
    switch (command) {
      case Heartbeat.SealCommand seal -> seal(seal);
      case Heartbeat.RecoverCommand recover -> recover(recover);
      case Heartbeat.CloseCommand close -> {
        if (primary != null && primary.version() == close.version()) {
          primary.close();
        }
      }
      case Heartbeat.SettledCommand settled -> settled(settled.version(), settled.serial());
      case Heartbeat.CopyCommand copy -> {} // handled by ChunkCopier
      case Heartbeat.RepairCommand repair -> {} // handled by BlockRepairer
      case Heartbeat.VerifyCommand verify -> {} // handled by MasterCommands
      case Heartbeat.DeleteCommand delete -> {} // handled by the caller; see mayDelete
    }
  }

  private void seal(Heartbeat.SealCommand command) {
    if (!command.member().replica().equals(replica.self.replica())) {
      return;
    }
    if (command.version() > replica.promised()) {
      promise(command.version());
      sealAsked = true;
    } else if (command.version() < replica.promised()) {
      answerSeal(
          sealAnswer(
              command.version())); // This answer is a refusal, because it names a higher promised
      // version.
    } else if (sealAnswer != null) {
      answerSeal(sealAnswer);
    } else {
      sealAsked = true;
    }
    answerPromised();
  }

  /**
   * Promises to reject all lower versions. This ends the replica's roles in them and refuses the
   * writes that wait for their grants.
   */
  private void promise(long version) {
    replica.setPromised(version);
    promiseDurable = false;
    sealAsked = false;
    sealAnswer = null;
    startedBy = null;
    endRoles();
    refuseEarlyBelow(version);
    refuseUncommittedAt =
        replica.waiters.isEmpty() ? Long.MAX_VALUE : replica.now() + replica.terms.heartbeatNanos();
    replica.disk.promise(version, () -> promiseStored(version));
  }

  private void endRoles() {
    if (primary != null) {
      primary.end();
    }
    if (secondary != null) {
      secondary.end();
    }
    primary = null;
    secondary = null;
    seed = null;
    target = null;
    reads.roles(null, null);
  }

  private void refuseEarlyBelow(long version) {
    Iterator<WaitingFrame> each = early.iterator();
    while (each.hasNext()) {
      WaitingFrame waiting = each.next();
      if (waiting.frame().version() < version) {
        each.remove();
        refuse(waiting.ticket(), ErrorCode.STALE_VERSION, "version " + version + " is promised");
      }
    }
  }

  private void promiseStored(long version) {
    checkState(version <= replica.promised(), "%s was never promised: %s", version, replica);
    if (version == replica.promised()) {
      promiseDurable = true;
      replica.note(EventKind.REPLICA_PROMISED, version, replica.now());
      answerPromised();
    }
  }

  private void answerPromised() {
    if (!sealAsked) {
      return;
    }
    if (!replica.healthy()) {
      sealAsked = false;
      answerSeal(
          sealAnswer(
              replica.promised())); // A damaged replica answers at once, without waiting for the
      // promise to be stored.
    } else if (promiseDurable && replica.disk.durableSerial() == replica.log.lastSerial()) {
      sealAsked = false;
      sealAnswer = sealAnswer(replica.promised());
      answerSeal(sealAnswer);
    }
  }

  private Heartbeat.SealAnswer sealAnswer(long asked) {
    ChunkLog log = replica.log;
    return new Heartbeat.SealAnswer(
        replica.handle(),
        replica.self.replica(),
        asked,
        replica.promised(),
        replica.durableVersion(),
        replica.disk.durableSerial(),
        log.committedSerial(),
        log.lastLength(),
        log.seal() != null,
        log.overwritesAboveCommitted(),
        certainty(),
        replica.restarted());
  }

  private void answerSeal(Heartbeat.SealAnswer answer) {
    replica.emit(new ReplicaAction.ReportSeal(answer));
  }

  private void recover(Heartbeat.RecoverCommand command) {
    checkState(seed == null || target == null, "both seed and target: %s", replica);
    long version = command.version();
    if (!replica.healthy() || version < replica.promised()) {
      return;
    }
    if (version > replica.promised()) {
      promise(version);
    }
    if (target != null || (replica.log.version() == version && replica.joined() != version)) {
      return; // This version was started by another recovery source, or before this server
      // restarted.
    }
    if (seed == null) {
      seed = SeedRole.begin(replica, command, () -> started(version, replica.self.server()));
    } else if (replica.durableVersion() == version) {
      startedBy = replica.self.server();
      reportStarted();
    }
    if (primary == null) {
      neededAt = replica.now();
      seed.targets(command.targets());
    }
  }

  /** Called when the record that starts the version is durable. Reports that to the master. */
  private void started(long version, ServerId by) {
    if (replica.log.version() == version && replica.promised() == version) {
      replica.note(EventKind.REPLICA_STARTED_VERSION, version, replica.now());
      startedBy = by;
      reportStarted();
    }
  }

  private void reportStarted() {
    if (startedBy != null) {
      Heartbeat.VersionStarted started = SeedRole.started(replica, startedBy);
      if (started != null) {
        startedBy = null;
        replica.emit(new ReplicaAction.ReportVersionStarted(started));
      }
    }
  }

  /** Commits this version's mutations up to a serial that the master has logged as committed. */
  private void settled(long version, long serial) {
    long end = replica.log.endOf(version);
    boolean sealed = replica.log.heldSeal() != null;
    if (end < 0 || (replica.promised() > version && !sealed)) {
      return;
    }
    if (replica.promised() == version) {
      if (replica.joined() == version) {
        replica.becomeCertain();
      }
      endRecovery();
    }
    replica.commitTo(Math.min(serial, end));
    replayEarly();
  }

  // ---- peers -------------------------------------------------------------------------------

  private void peer(ServerId from, PeerMessage message) {
    switch (message) {
      case PeerMessage.Forward forward -> forward(from, forward);
      case PeerMessage.Committed committed -> committed(from, committed);
      case PeerMessage.ChainProgress progress -> progress(from, progress);
      case PeerMessage.Reconcile reconcile -> reconcile(from, reconcile);
      case PeerMessage.Reconciled reconciled -> {
        if (seed != null) {
          seed.reconciled(reconciled);
        }
      }
      case PeerMessage.ReconcileRefused refused -> {
        if (seed != null) {
          seed.refused(refused);
        }
      }
      case PeerMessage.Recovery recovery -> recovery(from, recovery);
      case PeerMessage.RecoveryProgress progress -> {
        if (seed != null) {
          seed.progress(progress);
        }
      }
      case PeerMessage.CommittedQuery query -> committedQuery(query);
      case PeerMessage.CommittedAnswer answer -> reads.committedAnswer(from, answer);
      case PeerMessage.PromiseQuery query -> reads.promiseQuery(from, query);
      case PeerMessage.PromiseAnswer answer -> reads.promiseAnswer(from, answer);
    }
  }

  private void forward(ServerId from, PeerMessage.Forward forward) {
    checkState(primary == null || secondary == null, "both primary and secondary: %s", replica);
    long version = forward.mutation().version();
    int position = replica.positionIn(forward.chain());
    if (!replica.actsIn(version) || position < 1 || primary != null) {
      sendHealth(from, version);
      return;
    }
    if (replica.durableVersion() != version) {
      return; // The version cannot be active before its start is durable here.
    }
    if (secondary == null || !secondary.isIn(forward.chain())) {
      endRecovery();
      List<Member> chain = List.copyOf(forward.chain());
      secondary =
          new SecondaryRole(replica, version, chain, position, replica.log.startOf(version));
      reads.roles(null, secondary);
    }
    neededAt = replica.now();
    secondary.forward(from, forward);
  }

  /** Reports this replica's health to a member that wrongly treats it as an active secondary. */
  private void sendHealth(ServerId to, long version) {
    replica.send(
        to,
        new PeerMessage.ChainProgress(
            replica.handle(),
            version,
            List.of(new MemberProgress(replica.self.server(), 0, replica.health(version)))));
  }

  private void committed(ServerId from, PeerMessage.Committed committed) {
    if (secondary != null && secondary.version() == committed.version()) {
      neededAt = replica.now();
      secondary.commitMessage(from, committed.serial());
    } else if (!replica.actsIn(committed.version())) {
      sendHealth(from, committed.version());
    }
  }

  private void progress(ServerId from, PeerMessage.ChainProgress progress) {
    if (primary != null && primary.version() == progress.version()) {
      primary.progress(from, progress);
    } else if (secondary != null && secondary.version() == progress.version()) {
      secondary.progress(from, progress);
    }
  }

  private void committedQuery(PeerMessage.CommittedQuery query) {
    if (primary != null && primary.version() == query.version()) {
      primary.committedQuery(query);
    } else {
      replica.send(
          query.from(),
          new PeerMessage.CommittedAnswer(
              query.chunk(), query.version(), query.queryNumber(), /* valid= */ false, 0, 0));
    }
  }

  private void reconcile(ServerId from, PeerMessage.Reconcile message) {
    checkState(seed == null || target == null, "both seed and target: %s", replica);
    long version = message.version();
    if (!message.target().replica().equals(replica.self.replica())
        || !message.seed().equals(from)) {
      return;
    }
    if (version < replica.promised() || !replica.healthy()) {
      replica.refuseRecovery(from, version, !replica.healthy());
      return;
    }
    if (seed != null || primary != null || secondary != null) {
      if (version == replica.promised()) {
        return; // A late duplicate: the version is already active, or this replica is its recovery
        // source.
      }
    }
    if (version > replica.promised()) {
      promise(version);
    }
    if (target == null) {
      target = new TargetRole(replica, version, from);
    }
    if (target.seed().equals(from)) {
      replica.waiters.refuseAbove(
          replica.log.committedSerial(), ErrorCode.STALE_VERSION, "the primary is moving");
      target.reconcile(message);
    }
  }

  private void recovery(ServerId from, PeerMessage.Recovery recovery) {
    if (target != null
        && replica.promised() == recovery.version()
        && target.version() == recovery.version()) {
      target.recovery(from, recovery.mutation(), () -> started(recovery.version(), from));
    } else if (replica.promised() == recovery.version() && !replica.actsIn(recovery.version())) {
      // A disk error has ended this recovery. No stream broke, so the seed would go on waiting.
      replica.refuseRecovery(from, recovery.version(), /* damaged= */ true);
    }
  }

  private void broken(ServerId peer) {
    if (primary != null) {
      primary.broken(peer);
    }
    if (secondary != null) {
      secondary.broken(peer);
    }
    if (seed != null) {
      seed.broken(peer);
    }
  }

  // ---- disk --------------------------------------------------------------------------------

  private void diskDone(long throughId) {
    long before = replica.disk.durableSerial();
    replica.disk.done(throughId);
    answerPromised();
    if (primary != null) {
      primary.settle();
    }
    if (replica.disk.durableSerial() != before) {
      if (secondary != null) {
        secondary.durable();
      }
      if (target != null) {
        target.durable();
      }
    }
  }

  /** A primary that refuses writes for this member sends nothing that would prompt a report. */
  private void spaceChanged(boolean nearlyFull) {
    replica.nearlyFull(nearlyFull);
    if (!nearlyFull && secondary != null && !replica.log.sealed()) {
      secondary.reportProgress();
    }
  }

  private void diskFailed(String reason, boolean full) {
    if (full) {
      replica.waitForSpace();
    }
    replica.fail(reason);
    damaged();
  }

  private void blocksDamaged(String reason) {
    replica.markBlocksCorrupt(reason);
    damaged();
  }

  private void damaged() {
    if (primary != null) {
      long version = primary.version();
      primary.end();
      replica.emit(
          new ReplicaAction.ReleaseLease(new Heartbeat.LeaseName(replica.handle(), version)));
    }
    endRoles();
    refuseEarlyBelow(Long.MAX_VALUE);
    answerPromised();
  }

  private void checksummed(long id, int checksum) {
    replica.checksummed(id, checksum);
    reportStarted();
    replayEarly();
  }

  // ---- time --------------------------------------------------------------------------------

  private void tick() {
    long now = replica.now();
    tickAt = Long.MAX_VALUE;
    while (!early.isEmpty() && early.peek().until() <= now) {
      refuseLateGrant(early.remove());
    }
    if (now - neededAt >= ABANDONED_AFTER_TTLS * replica.terms.ttlNanos()) {
      endAbandonedRole();
    }
    if (primary != null) {
      primary.tick();
    }
    if (secondary != null) {
      secondary.tick();
    }
    if (seed != null) {
      seed.tick();
    }
    reads.tick();
    if (now >= refuseUncommittedAt) {
      refuseUncommittedAt = Long.MAX_VALUE;
      replica.waiters.refuseAbove(
          replica.log.committedSerial(), ErrorCode.STALE_VERSION, "the primary is moving");
    }
  }

  private boolean mayBeAbandoned() {
    return (primary != null && primary.busy() && !primary.leads())
        || (secondary != null && secondary.busy())
        || (seed != null && seed.busy());
  }

  private void endAbandonedRole() {
    if (primary != null || secondary != null) {
      replica.leaveVersion();
      endRoles();
    } else if (seed != null) {
      seed.dropTargets();
    }
  }

  private void refuseLateGrant(WaitingFrame waiting) {
    boolean own = waiting.frame().version() == replica.log.version();
    refuse(
        waiting.ticket(),
        own ? ErrorCode.NOT_PRIMARY : ErrorCode.STALE_VERSION,
        "no grant of version " + waiting.frame().version() + " has arrived");
  }

  private boolean busy() {
    return !early.isEmpty()
        || (primary != null && primary.busy())
        || (secondary != null && secondary.busy())
        || (seed != null && seed.busy())
        || reads.busy()
        || refuseUncommittedAt != Long.MAX_VALUE;
  }

  private void planTick() {
    if (tickAt == Long.MAX_VALUE && busy()) {
      tickAt = replica.now() + TICK_NANOS;
    }
  }

  /**
   * When the next {@link ReplicaEvent.Tick} is due, or {@code Long.MAX_VALUE} if none is needed.
   */
  public long wakeAt() {
    long at = tickAt;
    if (primary != null) {
      at = Math.min(at, primary.wakeAt());
    }
    if (secondary != null) {
      at = Math.min(at, secondary.wakeAt());
    }
    return at;
  }

  // ---- queries -----------------------------------------------------------------------------

  /** The replica's state, as reported to the master. */
  public Heartbeat.ReplicaReport report() {
    return replica.report();
  }

  /** How long a disk may complete nothing before it counts as stalled. */
  public long stallLimitNanos() {
    return replica.terms.stallNanos();
  }

  /** The server, disk and id of this replica. */
  public Member self() {
    return replica.self;
  }

  /**
   * The payload bytes held in memory until they are committed. The caller must stop submitting
   * frames for this chunk while this exceeds {@link #PENDING_BYTES}.
   */
  public long pendingBytes() {
    return replica.log.pendingBytes();
  }

  /**
   * The lowest serial whose payload may still be forwarded; the buffers of earlier ones can be
   * recycled. {@code Long.MAX_VALUE} if the replica is not in a chain, because a new chain forwards
   * only later mutations.
   */
  public long firstForwardableSerial() {
    return primary == null && secondary == null
        ? Long.MAX_VALUE
        : replica.log.committedSerial() + 1;
  }

  /** Whether this replica is the primary and its lease is valid at the given time. */
  public boolean leads(long now) {
    return primary != null && primary.leadsAt(now);
  }

  /** Like {@link #leads}, for the lease of one version. */
  public boolean leadsIn(long version, long now) {
    return primary != null && primary.version() == version && primary.leadsAt(now);
  }

  /**
   * Whether this replica is healthy and holds all acknowledged writes: up to the given seal if
   * there is one, and otherwise those of the given version.
   */
  public boolean holdsAcknowledged(long version, Optional<ChunkSeal> seal) {
    if (seal.isEmpty()) {
      return replica.actsIn(version);
    }
    SealPoint own = replica.log.heldSealAt(seal.get().serial());
    return replica.healthy() && own != null && own.seal().filter(seal.get()::names).isPresent();
  }

  /** Whether the delete command still applies to this replica. */
  public boolean mayDelete(Heartbeat.DeleteCommand command) {
    return command.replica().equals(replica.self.replica())
        && replica.log.version() <= command.highestVersion();
  }

  /** Whether only content blocks are corrupt, so that they can be repaired from other replicas. */
  public boolean isRepairable() {
    return replica.isRepairable();
  }

  /**
   * Whether the replica is complete, may be missing acknowledged writes, or is damaged, as it
   * reports in answer to a seal command.
   */
  public Heartbeat.Certainty certainty() {
    return replica.healthy() ? replica.certainty() : Heartbeat.Certainty.DAMAGED;
  }

  /** Whether the replica was loaded from its disk, and has started no version since. */
  public boolean hasRestarted() {
    return replica.restarted();
  }

  /**
   * The committed state without the content, used to copy the replica and to compact its journal.
   */
  public ReplicaImage.Snapshot snapshot() {
    return replica.log.snapshot();
  }

  /** Whether the chunk has been recovered without this acknowledged write. */
  public boolean hasLost(ChunkPosition write) {
    return replica.log.hasLost(write);
  }

  /** The failure for a writer whose write the chunk {@linkplain #hasLost has lost}. */
  public static LeaseFsException lostWrites(ChunkHandle chunk) {
    return new LeaseFsException(
        ErrorCode.OUTCOME_UNKNOWN,
        ErrorReason.WRITES_LOST,
        "a power failure has taken earlier writes from chunk "
            + chunk
            + " before they were synced");
  }

  /** The serial of this version's start, if it is in the history. */
  public OptionalLong startOf(long version) {
    return replica.log.endOf(version) < 0
        ? OptionalLong.empty()
        : OptionalLong.of(replica.log.startOf(version));
  }

  /**
   * The last serial that is in the journal, and also fsynced if the chunk's durability requires
   * that.
   */
  public long durableSerial() {
    return replica.disk.durableSerial();
  }

  /**
   * The number of events processed, which lets an observer detect whether a task changed this
   * replica.
   */
  public long steps() {
    return steps;
  }

  /** Checks the invariants that must hold after each step, and throws if one is violated. */
  public void invariant() {
    replica.log.invariant();
    check(replica.promised() >= replica.log.version(), "accepted above promised");
    check(replica.joined() <= replica.log.version(), "joined above accepted");
    check(replica.log.committedSerial() <= replica.disk.durableSerial(), "committed above durable");
    check(replica.disk.durableSerial() <= replica.log.lastSerial(), "durable above last");
    check(primary == null || secondary == null, "two roles");
    check(primary == null || primary.version() == replica.promised(), "primary below the promise");
    check(
        secondary == null || secondary.version() == replica.promised(),
        "secondary below the promise");
    check(seed == null || target == null, "seed and target");
    check(
        primary == null || !replica.log.sealed() || !primary.leads(),
        "primary of a chunk that it has sealed");
  }

  private void check(boolean holds, String message) {
    checkState(holds, "%s at %s: %s", replica.handle(), replica.self, message);
  }
}
