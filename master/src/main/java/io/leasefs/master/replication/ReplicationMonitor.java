package io.leasefs.master.replication;

import com.google.common.base.Suppliers;
import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.gc.ReplicaVerifier;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.replication.CheckQueue.Watch;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.master.state.namespace.FileEntry.Place;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks each chunk whose log record, replicas or servers have changed, and passes it on to the
 * health counts, repair and orphan collection. The work is done in short slices behind heartbeats.
 * No replica of a chunk is added or deleted while one of its servers owes a full report. Control
 * loop only.
 */
public final class ReplicationMonitor {
  /** Sees every check. The entry is null if the chunk is not in the log. */
  public interface CheckListener {
    void checked(
        ChunkHandle chunk, @Nullable ChunkEntry entry, Map<ServerId, ReplicaReport> reports);
  }

  private static final int SLICE = 250;

  /** A status request first catches up on this many slices. */
  private static final int REFRESH_SLICES = 8;

  /** Events are collected for this long, so that one check serves several. */
  private static final long BATCH_NANOS = 5_000_000;

  private final Clock clock;
  private final StateReads metadata;
  private final TermTasks tasks;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaFacts replicaFacts;
  private final ReplicaVerifier verifier;
  private final OrphanCollector orphans;
  private final ReplicaDeleter deleter;
  private final CheckQueue queue;
  private final ServerWatcher watcher;
  private final BlockRepair blockRepair;
  private final ReplicaHealth health;
  private final MembershipLog membership;
  private final Misplacement misplacement;
  private final Readmission readmission;
  private final LearnerTracker learners;
  private final RepairScheduler scheduler;
  private final RepairExplainer explainer;
  private final RebalanceLog rebalance;
  private final HealthCounts counts = new HealthCounts();
  private final ChunkSet suspectsInTrash = new ChunkSet();

  /** Chunks that were counted while the log was busy. */
  private ChunkSet deferred = new ChunkSet();

  /** Chunks that wait until every live server has reported. */
  private ChunkSet awaitingAllReports = new ChunkSet();

  private boolean scheduled;
  private int routineChanges;
  private CheckListener listener = (_, _, _) -> {};

