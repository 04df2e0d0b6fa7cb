package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.lease.HeldLeases;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a chunkserver's session with the masters (protocol, sections 1 and 2): store
 * a new incarnation, register it, and keep a heartbeat stream open to the leader. {@link
 * HeartbeatExchange} handles what the heartbeats carry.
 *
 * <p>No I/O and no clock. Times are nanoseconds of the lease holder's clock.
 */
public final class SessionCore {
  private static final long REGISTRATION_TIMEOUT_NANOS = 2_000_000_000;

  /** How long a stopping server tries to tell a leader. This allows for an election. */
  private static final long STOP_NANOS = 3_000_000_000L;

  /** A wake-up that is later than this counts as a pause of the process. */
  private static final long PAUSE_NANOS = 200_000_000;

  private static final long NEVER = Long.MAX_VALUE;

  /**
   * The identity with which the server registers.
   *
   * @param acceptsOldImage whether to continue from a restored disk, without its open replicas
   */
  public record Identity(
      ServerId server,
      String rack,
      String bootId,
      List<DiskId> disks,
      List<ServerAddress> masters,
      boolean acceptsOldImage) {
    public Identity {
      disks = List.copyOf(disks);
      masters = List.copyOf(masters);
      if (masters.isEmpty()) {
        throw new IllegalArgumentException("no master address");
      }
    }
  }

  private enum Phase {
    NEW,
    /** The new incarnation is being written to disk. */
    STORING,
    REGISTERING,
    /** Backing off until the deadline. */
    WAITING,
    CONNECTED,
    STOPPED
  }

  private final List<SessionAction> actions = new ArrayList<>();
  private final HeartbeatPacer pacer = new HeartbeatPacer();
  private final Registrant self;
  private final LogPosition log;
  private final MasterSelector masters;
  private final HeartbeatExchange exchange;

  /** Null until the first registration. Other threads read only the expiry time. */
  private volatile @Nullable HeldLeases leases;

  private LeaseTerms terms = LeaseTerms.ofTtl(10_000_000_000L);
  private Phase phase = Phase.NEW;

  /** The end of the REGISTERING or WAITING phase. */
  private long deadline;

  private long connection;
  private boolean leaderAnswers;
  private long wantedWake = NEVER;
  private long pausesSeen;
  private long stopDeadline = NEVER;

  /** The heartbeat in which a stopping server released its leases. */
  private long stopSequence = NEVER;

  private boolean stopAnswered;

  /**
   * Creates a session from the stored state.
   *
   * @param clusterId empty if the server has never joined a cluster
   * @param storedTerm the highest term on disk
   * @param storedOrdinal the highest ordinal on disk
   */
  public SessionCore(
      Identity identity,
      String clusterId,
      long storedTerm,
      long storedOrdinal,
      ReplicaInventory inventory) {
    self = new Registrant(identity, clusterId);
    log = new LogPosition(storedTerm, storedOrdinal, actions::add);
    masters = new MasterSelector(identity.masters);
    exchange = new HeartbeatExchange(self, log, inventory, actions::add);
  }

  /**
   * Processes one event.
   *
   * @param now must not decrease between steps
   * @return the actions to perform, in order
   */
  public List<SessionAction> step(SessionEvent event, long now) {
    actions.clear();
    if (phase != Phase.STOPPED) {
      dispatch(event, now);
      act(now);
    }
    return List.copyOf(actions);
  }

  /** Adds a new replica to the next heartbeat. That takes no action, so it needs no step. */
  void replicaCreated(HeartbeatUpdate.Created created) {
    exchange.add(created, leases);
  }

  private void dispatch(SessionEvent event, long now) {
    switch (event) {
      case SessionEvent.Start start -> start(start);
      case SessionEvent.IncarnationRaised raised -> incarnationRaised(raised, now);
      case SessionEvent.NotStored failed -> notStored(now);
      case SessionEvent.TermStored stored -> termStored(stored.term(), now);
      case SessionEvent.Registered answer -> registered(answer, now);
      case SessionEvent.RegistrationFailed failed -> registrationFailed(failed, now);
      case SessionEvent.Answered answer -> answered(answer, now);
      case SessionEvent.Broken broken -> broken(broken.connection(), now);
      case SessionEvent.Woken woken -> woken(now);
      case SessionEvent.Told told -> exchange.add(told.news(), leases);
      case SessionEvent.InventoryChanged changed -> exchange.inventoryChanged();
      case SessionEvent.DiskReturned returned -> registerAgain();
      case SessionEvent.Disks newest -> exchange.disks(newest.disks());
      case SessionEvent.Stop stop -> stop(now);
    }
  }

