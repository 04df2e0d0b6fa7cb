package io.leasefs.master.leader;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.activity.ActivityTable;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.clients.ClientListing;
import io.leasefs.master.clients.ClientRegistry;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.CorruptionReports;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.SlowServers;
import io.leasefs.master.erasure.StripeConverter;
import io.leasefs.master.gc.ClientCollector;
import io.leasefs.master.gc.ComingSpace;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.gc.RecoverySources;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.RemovalProofs;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.gc.ReplicaVerifier;
import io.leasefs.master.gc.RetentionPolicy;
import io.leasefs.master.gc.TrashCollector;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.heartbeat.HeartbeatStreams;
import io.leasefs.master.heartbeat.ReportProcessor;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.lock.LockManager;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.mirror.ChunkLeaseFence;
import io.leasefs.master.mirror.MirrorMonitor;
import io.leasefs.master.mirror.MirrorStatuses;
import io.leasefs.master.mirror.lease.LateReplies;
import io.leasefs.master.mirror.lease.MirrorTimers;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ChunkOpener;
import io.leasefs.master.reconfig.ChunkWaiters;
import io.leasefs.master.reconfig.FailureReports;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.replication.BlockRepair;
import io.leasefs.master.replication.BlockedWrites;
import io.leasefs.master.replication.CheckQueue;
import io.leasefs.master.replication.ChunkCheck;
import io.leasefs.master.replication.ChunkRepair;
import io.leasefs.master.replication.Decommissioner;
import io.leasefs.master.replication.LearnerTracker;
import io.leasefs.master.replication.MembershipLog;
import io.leasefs.master.replication.Misplacement;
import io.leasefs.master.replication.OccupiedTargets;
import io.leasefs.master.replication.Readmission;
import io.leasefs.master.replication.RebalanceLog;
import io.leasefs.master.replication.Rebalancer;
import io.leasefs.master.replication.RepairExplainer;
import io.leasefs.master.replication.RepairFacts;
import io.leasefs.master.replication.RepairScheduler;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.replication.ReplicationMonitor;
import io.leasefs.master.replication.ServerWatcher;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.restore.RollbackGuard;
import io.leasefs.master.snapshot.CopyOnWrite;
import io.leasefs.master.snapshot.SnapshotScheduler;
import io.leasefs.master.snapshot.TreeCopies;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ElapsedTimer;
import io.leasefs.master.term.Environment;
import io.leasefs.master.term.ExpiryClock;
import io.leasefs.master.term.FeatureGate;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.Leadership;
import io.leasefs.master.term.LongRequests;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.master.term.WritePauses;
import io.leasefs.master.tolerance.ToleranceMonitor;
import io.leasefs.server.events.EventSink;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * All in-memory state of one term as leader. It is rebuilt from the log and from reports when the
 * term begins, and discarded as a whole when it ends. A master that is not serving has an empty
 * instance, which refuses everything.
 *
 * <p>The constructor builds the components and passes each the parts that it uses. Only the control
 * loop and the handlers of requests see this class. Control loop only.
 */
public final class LeaderState {
  private static final long MAINTENANCE_NANOS = 1_000_000_000;

  public final ControlSettings settings;
  public final Clock clock;
  public final StateReads metadata;
  public final EventSink events;
  public final Term term;
  public final Proposer log;
  public final LeaderCheck leaderCheck;
  public final TermTasks tasks;
  public final LongRequests longRequests;
  public final FeatureGate features;
  public final HeapGuard heap;
  public final PauseDetector pauses;
  public final LeaseTable leaseTable;
  public final ReplicaMap replicas;
  public final ServerView servers;
  public final ExpiryClock expiry;
  private final WritePauses writePauses;
  public final CopyPolicy copyPolicy;
  public final CorruptionReports corruptionReports;
  public final ReplicaFacts replicaFacts;

  public final ActivityTable activity;
  public final ClientRegistry clients = new ClientRegistry();
  public final CacheLeases caches;
  public final Reconfigurator reconfigurator;
  private final Reconfigurator.Parts parts;
  public final ReplicaPlacer placer;
  public final ChunkOpener opener;
  public final HeartbeatService heartbeats;
  public final ReplicationMonitor replication;
  public final RepairExplainer repairExplainer;
  public final RebalanceLog rebalance;
  public final ToleranceMonitor tolerance;
  public final StripeConverter stripes;
  public final ChunkCloser closer;
  public final FileEdits edits;
  private final SlowServerMonitor slowServerMonitor;
  public final Decommissioner decommissioner;
  final RemovalGate removals;
  public final OrphanCollector orphans;
  public final TrashCollector trash;
  private final ClientCollector endedClients;
  final SessionMonitor sessions;
  private final EffectsDispatcher dispatcher;
  final ClientMutations mutations;
  final ServerRegistrar registrar;
  final RollbackGuard rollbackGuard;
  public final LockManager locks;
  public final ChangeFollowers followers;
  public final ClientEvictor evictor;
  public final FileLockGate fileLocks;
  public final SiteLeases sites;
  final MirrorMonitor mirrorMonitor;
  public final MirrorStatuses mirrors;
  public final TreeCopies copies;
  public final SnapshotScheduler schedules;
  private final ElapsedTimer elapsed;
  private long nextExpiryNanos = Long.MAX_VALUE;
  private long nextRepeatNanos = Long.MIN_VALUE;

