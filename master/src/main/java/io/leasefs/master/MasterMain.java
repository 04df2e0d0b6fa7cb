package io.leasefs.master;

import com.google.common.collect.ImmutableMap;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.security.Caller;
import io.leasefs.master.cache.CacheMetrics;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.leader.HeapLimit;
import io.leasefs.master.lock.LockMetrics;
import io.leasefs.master.log.OperationLog.Role;
import io.leasefs.master.log.ratis.BackupSchedule;
import io.leasefs.master.log.ratis.Backups;
import io.leasefs.master.log.ratis.FormerMasters;
import io.leasefs.master.log.ratis.GroupRestore;
import io.leasefs.master.log.ratis.LogDirectory;
import io.leasefs.master.log.ratis.MasterGroup;
import io.leasefs.master.log.ratis.RatisOperationLog;
import io.leasefs.master.log.ratis.RatisSettings;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.service.Revocations;
import io.leasefs.master.state.SpaceReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.snapshot.SnapshotShares;
import io.leasefs.master.term.CacheLimits;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.TrashExpiry;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.ConsoleAccess;
import io.leasefs.server.admin.Health;
import io.leasefs.server.admin.MasterPlugin;
import io.leasefs.server.clock.SystemClock;
import io.leasefs.server.config.Config;
import io.leasefs.server.diagnostics.MasterDiagnostics;
import io.leasefs.server.disk.DescriptorBudget;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.events.EventLines;
import io.leasefs.server.events.EventLog;
import io.leasefs.server.events.ReassignmentLog;
import io.leasefs.server.metrics.ClientCertificateMetrics;
import io.leasefs.server.metrics.ClusterMetrics;
import io.leasefs.server.metrics.EventMetrics;
import io.leasefs.server.metrics.RemovalMetrics;
import io.leasefs.server.rpc.DataServer;
import io.leasefs.server.rpc.MasterGroupServer;
import io.leasefs.server.rpc.MasterServer;
import io.leasefs.server.rpc.RpcService;
import io.leasefs.server.rpc.Servers;
import io.leasefs.server.rpc.direct.DirectPort;
import io.leasefs.server.security.TokenSigner;
import io.leasefs.server.start.Advertised;
import io.leasefs.server.start.ClusterFile;
import io.leasefs.server.start.DataDirectory;
import io.leasefs.server.start.Reachability;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.server.start.ServerProcess;
import io.leasefs.server.threads.SecureRandomSource;
import io.leasefs.server.threads.SerialThread;
import io.leasefs.server.threads.TimerThread;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** {@code leasefs master}: builds a master from its settings and runs it. */
public final class MasterMain {
  /** They also run lookups. The other cores are left to the control loop and the log. */
  private static final int NETWORK_THREADS =
      Math.max(2, Runtime.getRuntime().availableProcessors() / 2);

  private static final long LEADER_NANOS = 10_000_000_000L;
  private static final long LOOK_NANOS = 10_000_000;
  private static final int MIN_PENDING = 10_000;

  /** Leaves room in the log's queue for the master's own operations. */
  private static final int MAX_PENDING = 24_000;

  private static final long STOP_NANOS = 1_000_000_000L;

  private MasterMain() {}

  public static void main(String[] arguments) {
    ServerProcess.run("master", List.of(arguments), MasterConfig.keys(), MasterMain::start);
  }

  /**
   * Starts a master inside this JVM.
   *
   * @throws io.leasefs.common.error.LeaseFsException with the reason, if it cannot start
   */
  public static ServerProcess within(List<String> arguments) throws Exception {
    return ServerProcess.within("master", arguments, MasterConfig.keys(), MasterMain::start);
  }