  public ReplicationMonitor(
      TermContext context,
      Proposer log,
      ServerView servers,
      ServerRegistry registry,
      ReplicaMap replicas,
      Outbox outbox,
      ChunkUpdates chunkUpdates,
      CopyPolicy copyPolicy,
      ReplicaVerifier verifier,
      ReplicaFacts replicaFacts,
      Origins origins,
      Reconfigurator reconfigurator,
      ReplicaPlacer placer,
      OrphanCollector orphans,
      RemovalGate gate,
      ReplicaDeleter deleter) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.servers = servers;
    this.replicas = replicas;
    this.replicaFacts = replicaFacts;
    this.verifier = verifier;
    this.orphans = orphans;
    this.deleter = deleter;
    queue = new CheckQueue(context.term(), metadata, replicas);
    watcher = new ServerWatcher(context, servers, registry, queue);
    blockRepair = new BlockRepair(context.settings(), servers, replicas, outbox);
    health =
        new ReplicaHealth(
            context, servers, replicas, replicaFacts, reconfigurator, watcher, blockRepair);
    membership = new MembershipLog(context, log, chunkUpdates, gate);
    misplacement =
        new Misplacement(
            context.settings(), metadata, servers, registry, replicas, placer, health, watcher);
    readmission =
        new Readmission(
            context.term(),
            metadata,
            servers,
            verifier,
            replicaFacts,
            reconfigurator,
            health,
            membership,
            deleter);
    BlockedWrites blockedWrites =
        new BlockedWrites(servers, replicas, reconfigurator, health, replicaFacts, gate);
    learners =
        new LearnerTracker(
            context.settings().repairDelays().copyNanos(),
            metadata,
            servers,
            replicas,
            outbox,
            copyPolicy,
            replicaFacts,
            origins,
            reconfigurator,
            health,
            membership,
            blockedWrites);
    scheduler =
        new RepairScheduler(
            clock,
            metadata,
            servers,
            replicas,
            replicaFacts,
            reconfigurator,
            placer,
            health,
            learners,
            membership,
            blockedWrites,
            new OccupiedTargets(
                metadata, replicas, replicaFacts, health, readmission, membership, gate, deleter),
            misplacement,
            watcher,
            queue::dependOnAll);
    explainer =
        new RepairExplainer(
            clock,
            metadata,
            servers,
            replicas,
            replicaFacts,
            health,
            scheduler,
            watcher,
            placer,
            misplacement);
    Rebalancer rebalancer =
        new Rebalancer(
            context, servers, replicas, placer, health, scheduler.moves(), this::repairComesFirst);
    rebalance = new RebalanceLog(context, log, rebalancer);
    chunkUpdates.listen(this::changed);
    replicas.listen(
        (server, chunk) -> {
          deleter.replicaChanged(server, chunk);
          readmission.replicaChanged(server, chunk);
          queue.replicaChanged(chunk);
          schedule();
        });
    registry.onReported(_ -> schedule());
  }

  public void setListener(CheckListener listener) {
    this.listener = listener;
  }

  /** Called once a second. */
  public void tick(long now) {
    updateServers(now);
    deleter.expire(now);
    verifier.expire(now);
    queue.tick(now);
    rebalance.tick();
    schedule();
  }

  /** Checks every chunk again, after changes that raised no event. */
  public void recheckAll() {
    queue.addAll();
    queue.addWatched();
    // A chunk that has left the log can be found only through its replicas.
    servers.all().forEach(server -> queue.addAllAt(server.id()));
  }

  /** Catches up on a bounded number of checks; returns whether the counts are now complete. */
  public boolean refresh() {
    long now = clock.nanos();
    // In this order, the chunks of a server whose session expires meanwhile are no longer held.
    boolean reportsIn = watcher.reportsIn();
    updateServers(now);
    resumeWaiting();
    for (int i = 0; i < REFRESH_SLICES && !queue.isEmpty(); i++) {
      checkSlice(now);
    }
    countSomeHeld(now);
    schedule();
    return reportsIn && queue.isEmpty();
  }

  /** Like {@link #refresh}, but also requires that no check waits for room in the log. */
  public boolean hasCheckedAll() {
    return refresh() && deferred.isEmpty();
  }

  public RebalanceLog rebalance() {
    return rebalance;
  }

  public ReplicaHealth health() {
    return health;
  }

  public HealthCounts counts() {
    return counts;
  }

  public ReplicaCount count(ChunkEntry entry) {
    return health.count(entry, replicas.of(entry.handle()), clock.nanos());
  }

  /** All chunks not known to be healthy; empty if that is not known yet, or they are very many. */
  public Optional<ChunkSet> suspects() {
    return queue.suspects();
  }

  /** Catches up on a bounded number of the checks that would notice a move into the trash. */
  public void refreshSuspects() {
    queue.addWatched();
    refresh();
  }

  /** A copy of the set of unhealthy chunks whose file was in the trash at their last check. */
  public ChunkSet suspectsInTrash() {
    return suspectsInTrash.copy();
  }

  /** Why the chunk's replicas are not where they should be; empty if they are. */
  public Optional<Wait> explain(ChunkEntry entry) {
    return explainer.explain(entry);
  }

  /** A silent server soon either answers or loses its session. */
  public boolean repairComesFirst() {
    return scheduler.hasBacklog() || !watcher.reportsIn() || servers.any(ServerStatus::isFailing);
  }

  /** Gives up a dead server's blocks that are lost elsewhere, if only they prevent its removal. */
  public void prepareRemoval(ServerId server) {
    scheduler.giveUp(server, clock.nanos());
  }

  private void updateServers(long now) {
    watcher.update(now);
    if (misplacement.updateTopology()) {
      queue.addAll();
    }
  }

  /** Routine changes wait for the next tick or event, unless they fill a slice. */
  private void changed(ChunkHandle chunk, boolean urgent) {
    queue.add(chunk);
    if (urgent || ++routineChanges >= SLICE) {
      schedule();
    }
  }

  private void schedule() {
    routineChanges = 0;
    if (!scheduled) {
      scheduled = true;
      tasks.after(BATCH_NANOS, this::work);
    }
  }

  private void work() {
    boolean more = false;
    try {
      more = !membership.isFull() && runSlice(clock.nanos());
    } finally {
      scheduled = more;
    }
    if (more) {
      tasks.background(this::work);
    }
  }

  /** Returns whether there is more to do at once. */
  private boolean runSlice(long now) {
    resumeWaiting();
    checkSlice(now);
    deleter.refill();
    verifier.refill();
    // A copy costs as much as dozens of checks, and an unchecked chunk may need one more urgently.
    int maxOrdinary = queue.isFarBehind() ? 1 : Integer.MAX_VALUE;
    return scheduler.dispatch(now, maxOrdinary) || !queue.isEmpty();
  }

  private void resumeWaiting() {
    if (!deferred.isEmpty() && !membership.isFull()) {
      queue.addWatched(deferred);
      deferred = new ChunkSet();
    }
    if (!awaitingAllReports.isEmpty() && watcher.reportsIn()) {
      queue.addWatched(awaitingAllReports);
      awaitingAllReports = new ChunkSet();
    }
  }

  private void checkSlice(long now) {
    queue.refill();
    Supplier<Boolean> reportsIn = Suppliers.memoize(watcher::reportsIn);
    for (Slice slice = new Slice(clock, SLICE); slice.take(); ) {
      ChunkHandle chunk = queue.poll();
      if (chunk == null) {
        return;
      }
      if (!queue.isHeld(chunk)) {
        check(chunk, reportsIn, now);
      }
    }
  }

  /** These counts have to be repeated when the reports are in, so few are made. */
  private void countSomeHeld(long now) {
    Slice slice = new Slice(clock, 2 * SLICE);
    for (ChunkHandle chunk : queue.someHeld(2 * SLICE)) {
      if (slice.take()) {
        assess(chunk, metadata.chunk(chunk), replicas.of(chunk), now);
      }
    }
  }

  private void check(ChunkHandle chunk, Supplier<Boolean> reportsIn, long now) {
    boolean periodic = queue.takePeriodic(chunk);
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null && watcher.holdForReport(entry)) {
      return;
    }
    Map<ServerId, ReplicaReport> reports = replicas.of(chunk);
    if (watcher.holdForReport(chunk, reports.keySet()) || !assess(chunk, entry, reports, now)) {
      return;
    }
    if (needsAllReports(entry) && !reportsIn.get()) {
      awaitingAllReports.add(chunk);
      return;
    }
    if (membership.isFull()) {
      deferred.add(chunk);
      return;
    }
    if (entry != null) {
      // Repairing an open chunk stalls its writers, so it is paced by the tick and not by events.
      boolean due = entry.isSealed() || periodic;
      learners.check(entry, due, now);
      if (readmission.check(entry, reports, isMisplaced(entry)) || !due) {
        return;
      }
      repair(entry, now);
    }
    orphans.collect(entry, reports);
  }

  /** Updates what is known of the chunk, and returns whether it needs attention. */
  private boolean assess(
      ChunkHandle chunk,
      @Nullable ChunkEntry entry,
      Map<ServerId, ReplicaReport> reports,
      long now) {
    listener.checked(chunk, entry, reports);
    boolean misplaced = entry != null && isMisplaced(entry);
    if (entry == null ? reports.isEmpty() : !misplaced && health.isHealthy(entry, reports)) {
      readmission.forget(chunk);
      if (queue.unwatch(chunk)) {
        orphans.updateQuarantine(chunk, entry, reports);
        forget(chunk);
      }
      return false;
    }
    orphans.updateQuarantine(chunk, entry, reports);
    if (entry == null) {
      queue.watch(chunk, Watch.DEGRADED);
      forget(chunk);
      return true;
    }
    health.observe(entry, reports, now).ifPresent(queue::replicaChanged);
    ReplicaCount count = health.count(entry, reports, now);
    updateCounts(entry, count);
    counts.setMisplaced(chunk, metadata.stripe(chunk), misplaced);
    queue.watch(chunk, watchFor(entry, count, now));
    for (ServerId server : ServerWatcher.loggedServers(entry)) {
      if (!reports.containsKey(server)) {
        queue.dependOn(chunk, server);
      }
    }
    // With so few servers, the goal depends on their number.
    if (misplaced || count.requested() >= watcher.targetCount()) {
      queue.dependOnAll(chunk);
    }
    return true;
  }

  private Watch watchFor(ChunkEntry entry, ReplicaCount count, long now) {
    if (ReplicaHealth.isActive(entry)) {
      return health.isComplete(entry, count, now) && !scheduler.isCharged(entry.handle())
          ? Watch.OPEN
          : Watch.ACTIVE;
    }
    return count.damaged() > 0 || health.awaitsConfirmation(entry.handle())
        ? Watch.TIMED
        : Watch.DEGRADED;
  }

  private boolean isMisplaced(ChunkEntry entry) {
    return misplacement.rackToLeave(entry).isPresent();
  }

  /**
   * Whether a server that the log does not name may have what the chunk needs: content from after a
   * backup, or the last whole replica.
   */
  private boolean needsAllReports(@Nullable ChunkEntry entry) {
    if (entry == null) {
      return metadata.read(view -> view.restores().hasResumed());
    }
    return metadata.read(view -> view.restores().isRestored(entry))
        || (entry.isSealed()
            && !replicaFacts.isHeldWhole(entry)
            && replicaFacts.spareMembers(entry.handle()) < 0);
  }

  /** The chunks of a permanently deleted file are neither repaired nor counted. */
  private void updateCounts(ChunkEntry entry, ReplicaCount count) {
    Place place = metadata.file(entry).map(FileEntry::place).orElse(Place.DELETING);
    suspectsInTrash.set(entry.handle(), place == Place.TRASH);
    if (place == Place.DELETING) {
      counts.remove(entry.handle());
    } else {
      counts.set(entry.handle(), count);
      counts.updateStripe(entry.handle(), metadata.stripe(entry.handle()));
    }
  }

  private void repair(ChunkEntry entry, long now) {
    if (!metadata.isDeleted(entry)) {
      health.remindLagging(entry, now);
      blockRepair.check(entry, now);
    }

    scheduler.check(entry, now);
  }

  private void forget(ChunkHandle chunk) {
    counts.remove(chunk);
    counts.updateStripe(chunk, metadata.stripe(chunk));
    counts.setMisplaced(chunk, metadata.stripe(chunk), false);
    readmission.forget(chunk);
    suspectsInTrash.remove(chunk);
    health.forget(chunk);
    blockRepair.forget(chunk);
    learners.forget(chunk);
    scheduler.forget(chunk);
  }
}