  LeaderState(
      Environment environment,
      Leadership leadership,
      ControlQueue queue,
      HeartbeatStreams streams,
      MirrorTimers mirrorTimers,
      BiConsumer<Operation, Committed> onLateCommit,
      Runnable onServingChanged) {
    // What the components share.
    settings = environment.settings();
    clock = environment.clock();
    metadata = environment.state();
    events = environment.events();
    term = new Term(leadership, metadata, clock);
    log = new Proposer(term, leadership, environment.log(), queue, onLateCommit);
    leaderCheck = new LeaderCheck(term, log);
    tasks = new TermTasks(term, queue, environment.scheduler());
    longRequests = new LongRequests(clock, tasks);
    features = new FeatureGate(metadata, environment.log());
    heap = new HeapGuard(environment.heap(), metadata);
    ServerRegistry registry = new ServerRegistry();
    SlowServers slowServers = new SlowServers();
    pauses = new PauseDetector(settings.terms(), term.startNanos());
    leaseTable = new LeaseTable(settings.terms());
    replicas = new ReplicaMap(tasks::background);
    servers =
        new ServerView(
            registry, replicas, leaseTable, slowServers, pauses, metadata, clock, settings.terms());
    TermContext context =
        new TermContext(settings, clock, term, metadata, tasks, events, servers, replicas);
    expiry = new ExpiryClock(settings.self(), environment.clock(), servers, environment.log());
    Outbox outbox = new Outbox(settings.terms().heartbeatNanos() / 2);
    ChunkUpdates chunkUpdates = new ChunkUpdates();
    // The chunks that have a lease and can grow. An idle primary releases its lease, so these are
    // being written. Those with a fixed length are left out, because hundreds may be open and idle.
    ChunksByServer writeStreams = new ChunksByServer();
    writePauses = new WritePauses(context);
    sites = new SiteLeases(context, settings.terms(), mirrorTimers);
    copyPolicy = new CopyPolicy(registry, settings.copyRate());
    ReplicaVerifier verifier = new ReplicaVerifier(clock, outbox, chunkUpdates);
    corruptionReports = new CorruptionReports();
    replicaFacts = new ReplicaFacts(metadata, servers, replicas);
    Origins origins = new Origins(metadata, replicas);

    // Leases, sessions and heartbeats.
    activity = new ActivityTable(context.clock());
    caches = new CacheLeases(context, log, leaderCheck, heap, pauses, sites, activity);
    reconfigurator =
        new Reconfigurator(context, log, pauses, leaseTable, outbox, chunkUpdates, writeStreams);
    parts = reconfigurator.parts();
    locks = new LockManager(context, log, leaderCheck, heap, pauses);
    placer =
        new ReplicaPlacer(
            clock,
            metadata,
            servers,
            registry,
            pauses,
            replicas,
            writeStreams,
            environment.random());
    closer = new ChunkCloser(context, outbox, parts.requests());
    slowServerMonitor = new SlowServerMonitor(context, slowServers, writeStreams, placer, closer);
    opener =
        new ChunkOpener(
            context,
            writePauses,
            closer,
            parts.driver(),
            parts.requests(),
            parts.waiters(),
            parts.fences());
    edits =
        new FileEdits(
            context,
            chunkUpdates,
            writePauses,
            closer,
            new CopyOnWrite(
                context, log, servers, replicas, outbox, origins, placer, parts.waiters()),
            parts.restored(),
            parts.driver(),
            parts.requests(),
            parts.waiters(),
            parts.fences());
    sessions =
        new SessionMonitor(
            context, log, registry, pauses, leaseTable, reconfigurator, closer, parts.leases());
    rollbackGuard = new RollbackGuard(context, leadership, log, leaderCheck, onServingChanged);
    registrar =
        new ServerRegistrar(
            context,
            log,
            features,
            registry,
            leaseTable,
            reconfigurator,
            sessions,
            sites,
            rollbackGuard::detect);
    heartbeats =
        new HeartbeatService(
            context,
            log,
            registry,
            leaseTable,
            outbox,
            copyPolicy,
            streams,
            reconfigurator,
            new ChunkLeaseFence(context, leaseTable, sites, parts.leases()),
            rollbackGuard::detect,
            new ReportProcessor(
                context,
                registry,
                slowServers,
                leaseTable,
                verifier,
                parts.seals(),
                parts.driver(),
                parts.failures(),
                parts.leases()));

    // Removal of replicas, and changes by clients.
    ReplicaDeleter deleter = new ReplicaDeleter(context, outbox, chunkUpdates, replicaFacts);
    removals =
        new RemovalGate(
            events,
            new RemovalProofs(
                context,
                replicaFacts,
                verifier,
                deleter,
                new RecoverySources(servers, replicaFacts, parts.restored(), parts.driver())),
            deleter);
    ComingSpace comingSpace = new ComingSpace(context);
    orphans = new OrphanCollector(context, replicaFacts, removals, comingSpace);
    followers = new ChangeFollowers(metadata, clock);
    dispatcher = new EffectsDispatcher(context, reconfigurator, closer, edits, orphans, followers);
    log.setDispatcher(dispatcher::dispatch);
    mutations =
        new ClientMutations(
            context,
            log,
            leaderCheck,
            heap,
            writePauses,
            new LateReplies(sites),
            caches,
            closer,
            edits,
            sessions,
            parts.restored());
    elapsed = new ElapsedTimer(context, log);
    trash =
        new TrashCollector(
            context,
            expiry,
            elapsed,
            log,
            reconfigurator,
            closer,
            orphans,
            deleter,
            parts.requests(),
            environment.heap(),
            placer,
            comingSpace);
    placer.onShortage(trash.spaceDemand());
    mirrorMonitor = new MirrorMonitor(context, log, sites, caches, closer);
    mirrors = new MirrorStatuses(clock, term, sites);
    endedClients = new ClientCollector(context, log, heap);
    evictor =
        new ClientEvictor(
            context, log, sessions, caches, locks, heartbeats, closer, parts.requests());
    fileLocks = new FileLockGate(context, heartbeats);
    decommissioner = new Decommissioner(metadata, servers, parts.requests());

    // Repair.
    CheckQueue checks = new CheckQueue(term, metadata, replicas);
    ServerWatcher watcher = new ServerWatcher(context, registry, checks);
    BlockRepair blockRepair = new BlockRepair(settings, servers, replicas, outbox);
    ReplicaHealth health =
        new ReplicaHealth(
            context,
            replicaFacts,
            watcher,
            blockRepair,
            parts.restored(),
            parts.seals(),
            parts.driver());
    MembershipLog membership = new MembershipLog(context, log, chunkUpdates, removals);
    Misplacement misplacement = new Misplacement(context, registry, placer, health, watcher);
    Readmission readmission =
        new Readmission(
            context, verifier, replicaFacts, health, membership, deleter, parts.restored());
    BlockedWrites blockedWrites =
        new BlockedWrites(
            context,
            health,
            replicaFacts,
            removals,
            parts.driver(),
            parts.requests(),
            parts.failures());
    LearnerTracker learners =
        new LearnerTracker(
            context,
            outbox,
            copyPolicy,
            replicaFacts,
            origins,
            health,
            membership,
            blockedWrites,
            parts.driver(),
            parts.requests());
    registry.onRestarted(learners::serverRestarted);
    RepairFacts repairFacts =
        new RepairFacts(context, replicaFacts, placer, health, learners, membership, misplacement);
    OccupiedTargets occupiedTargets =
        new OccupiedTargets(
            context, replicaFacts, health, readmission, membership, removals, deleter);
    RepairScheduler scheduler =
        new RepairScheduler(
            context,
            placer,
            health,
            repairFacts,
            membership,
            blockedWrites,
            occupiedTargets,
            misplacement,
            watcher,
            checks,
            parts.restored());
    ChunkRepair repair =
        new ChunkRepair(
            context,
            health,
            blockRepair,
            misplacement,
            readmission,
            learners,
            scheduler,
            orphans,
            verifier,
            deleter);
    ChunkCheck check =
        new ChunkCheck(
            context,
            replicaFacts,
            checks,
            watcher,
            health,
            membership,
            misplacement,
            orphans,
            repair);
    replication =
        new ReplicationMonitor(
            context,
            chunkUpdates,
            checks,
            watcher,
            health,
            membership,
            misplacement,
            scheduler,
            repair,
            check);
    registry.onReported(_ -> replication.schedule());
    repairExplainer =
        new RepairExplainer(
            context, replicaFacts, health, scheduler, watcher, placer, misplacement);
    Rebalancer rebalancer =
        new Rebalancer(context, placer, health, scheduler.moves(), replication::repairComesFirst);
    rebalance = new RebalanceLog(context, log, rebalancer);
    tolerance = new ToleranceMonitor(context, placer, replication, health);

    // Stripes and snapshots.
    stripes =
        new StripeConverter(
            context,
            log,
            removals,
            outbox,
            copyPolicy,
            origins,
            placer,
            health,
            replication::repairComesFirst,
            parts.restored());
    copies =
        new TreeCopies(
            context,
            log,
            leaderCheck,
            heap,
            writePauses,
            closer,
            mutations::mutate,
            replication,
            parts.restored(),
            parts.waiters());
    schedules =
        new SnapshotScheduler(
            context, expiry, elapsed, log, caches.gate(), copies, environment.random());
  }