  private void start(SessionEvent.Start start) {
    self.listensAt(start.endpoints());
    exchange.disks(start.disks());
    raiseIncarnation();
  }

  private void raiseIncarnation() {
    phase = Phase.STORING;
    actions.add(self.raiseIncarnation());
  }

  private void incarnationRaised(SessionEvent.IncarnationRaised raised, long now) {
    self.incarnationRaised(raised);
    register(now);
  }

  private void notStored(long now) {
    if (exchange.allDisksFailed() && registerAgain()) {
      // It can follow no new leader. Its heartbeats would keep repair waiting for its report.
      return;
    }
    disconnect();
    phase = Phase.WAITING;
    deadline = now + MasterSelector.MAX_BACKOFF_NANOS;
  }

  private void register(long now) {
    phase = Phase.REGISTERING;
    deadline = now + REGISTRATION_TIMEOUT_NANOS;
    actions.add(self.register(masters.current(), log));
  }

  private void registered(SessionEvent.Registered answer, long now) {
    if (!self.awaits(answer.attempt())) {
      return;
    }
    Registration.Response response = answer.response();
    String clusterId = self.clusterId();
    if (!clusterId.isEmpty() && !clusterId.equals(response.clusterId())) {
      wrongCluster(
          "the master belongs to cluster " + response.clusterId() + ", this server to " + clusterId,
          now);
      return;
    }
    try {
      terms =
          new LeaseTerms(
              response.ttlNanos(),
              response.heartbeatNanos(),
              response.rpcTimeoutNanos(),
              response.driftPpm(),
              response.readingErrorNanos(),
              response.guardNanos(),
              response.stallNanos());
    } catch (LeaseFsException e) {
      actions.add(new SessionAction.Warn("the master's lease terms: " + e.getMessage()));
      nextMaster(now);
      return;
    }
    self.accepted(response);
    SessionId session = response.session();
    log.sawOrdinal(session.value());
    masters.foundLeader();
    HeldLeases known = leases;
    if (known == null) {
      // No promised versions are passed here, because each replica itself refuses a grant below the
      // version it has promised.
      known = new HeldLeases(self.clusterId(), terms, log.term(), chunk -> 0);
    } else {
      known.newSession();
    }
    if (response.needsPermits()) {
      known.endPermit();
    }
    leases = known;
    actions.add(new SessionAction.Joined(self.clusterId(), session, terms));
    exchange.sessionStarted();
    connect();
  }

  private void registrationFailed(SessionEvent.RegistrationFailed failed, long now) {
    if (phase != Phase.REGISTERING || failed.attempt() != self.attempt()) {
      return;
    }
    switch (failed.code()) {
      case NOT_LEADER -> follow(failed.leader(), now);
      case WRONG_CLUSTER -> wrongCluster(failed.why(), now);
      case OLD_IMAGE -> oldImage(failed.why());
      case NAME_IN_USE ->
          giveUp(
              failed.code(),
              failed.why(),
              "give this server another --name and a new data directory");
      case UNKNOWN_SESSION -> {
        self.incarnationTooLow();
        raiseIncarnation();
      }
      default -> {
        actions.add(
            new SessionAction.Warn(
                "registration at "
                    + masters.current()
                    + " failed: "
                    + failed.code()
                    + ": "
                    + failed.why()));
        nextMaster(now);
      }
    }
  }

  /** Exits as misconfigured if this process has never registered; otherwise keeps retrying. */
  private void wrongCluster(String why, long now) {
    if (leases != null) {
      actions.add(new SessionAction.Warn(why));
      nextMaster(now);
      return;
    }
    giveUp(
        ErrorCode.WRONG_CLUSTER,
        why,
        "start it with another data directory, or with its own cluster's master");
  }