  private static void start(ServerProcess process) throws IOException {
    Config config = process.config();
    MasterConfig mine = MasterConfig.of(config);
    Path data = config.get(ServerKeys.DATA);
    RatisSettings raft = ratis(config, mine, LogDirectory.in(data)).withTls(process.tls());
    process.checkListeners(
        ImmutableMap.of(
            MasterConfig.LISTEN,
            config.get(MasterConfig.LISTEN),
            MasterConfig.LISTEN_RAFT,
            raft.listen()));
    AdminServer admin = process.startAdmin(Advertised.hosts(config, MasterConfig.LISTEN));
    checkReachability(config, mine, raft);
    ClusterFile clusterFile = new ClusterFile(config.find(ClusterFile.KEY));
    LogOrigin origin = new LogOrigin(config, raft, clusterFile);
    DataDirectory directory = openDirectory(process, mine, raft, origin);
    // Used only if this master becomes the first leader of a new cluster.
    String proposedCluster = directory.cluster().orElseGet(DataDirectory::newClusterId);

    Clock clock = ServerKeys.clock(config, SystemClock.grantor());
    EventLines lines = new EventLines(new LocalDisk(data));

    ReplicatedState state = new ReplicatedState();
    state.observe(new DirectoryFormatListener(directory));
    process.startAudit(data);
    Revocations revocations = new Revocations(process.access()::setRevoked);
    state.observe(revocations::applied);
    Supplier<String> cluster =
        () ->
            state.read(
                view -> view.clusterId().orElse(mine.peers().isEmpty() ? proposedCluster : ""));
    RatisOperationLog log =
        RatisOperationLog.open(raft, origin.founding(), directory.cluster(), state, process::halt);
    process.onStop("log", log);
    MasterGroup group = log.group();
    group.reportClock(clock::wallMillis);
    EventLog events = eventLog(mine, clock, lines, group);
    SerialThread control = new SerialThread("control");
    TrashExpiry trash =
        TrashExpiryFile.update(new LocalDisk(data), mine.trashExpiryMillis(), clock.wallMillis());
    Master master =
        master(
            process,
            settings(config, mine, proposedCluster, trash),
            clock,
            control,
            log,
            state,
            events);

    mine.backups()
        .map(settings -> new BackupSchedule(settings, group))
        .ifPresent(schedule -> startBackups(process, schedule, master, state, clock));
    Endpoints endpoints =
        listen(
            process,
            side ->
                service(master, group, revocations, side)
                    .with(
                        new MasterDiagnostics(
                            process,
                            clock,
                            () -> registered(state),
                            group.api(Endpoints::internal),
                            side)));
    registerMetrics(process, master, state, control);
    admin.beforeScrape(
        new ClusterMetrics(
                process.metrics(),
                master.operators(Endpoints::internal),
                group.api(Endpoints::internal),
                master.clients(Endpoints::internal))
            ::refresh);
    admin.beforeScrape(
        new ClientCertificateMetrics(process.metrics(), process.access().clientCertificates())
            ::refresh);
    events.onRemoval(new RemovalMetrics(process.metrics(), RemovalReason.labels()));
    process.monitor(new EventMetrics(process.metrics(), events)::update);
    installPlugins(process, mine, master, state, group, admin, clock);
    group.advertise(endpoints, config.find(MasterConfig.ADVERTISE_ADMIN).orElse(admin.address()));
    group.bindMetrics(process.metrics());
    process.reportHealth(() -> health(master, cluster.get()));
    process.onStop("leadership", group::resign);
    stopIfReplacedByRestore(process, mine.self(), group);
    awaitUntil(
        () -> group.isWaitingToBeAdded() || (isServed(master.role()) && !cluster.get().isEmpty()));
    if (directory.cluster().isEmpty() && isServed(master.role()) && !cluster.get().isEmpty()) {
      directory.joinCluster(cluster.get());
    }
    process.monitor(
        () -> state.read(view -> view.clusterId()).ifPresent(_ -> clusterFile.create()));
    process.ready(facts(mine, cluster.get(), endpoints, admin.address()));
  }

  private static void stopIfReplacedByRestore(
      ServerProcess process, ServerId self, MasterGroup group) {
    AtomicBoolean stopping = new AtomicBoolean();
    process.monitor(() ->
        FormerMasters.refusal(self, group.api(Endpoints::internal).list().join())
            .filter(_ -> !stopping.getAndSet(true))
            .ifPresent(process::refuse));
  }

  private static void checkReachability(Config config, MasterConfig mine, RatisSettings raft) {
    Collection<ServerAddress> peers = raft.peers().values();
    Reachability.check(config, MasterConfig.LISTEN, peers);
    Reachability.check(
        MasterConfig.LISTEN_RAFT,
        raft.listen(),
        mine.peers().map(all -> all.get(mine.self())),
        peers);
  }

