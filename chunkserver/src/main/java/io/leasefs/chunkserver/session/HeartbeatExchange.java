package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.lease.HeldLeases;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Release;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Builds heartbeats, and turns their responses into renewals, grants and commands. */
final class HeartbeatExchange {
  private static final long NOT_SENT = Long.MAX_VALUE;

  private record Subject(Class<? extends HeartbeatUpdate> kind, Object about) {}

  private final Registrant self;
  private final LogPosition log;
  private final Consumer<SessionAction> actions;
  private final ReplicaReporter replicas;
  private final LiveSessions sessions;

  /**
   * Updates about failovers. They are kept apart from replica changes, so that a backlog of those
   * cannot delay a failover.
   */
  private final Outbox<Subject> recoveryUpdates = new Outbox<>();

  private List<DiskReport> disks = List.of();
  private boolean sendSoon;

  /** While set, heartbeats list all held leases. Cleared when such a heartbeat is answered. */
  private boolean listDue;

  private long listSequence = NOT_SENT;

  /**
   * The master's term when the last heartbeat was sent. If it changes, the new leader needs the
   * full list of leases.
   */
  private long sentTerm;

  HeartbeatExchange(
      Registrant self,
      LogPosition log,
      ReplicaInventory inventory,
      Consumer<SessionAction> actions) {
    this.self = self;
    this.log = log;
    this.actions = actions;
    this.sessions = new LiveSessions(actions);
    this.replicas = new ReplicaReporter(inventory, log::sawOrdinal);
  }

  void sessionStarted() {
    // Drop reports of failed members, because they were made under leases of the previous session.
    recoveryUpdates.removeIf(subject -> subject.kind == HeartbeatUpdate.Failed.class);
    listLeases();
  }

  void connected() {
    replicas.connected();
    sendSoon = true;
  }

  private void listLeases() {
    listDue = true;
    listSequence = NOT_SENT;
    sendSoon = true;
  }

  void add(HeartbeatUpdate update, @Nullable HeldLeases leases) {
    switch (update) {
      case HeartbeatUpdate.Created created -> replicas.present(created.report(), update);
      case HeartbeatUpdate.Changed changed -> replicas.present(changed.report(), update);
      case HeartbeatUpdate.Gone gone -> replicas.gone(gone);
      case HeartbeatUpdate.Released released -> release(leases, released.lease());
      case HeartbeatUpdate.Sealed sealed -> addRecoveryUpdate(update, sealed.answer().chunk());
      case HeartbeatUpdate.Verified verified ->
          addRecoveryUpdate(update, verified.answer().chunk());
      case HeartbeatUpdate.Started started -> addRecoveryUpdate(update, started.started().chunk());
      case HeartbeatUpdate.Failed(Heartbeat.FailedMember failed) ->
          addRecoveryUpdate(update, List.of(failed.chunk(), failed.version(), failed.member()));
    }
  }

  private void addRecoveryUpdate(HeartbeatUpdate update, Object about) {
    recoveryUpdates.add(new Subject(update.getClass(), about), update);
  }

  private void release(@Nullable HeldLeases leases, LeaseName lease) {
    if (leases != null) {
      leases.release(lease);
      actions.accept(new SessionAction.Over(lease, "released"));
    }
  }

  void releaseAll(HeldLeases leases) {
    for (Heartbeat.HeldLease held : leases.heldInFull()) {
      release(leases, new LeaseName(held.chunk(), held.version()));
    }
  }

  /**
   * Updates the disk reports. A change in fullness is sent at once because it affects placement. A
   * failed disk changes many replicas, so it triggers a full report.
   */
  void disks(List<DiskReport> newest) {
    sendSoon |= !matching(newest, DiskReport::full).equals(matching(disks, DiskReport::full));
    Predicate<DiskReport> working = disk -> disk.totalBytes() > 0;
    if (!matching(newest, working).equals(matching(disks, working))) {
      inventoryChanged();
    }
    disks = List.copyOf(newest);
  }

  boolean allDisksFailed() {
    return !disks.isEmpty() && disks.stream().allMatch(DiskReport::failed);
  }

  private static List<DiskId> matching(List<DiskReport> disks, Predicate<DiskReport> condition) {
    return disks.stream().filter(condition).map(DiskReport::disk).toList();
  }

  void inventoryChanged() {
    replicas.restart();
    sendSoon = true;
  }

  boolean isUrgent(HeldLeases leases) {
    return sendSoon
        || sentTerm != log.term()
        || recoveryUpdates.isDue()
        || replicas.isDue()
        || leases.hasUpdates();
  }

  Heartbeat.Request request(
      HeldLeases leases, long sequence, long pausesSeen, boolean stopping, long now) {
    if (sentTerm != log.term()) {
      sentTerm = log.term();
      listLeases();
    }
    sendSoon = false;
    listSequence = Math.min(listSequence, sequence);
    HeldLeases.Told leaseReport = leases.sending(sequence, now);
    List<HeartbeatUpdate> update = recoveryUpdates.take(sequence);
    ReplicaReporter.Batch batch = replicas.take(sequence);
    return new Heartbeat.Request(
        self.clusterId(),
        self.server(),
        self.incarnation(),
        sequence,
        log.term(),
        self.session(),
        leaseReport.digest(),
        listDue ? Optional.of(leases.heldInFull()) : Optional.empty(),
        leaseReport.released(),
        leaseReport.revocationsAcknowledged(),
        select(update, HeartbeatUpdate.Sealed.class, HeartbeatUpdate.Sealed::answer),
        select(update, HeartbeatUpdate.Started.class, HeartbeatUpdate.Started::started),
        select(update, HeartbeatUpdate.Failed.class, HeartbeatUpdate.Failed::failed),
        batch.changed(),
        batch.gone(),
        disks,
        replicas.openReplicas(),
        pausesSeen,
        log.ordinal(),
        replicas.epoch(),
        batch.page(),
        sessions.known(),
        Copies.Report.NONE,
        Release.CURRENT,
        stopping,
        select(update, HeartbeatUpdate.Verified.class, HeartbeatUpdate.Verified::answer),
        Heartbeat.Observations.NONE);
  }

  private static <N, T> List<T> select(
      List<HeartbeatUpdate> update, Class<N> kind, Function<N, T> content) {
    return update.stream().filter(kind::isInstance).map(kind::cast).map(content).toList();
  }

  /** Acts on a response that {@link HeldLeases} has accepted. */
  void accepted(
      HeldLeases leases, Heartbeat.Response response, HeldLeases.Outcome outcome, long now) {
    log.sawOrdinal(response.appliedOrdinal());
    replicas.answered(response);
    recoveryUpdates.answered(response.answersSequence());
    if (response.status() == Heartbeat.Status.OK) {
      listDue &= response.answersSequence() < listSequence;
    } else if (!listDue) {
      listLeases();
    }
    response.sessionChanges().ifPresent(sessions::apply);
    long leftNanos = leases.endNanos() - now;
    for (HeldLeases.Granted granted : outcome.granted()) {
      actions.accept(new SessionAction.Granted(granted.grant(), granted.validity(), leftNanos));
    }
    for (LeaseGrant grant : response.grants()) {
      if (leases.contradicts(grant)) {
        actions.accept(
            new SessionAction.Warn(
                "refused a second, different grant of the same version: " + grant));
      }
    }
    if (response.ttlNanos() > 0 && leases.size() > 0) {
      actions.accept(new SessionAction.Renewed(leftNanos, leases.size()));
    }
    response.commands().forEach(command -> actions.accept(new SessionAction.Obey(command)));
  }
}