  /** Begins to serve; the first entry of the term has been applied. */
  void start() {
    heap.start();
    caches.start();
    for (SessionEntry session : metadata.read(StateView::sessions)) {
      leaseTable.adopt(session.session(), session.ttlNanos(), term.startNanos());
      sites.adopt(session);
    }
    servers.sync();
    heartbeats.start();
    reconfigurator.start();
    edits.start();
    locks.start();
    copies.tick();
    events.record(
        EventKind.MASTER_READY, settings.self(), Map.of("term", Long.toString(term.number())));
    registrar.start();
    tasks.background(this::maintain);
  }

  void close() {
    term.end();
    writePauses.close();
    caches.close();
    reconfigurator.close();
    locks.close();
    followers.close(term.notServing());
    evictor.close();
    copies.close();
    schedules.close();
  }

  /**
   * Takes over the result and effects of a proposal of an earlier term, which may be logged in this
   * one.
   */
  void committedLate(Operation operation, Committed committed) {
    if (!term.serving()) {
      return;
    }
    if (committed.result()
        instanceof OperationResult.Applied(OperationResult.Registered(SessionId session))) {
      if (operation instanceof Operation.RegisterServer registration) {
        registrar.adopt(registration, session);
      } else if (operation instanceof Operation.OpenLockSession) {
        locks.adopt(session);
      }
    }
    dispatcher.dispatchChanges(committed.effects());
  }