  /**
   * Handles the master's verdict that the disk is an old image. Only a process that has never
   * registered may continue from it. Otherwise a newer image has displaced this process, which must
   * not displace that one in turn.
   */
  private void oldImage(String why) {
    if (leases == null && self.restore()) {
      actions.add(new SessionAction.Warn(why + "; discarding its open replicas"));
      raiseIncarnation();
    } else {
      giveUp(
          ErrorCode.OLD_IMAGE,
          why,
          "mount any disk of this server that is missing, or start it with the newest data"
              + " directory; if there is none, with an empty one, or with --accept-old-image,"
              + " which keeps its sealed replicas and discards the open ones");
    }
  }

  private void giveUp(ErrorCode code, String why, String hint) {
    phase = Phase.STOPPED;
    actions.add(new SessionAction.GiveUp(code, why, hint));
    actions.add(new SessionAction.Stopped(/* givenBack= */ false));
  }

  private void follow(Optional<ServerAddress> leader, long now) {
    if (masters.redirect(leader)) {
      resume(now);
    } else {
      nextMaster(now);
    }
  }

  private void nextMaster(long now) {
    long pause = masters.failed(self.isRegistered(), terms);
    if (pause == 0) {
      resume(now);
    } else {
      phase = Phase.WAITING;
      deadline = now + pause;
    }
  }

  private void resume(long now) {
    if (self.isRegistered()) {
      connect();
    } else if (!self.hasIncarnation()) {
      raiseIncarnation();
    } else {
      register(now);
    }
  }

  private void connect() {
    phase = Phase.CONNECTED;
    connection++;
    stopSequence = NEVER;
    pacer.connected();
    exchange.connected();
    actions.add(new SessionAction.Connect(connection, masters.current()));
  }

  private void disconnect() {
    leaderAnswers = false;
    log.disconnected();
    actions.add(new SessionAction.Disconnect(connection));
  }

  private void broken(long which, long now) {
    if (phase == Phase.CONNECTED && which == connection) {
      masters.streamBroke();
      disconnect();
      nextMaster(now);
    }
  }

  private void answered(SessionEvent.Answered answer, long now) {
    Heartbeat.Response response = answer.response();
    if (phase != Phase.CONNECTED
        || answer.connection() != connection
        || !response.clusterId().equals(self.clusterId())) {
      return;
    }
    masters.answered();
    if (response.status() == Heartbeat.Status.NOT_LEADER && response.term() < log.term()) {
      // This master is in an old term, so its leader hint is ignored. Try the next one at once,
      // because the leases would expire during a timeout.
      disconnect();
      nextMaster(now);
      return;
    }
    log.offer(response);
    processResponses(now);
  }

  private void termStored(long term, long now) {
    log.termStored(term);
    processResponses(now);
  }

  private void processResponses(long now) {
    for (Heartbeat.Response next = log.poll(); next != null; next = log.poll()) {
      process(next, now);
    }
  }

  private void process(Heartbeat.Response response, long now) {
    HeldLeases known = leases;
    if (known == null) {
      return;
    }
    switch (response.status()) {
      case NOT_LEADER -> {
        disconnect();
        follow(response.leaderHint(), now);
      }
      case WRONG_CLUSTER -> {
        actions.add(new SessionAction.Warn("the master belongs to another cluster"));
        disconnect();
        nextMaster(now);
      }
      case OK, NEED_FULL_REPORT, UNKNOWN_SESSION, STALE_INCARNATION -> {
        HeldLeases.Outcome outcome = known.receive(response);
        String why = outcome.sessionLost() ? "session over" : "revoked";
        outcome.over().forEach(lease -> actions.add(new SessionAction.Over(lease, why)));
        if (outcome.sessionLost()) {
          sessionGone(response.status());
        } else if (outcome.accepted()) {
          accepted(known, response, outcome, now);
        }
      }
    }
  }

  private void sessionGone(Heartbeat.Status status) {
    actions.add(new SessionAction.Warn("the session has ended: " + status));
    disconnect();
    raiseIncarnation();
  }

  /**
   * Returns whether there was a session to give up. The leases end first, because the master takes
   * a registration as proof that they have.
   */
  private boolean registerAgain() {
    HeldLeases known = leases;
    if (known != null && self.isRegistered() && stopDeadline == NEVER) {
      known.lose().over().forEach(one -> actions.add(new SessionAction.Over(one, "session over")));
      disconnect();
      raiseIncarnation();
      return true;
    }
    return false;
  }