  /** Checks the certificate, locks the data directory and makes its log ready to open. */
  private static DataDirectory openDirectory(
      ServerProcess process, MasterConfig mine, RatisSettings raft, LogOrigin origin)
      throws IOException {
    Config config = process.config();
    List<String> hosts = new ArrayList<>(Advertised.hosts(config, MasterConfig.LISTEN));
    mine.peers().map(peers -> peers.get(mine.self())).ifPresent(own -> hosts.add(own.host()));
    process.checkTls(mine.self(), hosts);
    origin.requireExpectedLog();
    DataDirectory directory =
        DataDirectory.open(
            config.get(ServerKeys.DATA),
            "master",
            mine.self().name(),
            config.find(ServerKeys.CLUSTER_ID));
    process.onStop("directory", directory);

    restoreIfAsked(origin, raft);
    checkLogExists(directory, raft);
    RatisOperationLog.recover(raft);
    return directory;
  }

  /** Needs exclusive use of the directory. In a group, it may wait for the other masters. */
  private static void restoreIfAsked(LogOrigin origin, RatisSettings raft) throws IOException {
    Optional<Path> backup = origin.backup().map(Path::of);
    if (!origin.namesRestorer() && backup.isPresent()) {
      Backups.restore(backup.get(), raft.self(), raft.folder());
    } else if (!origin.isRestorer()) {
      GroupRestore.finish(raft.folder());
    } else if (backup.isPresent()) {
      GroupRestore.fromFile(raft, backup.get());
    } else {
      GroupRestore.fromOwnLog(raft);
    }
  }

  private static EventLog eventLog(
      MasterConfig mine, Clock clock, EventLines lines, MasterGroup group) {
    group.reportEventFailure(lines::stillFails);
    List<ClusterEvent> earlier = lines.recent();
    Consumer<ClusterEvent> eventWriter = lines.andThen(new ReassignmentLog(earlier));
    EventLog events =
        new EventLog(
            mine.self(),
            System::nanoTime,
            clock::wallMillis,
            EventLog.DEFAULT_CAPACITY,
            event -> group.watchWrite(() -> eventWriter.accept(event)));
    events.restore(earlier);
    return events;
  }

  private static ControlSettings settings(
      Config config, MasterConfig mine, String proposedCluster, TrashExpiry trash) {
    CacheLimits caches =
        CacheLimits.of(Runtime.getRuntime().maxMemory(), config.get(ServerKeys.MAX_CALLS));
    int writingMounts = caches.sessions() / 2;
    return new ControlSettings(
        mine.self(),
        proposedCluster,
        Release.CURRENT.version(),
        mine.terms(),
        ControlSettings.CLIENT_TTL_NANOS,
        mine.chunkBytes(),
        mine.replication(),
        new ControlSettings.Retention(
            trash,
            mine.quarantineNanos(),
            config.get(MasterConfig.SNAPSHOT_MAX_LOCK),
            MasterConfig.objectLocks(config)),
        mine.repairDelays(),
        new ControlSettings.Limits(
            Math.clamp(writingMounts, MIN_PENDING, MAX_PENDING),
            ControlSettings.COPY_SLICE,
            caches,
            SnapshotShares.forHeap(Runtime.getRuntime().maxMemory())),
        mine.copyRate(),
        new FeatureLevel(config.get(MasterConfig.INITIAL_FEATURE_LEVEL).intValue()));
  }

  private static Master master(
      ServerProcess process,
      ControlSettings settings,
      Clock clock,
      SerialThread control,
      RatisOperationLog log,
      ReplicatedState state,
      EventLog events) {
    TimerThread timers = new TimerThread("timers");
    process.onStop("timers", timers);
    process.onStop("control", control);
    HeapLimit heap = HeapLimit.ofThisJvm(() -> state.read(HeapLimit::objectBytes));
    return new Master(
        settings,
        clock,
        new ControlQueue.Threads(control, task -> runAnonymously(control, task)),
        timers,
        new SecureRandomSource(),
        log,
        state,
        events,
        heap,
        process
            .tls()
            .map(_ ->
                new TokenSigner(
                    process.config().get(MasterConfig.TOKEN_TTL).toNanos(),
                    new SecureRandomSource(),
                    clock::nanos)),
        process.config().get(MasterConfig.REPLICATION_GROW) ? settings.replication() : 1);
  }