  /** Time-critical work: lease expiry, failover, retransmission. */
  void tick(long now) {
    heartbeats.pumpBarrier();
    nextExpiryNanos = sessions.expire(now);
    reconfigurator.tick(now);
    locks.tick(now);
    if (now >= nextRepeatNanos) {
      nextRepeatNanos = now + settings.terms().heartbeatNanos() / 2;
      heartbeats.repeat();
      sessions.updateUnreachable(now);
    }
    followers.tick(clock.nanos());
  }

  /** When the next tick is needed; at least twice per heartbeat interval. */
  long nextDeadline(long now) {
    long next = Math.min(now + settings.terms().heartbeatNanos() / 2, nextExpiryNanos);
    next = Math.min(next, Math.min(locks.nextDeadline(), followers.nextDeadline()));
    return Math.min(next, Math.min(reconfigurator.nextDeadline(now), heartbeats.nextDeadline()));
  }

  /** Periodic work that can wait for heartbeats and requests. */
  private void maintain() {
    tasks.after(MAINTENANCE_NANOS, this::maintain);
    long now = clock.nanos();
    expiry.tick(now);
    expiry.majorityMillis().ifPresent(servers::confirmMaintenance);
    if (parts.restored().tick(now)) {
      replication.recheckAll();
    }
    closer.closeChunks();
    slowServerMonitor.tick();
    parts.leases().revokeUnusedSpares();
    edits.tick();
    copies.tick();
    elapsed.tick();
    schedules.tick();
    heap.tick();
    if (heap.isNearlyFull()) {
      // Without a delegation, a mount learns of each refusal before its program's call returns.
      var _ = caches.recallAll(FilePath.ROOT);
    }
    trash.tick();
    decommissioner.handOverLeases();
    evictor.tick();
    endedClients.tick(clock.nanos());
    replication.tick(clock.nanos());
    rebalance.tick();
    stripes.tick();
  }

  public ReconfigurationDriver reconfigurations() {
    return parts.driver();
  }

  public ReconfigurationRequests reconfigurationRequests() {
    return parts.requests();
  }

  public ChunkWaiters chunkWaiters() {
    return parts.waiters();
  }

  public FailureReports failureReports() {
    return parts.failures();
  }

  /** What this caller may know of the clients. */
  public ClientListing clientListing(StateView view, Optional<Identity> caller) {
    return new ClientListing(
        view, clients, caches.holders(), caller, term.startNanos(), clock.nanos());
  }

  public RetentionPolicy retention() {
    return trash.retention();
  }
}