  private void accepted(
      HeldLeases known, Heartbeat.Response response, HeldLeases.Outcome outcome, long now) {
    masters.succeeded(pacer.answered(response.answersSequence(), now) < terms.rpcTimeoutNanos());
    leaderAnswers = true;
    exchange.accepted(known, response, outcome, now);
    if (stopDeadline != NEVER) {
      exchange.releaseAll(known);
      stopAnswered |= response.answersSequence() >= stopSequence;
    }
  }

  private void woken(long now) {
    if (wantedWake != NEVER && now - wantedWake > PAUSE_NANOS) {
      pausesSeen++;
      actions.add(new SessionAction.PauseSeen(now - wantedWake));
    }
  }

  private void stop(long now) {
    stopDeadline = now + STOP_NANOS;
    HeldLeases known = leases;
    if (known != null) {
      exchange.releaseAll(known);
    }
  }

  /** Does what is due and schedules the next wake-up. */
  private void act(long now) {
    if (phase == Phase.REGISTERING && now >= deadline) {
      actions.add(new SessionAction.Warn("registration at " + masters.current() + ": no answer"));
      nextMaster(now);
    }
    if (phase == Phase.WAITING && now >= deadline) {
      resume(now);
    }
    if (phase == Phase.CONNECTED && now >= pacer.timeoutAt(masters.timeoutNanos(terms))) {
      masters.timedOut();
      disconnect();
      nextMaster(now);
    }
    if (stopDeadline != NEVER
        && (now >= stopDeadline || stopAnswered || !self.isRegistered() || masters.areAllDown())) {
      phase = Phase.STOPPED;
      disconnect();
      actions.add(new SessionAction.Stopped(stopAnswered));
      return;
    }
    if (self.isRegistered()) {
      log.storeOrdinalIfDue(now);
    }
    HeldLeases known = leases;
    if (phase == Phase.CONNECTED && known != null && now >= nextSendAt()) {
      long sequence = pacer.send(now);
      if (isLastHeartbeatDue()) {
        stopSequence = sequence;
      }
      actions.add(
          new SessionAction.Send(
              connection,
              exchange.request(known, sequence, pausesSeen, stopDeadline != NEVER, now)));
    }
    long wake = wakeAt();
    if (wake != wantedWake) {
      wantedWake = wake;
      actions.add(new SessionAction.WakeAt(wake));
    }
  }

  private long nextSendAt() {
    HeldLeases known = leases;
    boolean urgent = known != null && exchange.isUrgent(known);
    return pacer.nextSendAt(urgent, isLastHeartbeatDue() ? 0 : terms.heartbeatNanos());
  }

  private boolean isLastHeartbeatDue() {
    return stopDeadline != NEVER && stopSequence == NEVER;
  }

  private long wakeAt() {
    long wake =
        switch (phase) {
          case NEW, STORING, STOPPED -> NEVER;
          case REGISTERING, WAITING -> deadline;
          case CONNECTED -> Math.min(nextSendAt(), pacer.timeoutAt(masters.timeoutNanos(terms)));
        };
    return Math.min(wake, stopDeadline);
  }

  /** When the held leases expire, on the holder's clock. Thread-safe. */
  public long leaseEndNanos() {
    HeldLeases known = leases;
    return known == null ? Long.MIN_VALUE : known.endNanos();
  }

  /** See {@link HeldLeases#permitEndNanos}. Thread-safe. */
  public long permitEndNanos() {
    HeldLeases known = leases;
    return known == null ? Long.MIN_VALUE : known.permitEndNanos();
  }

  /** The leases that are held and valid at this instant. */
  public List<Heartbeat.HeldLease> validLeases(long now) {
    HeldLeases known = leases;
    return known == null ? List.of() : known.allValid(now);
  }

  /** How many leases are held, valid or not. */
  public int heldLeases() {
    HeldLeases known = leases;
    return known == null ? 0 : known.size();
  }

  public boolean isConnected() {
    return phase == Phase.CONNECTED;
  }

  /** Whether the leader has answered on the current connection. */
  boolean leaderAnswers() {
    return leaderAnswers;
  }
}