  /**
   * The calling thread may also run the tasks of other callers, which must not see its identity.
   */
  private static void runAnonymously(SerialThread control, Runnable task) {
    Caller.runAs(Optional.empty(), Optional.empty(), () -> control.executeHereIfIdle(task));
  }

  private static Map<ServerId, Endpoints> registered(ReplicatedState state) {
    return state.read(view ->
        view.servers().stream()
            .collect(Collectors.toMap(ServerEntry::server, ServerEntry::endpoints)));
  }

  private static Endpoints listen(
      ServerProcess process, Function<Function<Endpoints, ServerAddress>, RpcService> serviceOfSide)
      throws IOException {
    Config config = process.config();
    DataLoops loops = new DataLoops("direct", NETWORK_THREADS);
    process.onStop("direct connections", loops);
    Servers servers = new Servers("master", NETWORK_THREADS);
    process.onStop("listeners", () -> servers.closeGracefully(STOP_NANOS));
    process.instrument(servers);
    ServerAddress bound =
        servers.listen(
            config.get(MasterConfig.LISTEN),
            withDirectPort(process, servers, loops, serviceOfSide.apply(Endpoints::internal)));
    Optional<ServerAddress> external = config.find(ServerKeys.LISTEN_EXTERNAL);
    Optional<Integer> externalPort = Optional.empty();
    if (external.isPresent()) {
      externalPort =
          Optional.of(
              servers.listen(external.get(), serviceOfSide.apply(Endpoints::external)).port());
    }
    return Advertised.endpoints(config, MasterConfig.LISTEN, bound.port(), externalPort);
  }

  /** Opens the direct port unless it is disabled, and adds its offer to the service. */
  private static RpcService withDirectPort(
      ServerProcess process, Servers servers, DataLoops loops, RpcService service)
      throws IOException {
    Config config = process.config();
    int connections =
        Math.min(
            config.get(MasterConfig.DIRECT_CONNECTIONS).intValue(),
            DescriptorBudget.openFiles() / 4);
    if (connections == 0) {
      return service;
    }
    DirectPort direct =
        DirectPort.forMaster(
            new ServerAddress(
                config.get(MasterConfig.LISTEN).host(),
                config.get(MasterConfig.DIRECT_PORT).intValue()),
            DataServer.forBatches(servers, service, loops, connections));
    process.onStop("direct port", direct);
    return direct.offeredBy(service);
  }

  /** Backups have their own thread, because their directory may be slow or hang. */
  private static void startBackups(
      ServerProcess process,
      BackupSchedule schedule,
      Master master,
      ReplicatedState state,
      Clock clock) {
    Runnable tick =
        () -> {
          boolean serving = master.role().ready() && master.rollback().isEmpty();
          state
              .read(view -> view.clusterId())
              .ifPresent(cluster ->
                  schedule.tick(Instant.ofEpochMilli(clock.wallMillis()), cluster, serving));
        };
    ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("backups").daemon().factory());
    var _ = timer.scheduleWithFixedDelay(tick, 1, 1, TimeUnit.SECONDS);
    process.onStop("backups", timer::shutdown);
  }

  private static void registerMetrics(
      ServerProcess process, Master master, ReplicatedState state, SerialThread control) {
    LockMetrics.register(process.metrics(), state);
    VersionMetrics.register(process.metrics(), state);
    CacheMetrics.register(process.metrics(), master::cacheStats);
    FunctionCounter.builder(
            "leasefs.master.quota.refusals", state, own -> own.read(StateView::quotaRefusals))
        .description("changes that a directory's quota has refused")
        .register(process.metrics());
    QuotaMetrics quotas =
        new QuotaMetrics(
            process.metrics(),
            (after, count) -> state.read(view -> new SpaceReads(view).quotasAfter(after, count)));
    process.monitor(() -> quotas.step(master.role().leading()));
    Gauge.builder("leasefs.master.leading", () -> master.role().leading() ? 1 : 0)
        .register(process.metrics());
    Gauge.builder("leasefs.master.log.applied", state, ReplicatedState::lastApplied)
        .register(process.metrics());
    Gauge.builder("leasefs.master.control.waiting", control, SerialThread::waiting)
        .register(process.metrics());
  }

  private static void installPlugins(
      ServerProcess process,
      MasterConfig mine,
      Master master,
      ReplicatedState state,
      MasterGroup group,
      AdminServer admin,
      Clock clock)
      throws IOException {
    MasterPlugin.Host host =
        new MasterPlugin.Host(
            mine.self(),
            group.api(Endpoints::internal),
            master.operators(Endpoints::internal),
            master.clients(Endpoints::internal),
            () -> master.role().leading(),
            clock::wallMillis,
            () ->
                state.read(view ->
                    view.servers().stream().mapToLong(one -> view.bytesAt(one.server())).sum()),
            () -> state.read(view -> view.usageWithOpenChunks(FilePath.ROOT)),
            mine.terms(),
            process.config().get(ServerKeys.ALLOW_FAULTS),
            ConsoleAccess.of(process.config(), admin));
    for (MasterPlugin plugin : ServiceLoader.load(MasterPlugin.class)) {
      process.onStop("admin pages", plugin.install(admin, host));
    }
  }

  /** Waits a limited time, so that a master that reports ready normally has a leader. */
  private static void awaitUntil(BooleanSupplier settled) {
    long deadline = System.nanoTime() + LEADER_NANOS;
    while (!settled.getAsBoolean() && System.nanoTime() < deadline) {
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  private static boolean isServed(Role role) {
    return role.leading() ? role.ready() : role.leader().isPresent();
  }

  /**
   * The log directory is created before the event file, and the log before the first event. A
   * member of a group may start with an empty log directory, because the leader refills it.
   */
  private static void checkLogExists(DataDirectory folder, RatisSettings raft) throws IOException {
    Path logDirectory = raft.folder();
    Path events = folder.path().resolve(EventLines.FILE);
    if (LogDirectory.hasLog(logDirectory)) {
      return;
    }
    if (Files.isRegularFile(events)
        && Files.size(events) > 0
        && Files.isDirectory(logDirectory)
        && raft.peers().size() == 1) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          logDirectory + " holds no log, but a master has used this data directory",
          "mount the log's disk, or restore a backup with --restore");
    }
    if (Files.exists(events) && !Files.isDirectory(logDirectory)) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          logDirectory + " is missing, but a master has used this data directory",
          "restore the directory from a backup, or create a new cluster in another one");
    }
    Files.createDirectories(logDirectory);
  }

  private static RatisSettings ratis(Config config, MasterConfig mine, Path folder) {
    if (mine.peers().isEmpty()) {
      return RatisSettings.alone(mine.self(), folder);
    }
    RatisSettings group =
        new RatisSettings(
                mine.self(), folder, mine.peers().get(), RatisSettings.DEFAULT_CHECKPOINT_EVERY)
            .withElectionTimeout(MasterConfig.electionTimeout(config));
    return config.find(MasterConfig.LISTEN_RAFT).map(group::listeningAt).orElse(group);
  }

  private static MasterGroupServer service(
      Master master,
      MasterGroup group,
      Revocations revocations,
      Function<Endpoints, ServerAddress> side) {
    AdminApi operators = master.operators(side);
    return new MasterGroupServer(
        new MasterServer(master.clients(side), operators, master.chunkservers()),
        group.api(side),
        master.identities(group.api(side), revocations),
        master.staleReaders(side),
        () -> group.redirect(side),
        () -> group.members(side));
  }

  private static Health health(Master master, String cluster) {
    Role role = master.role();
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("cluster", cluster);
    facts.put("term", role.term());
    Optional<String> shortage = master.rollback();
    shortage.ifPresent(why -> facts.put("shortage", why));
    String state =
        shortage.isPresent()
            ? "log is short"
            : !isServed(role) ? "starting" : role.leading() ? "leading" : "following";
    return new Health(isServed(role) && shortage.isEmpty(), state, facts);
  }

  private static Map<String, Object> facts(
      MasterConfig mine, String cluster, Endpoints endpoints, ServerAddress admin) {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("server", mine.self());
    facts.put("cluster", cluster);
    facts.put("address", endpoints.internal());
    facts.put("external", endpoints.external());
    facts.put("admin", admin);
    return facts;
  }
}
