package io.leasefs.chunkserver;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.Objects.requireNonNull;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.chunkserver.fault.Faults;
import io.leasefs.chunkserver.fault.FaultyDisk;
import io.leasefs.chunkserver.fault.ProcessFaults;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.session.ClusterConnector;
import io.leasefs.chunkserver.session.KeyReceiver;
import io.leasefs.chunkserver.session.Observer;
import io.leasefs.chunkserver.session.RevocationUpdater;
import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.DiskMeter;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.chunkserver.store.directory.DiskState;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.chunkserver.volume.DataDirectories;
import io.leasefs.chunkserver.volume.DeletionReason;
import io.leasefs.chunkserver.volume.DetachedCaller;
import io.leasefs.chunkserver.volume.KnownDisks;
import io.leasefs.chunkserver.volume.VolumeHost;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.config.DataSize;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.LagAwareScheduler;
import io.leasefs.common.rpc.DirectReadClient;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.EventLoops;
import io.leasefs.common.rpc.data.DataLoop;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.Health;
import io.leasefs.server.admin.UsedChunkServers;
import io.leasefs.server.clock.SystemClock;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.diagnostics.ChunkServerDiagnostics;
import io.leasefs.server.disk.DescriptorBudget;
import io.leasefs.server.disk.DirectorySizes;
import io.leasefs.server.disk.HugePages;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.events.EventLines;
import io.leasefs.server.events.EventLog;
import io.leasefs.server.events.EventQueue;
import io.leasefs.server.metrics.RemovalMetrics;
import io.leasefs.server.rpc.ChunkServerEndpoint;
import io.leasefs.server.rpc.DataServer;
import io.leasefs.server.rpc.RpcService;
import io.leasefs.server.rpc.ServerIdentity;
import io.leasefs.server.rpc.Servers;
import io.leasefs.server.rpc.StatisticsService;
import io.leasefs.server.rpc.direct.DirectPort;
import io.leasefs.server.rpc.direct.DirectReadSecurity;
import io.leasefs.server.security.TokenVerifier;
import io.leasefs.server.start.Advertised;
import io.leasefs.server.start.CloneMark;
import io.leasefs.server.start.ClusterFile;
import io.leasefs.server.start.DataDirectory;
import io.leasefs.server.start.DirectoryWatchdog;
import io.leasefs.server.start.Reachability;
import io.leasefs.server.start.RevocationFile;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.server.start.ServerProcess;
import io.leasefs.server.threads.SecureRandomSource;
import io.leasefs.server.threads.ThreadPool;
import io.leasefs.server.threads.TimerThread;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The chunkserver process. Creates its components in order, and stops them in reverse order. */
public final class ChunkServerMain {
  private static final Logger logger = LoggerFactory.getLogger(ChunkServerMain.class);

  private static final ConfigKey<String> NAME =
      ConfigKey.text("name", "name of this server in the cluster, such as cs1");
  private static final ConfigKey<String> RACK =
      ConfigKey.of("rack", "rack name; replicas are spread across racks", ChunkServerMain::rack)
          .withDefault("r1");
  private static final ConfigKey<List<ServerAddress>> MASTER =
      ConfigKey.addresses("master", "addresses of the masters, separated by commas");
  private static final ConfigKey<List<Path>> EXTRA_DATA =
      ConfigKey.of(
              "extra-data",
              "more data directories, one per disk, separated by commas",
              text -> split(text).map(ConfigKey::parsePath).toList())
          .optional();
  private static final ConfigKey<List<DiskId>> REPLACE_DISK =
      ConfigKey.of(
              "replace-disk",
              "ids of lost disks whose empty directories may be formatted, separated by commas",
              text -> split(text).map(DiskId::new).toList())
          .optional();
  private static final ConfigKey<DataSize> SCRUB_RATE =
      ConfigKey.size(
              "scrub.rate",
              "bytes verified per second and disk, in place of scrub.period; 0 disables")
          .optional();
  private static final ConfigKey<Duration> SCRUB_PERIOD =
      ConfigKey.of(
              "scrub.period",
              "time within which each disk is verified",
              ChunkServerMain::scrubPeriod)
          .withDefault("14d");
  private static final ConfigKey<Duration> DISK_TIMEOUT =
      ConfigKey.of(
              "disk.timeout",
              "how long a disk may hang before it is taken out of service; 0 disables",
              ChunkServerMain::diskTimeout)
          .withDefault("2m");
  private static final ConfigKey<Duration> SCRUB_EVERY =
      ConfigKey.duration("scrub.every", "minimum interval between scrubs of all replicas")
          .withDefault("1h");
  private static final ConfigKey<Boolean> ACCEPT_OLD_IMAGE =
      ConfigKey.onOff(
          "accept-old-image", "start from a restored data directory, discarding its open replicas");
  private static final ConfigKey<Boolean> CACHE_WRITES =
      ConfigKey.onOff("cache-writes", "write streams through the page cache instead of O_DIRECT");
  private static final ConfigKey<Long> DIRECT_READ_PORT =
      ConfigKey.number(
              "direct-read.port",
              "port for reads and writes that bypass gRPC; 0 picks a free one",
              0,
              65_535)
          .withDefault("0");
  private static final ConfigKey<Long> DIRECT_READ_CONNECTIONS =
      ConfigKey.number(
              "direct-read.connections",
              "most reading connections on that port; 0 disables it",
              0,
              4_096)
          .withDefault("128");
  private static final ConfigKey<ServerAddress> LISTEN = ServerKeys.listen(9810);

  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final int EVENT_LOOPS = Math.clamp(CORES / 2, 1, 16);

  /**
   * TLS handshakes run on the event loops, and all clients connect at once after a restart. On a
   * busy machine, a single loop would need seconds for them, and the peers whose probes wait behind
   * them would report this server as failed.
   */
  private static final int SECURE_EVENT_LOOPS = Math.max(4, EVENT_LOOPS);

  // These threads wait for disks, so even a small machine needs several.
  private static final int CORE_THREADS = Math.max(8, CORES);
  private static final int DISK_THREADS = Math.max(48, 4 * CORES);
  private static final int MIN_THREADS_PER_DISK = 32;
  private static final int PARALLEL_FORCES = 8;
  private static final int MAX_DATA_CONNECTIONS = 1_024;
  private static final long PEER_TIMEOUT_NANOS = 5_000_000_000L;

  /** Longer than the interval between registration attempts, so that a late answer arrives. */
  private static final long MASTER_TIMEOUT_NANOS = 10_000_000_000L;

  private static final long STOP_SECONDS = 8;

  /** A removed disk that takes longer is closed in the background. */
  private static final long CLOSE_SECONDS = 2;

  private static final long BLOCKED_NANOS = 250_000_000;

  /** A write sets a timer for its chunk. Those of writes to many chunks share their wake-ups. */
  private static final long TIMER_SLACK_NANOS = 10_000_000;

  private ChunkServerMain() {}

  /** Runs until a signal ends the process. */
  public static void main(String[] arguments) {
    ServerProcess.run("chunkserver", List.of(arguments), keys(), ChunkServerMain::start);
    stayAlive();
  }

  /**
   * Starts a chunkserver inside this JVM with these arguments.
   *
   * @throws io.leasefs.common.error.LeaseFsException with the reason, if it cannot start
   */
  public static ServerProcess within(List<String> arguments) throws Exception {
    return ServerProcess.within("chunkserver", arguments, keys(), ChunkServerMain::start);
  }

  private static List<ConfigKey<?>> keys() {
    return List.of(
        NAME,
        RACK,
        ServerKeys.DATA,
        EXTRA_DATA,
        REPLACE_DISK,
        CACHE_WRITES,
        MASTER,
        LISTEN,
        DIRECT_READ_PORT,
        DIRECT_READ_CONNECTIONS,
        DISK_TIMEOUT,
        SCRUB_PERIOD,
        SCRUB_RATE,
        SCRUB_EVERY,
        ACCEPT_OLD_IMAGE,
        ServerKeys.LISTEN_EXTERNAL,
        ServerKeys.ADVERTISE,
        ServerKeys.ADVERTISE_EXTERNAL,
        ServerKeys.ADMIN,
        ServerKeys.CLUSTER_ID,
        ClusterFile.KEY,
        ServerKeys.ALLOW_FAULTS,
        ServerKeys.FAULT_DRIFT,
        ServerKeys.FAULT_WALL);
  }

  /** The thread pools and event loops. */
  private record Threads(
      TimerThread timer,
      List<ThreadPool> disks,
      ThreadPool background,
      ThreadPool chunk,
      ThreadPool heartbeat,
      EventLoops network,
      DataLoops data) {}

  /** What every component of the process is built with. */
  private record Host(
      ServerId name, String bootId, Clock clock, SecureRandomSource random, Threads threads) {}

  /** The opened data directories. The first one also holds the events and the audit log. */
  private record Storage(
      ServerRecord record,
      VolumeSet volumes,
      List<Directory> directories,
      LocalVolumes machine,
      EventLog events) {}

  private static void start(ServerProcess process) throws IOException {
    Config config = process.config();
    ServerId name = new ServerId(config.get(NAME));
    process.checkListeners(Map.of(LISTEN, config.get(LISTEN)));
    process.checkTls(name, Advertised.hosts(config, LISTEN));
    AdminServer admin = process.startAdmin(Advertised.hosts(config, LISTEN));
    Reachability.check(config, LISTEN, config.get(MASTER));
    Optional<Faults> faults =
        config.get(ServerKeys.ALLOW_FAULTS)
            ? Optional.of(
                new Faults(process.own().map(own -> new ProcessFaults(own::kill, own::freeze))))
            : Optional.empty();
    DirectoryWatchdog watchdog = new DirectoryWatchdog(config.get(DISK_TIMEOUT).toSeconds());
    List<Path> configured = dataPaths(config);
    List<Path> paths = withoutHanging(configured, watchdog);
    for (int i = 1; i < paths.size(); i++) {
      requireNoOverlap(paths.get(i), paths.subList(0, i));
    }
    ClusterFile clusterFile = new ClusterFile(config.find(ClusterFile.KEY));
    clusterFile.requireDataDisks(paths);
    // An added directory may have a newer list than the configured ones.
    KnownDisks known =
        readKnownDisks(withAdded(paths, readKnownDisks(paths, configured), watchdog), configured);
    List<Path> present =
        known.withoutMissing(
            withAdded(paths, known, watchdog),
            ChunkServerMain::absolute,
            DataDirectory::isUnused,
            config.find(REPLACE_DISK).orElse(List.of()));
    // Also the directories that are added later stay locked until everything else has stopped.
    Set<DataDirectory> locks = ConcurrentHashMap.newKeySet();
    process.onStop("data directories", () -> unlockAll(locks));
    DataDirectories.Step<Path, Directory> locker = path -> lock(process, locks, name, path, faults);
    Collection<Directory> directories = DataDirectories.openEach(present, locker).values();

    PayloadPool.allocateLargeFrom(new HugePages(PayloadPool.LARGE_BYTES));
    Host host =
        new Host(
            name,
            Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip(),
            ServerKeys.clock(config, SystemClock.holder()),
            new SecureRandomSource(),
            startThreads(process));
    replaceBlockedThreads(host.threads());
    Storage storage =
        openStorage(
            process,
            new LocalVolumes(process, host, locker, watchdog, directories.size()),
            host,
            directories,
            known);
    clusterFile.create();

    process.startAudit(storage.directories().getFirst().lock().path());

    Optional<TokenVerifier> tokens = process.tls().map(_ -> new TokenVerifier(host.clock()::nanos));
    ChunkServer server =
        new ChunkServer(
            ChunkServerConfig.of(name, config.get(RACK), host.bootId(), config.get(MASTER))
                .acceptingOldImage(config.get(ACCEPT_OLD_IMAGE))
                .withDisks(diskSettings(config))
                .forHeap(Runtime.getRuntime().maxMemory()),
            edges(process, host, storage, tokens),
            storage.volumes(),
            storage.record(),
            storage.events(),
            faults);
    new ChunkServerMetrics(process.metrics()).register(server, storage.volumes());
    serve(process, host, server, storage, admin, listen(process, host, server, storage, tokens));
  }

  private static DiskSettings diskSettings(Config config) {
    return new DiskSettings(
        config.find(SCRUB_RATE).map(DataSize::bytes),
        config.get(SCRUB_PERIOD).toNanos(),
        config.get(SCRUB_EVERY).toNanos(),
        config.get(DISK_TIMEOUT).toSeconds());
  }

  private static String rack(String text) {
    checkArgument(!text.contains(","), "'%s' is a list, but a server is in one rack", text);
    return Locality.checkRack(text);
  }

  private static Duration scrubPeriod(String text) {
    Duration period = DurationText.parse(text);
    checkArgument(period.toSeconds() >= 1, "must be at least 1s");
    return period;
  }

  private static Duration diskTimeout(String text) {
    Duration timeout = DurationText.parse(text);
    checkArgument(timeout.isZero() || timeout.toSeconds() >= 30, "must be 0 or at least 30s");
    return timeout;
  }

  private static Threads startThreads(ServerProcess process) {
    TimerThread timer = untilStop(process, "timer", new TimerThread("timer", TIMER_SLACK_NANOS));
    List<ThreadPool> disks = new CopyOnWriteArrayList<>();
    process.onStop("disk threads", () -> disks.forEach(ThreadPool::close));
    int networkLoops = process.tls().isPresent() ? SECURE_EVENT_LOOPS : EVENT_LOOPS;
    return new Threads(
        timer,
        disks,
        untilStop(process, "background threads", new ThreadPool("background", DISK_THREADS)),
        untilStop(process, "chunk threads", new ThreadPool("chunk", CORE_THREADS)),
        untilStop(process, "heartbeat thread", new ThreadPool("heartbeat", 1)),
        untilStop(process, "event loops", new EventLoops("network", networkLoops)),
        untilStop(process, "data loops", new DataLoops("data", EVENT_LOOPS)));
  }

  /** A hanging disk soon refuses new calls, which limits the shared threads that it can block. */
  private static void replaceBlockedThreads(Threads threads) {
    threads.chunk().replaceBlockedThreads();
    threads.timer().after(BLOCKED_NANOS, () -> replaceBlockedThreads(threads));
  }

  private static <T extends AutoCloseable> T untilStop(
      ServerProcess process, String name, T component) {
    process.onStop(name, component);
    return component;
  }

  private static Storage openStorage(
      ServerProcess process,
      LocalVolumes machine,
      Host host,
      Collection<Directory> directories,
      KnownDisks before) {
    ServerRecord record = DataDirectories.open(names(directories), _ -> serverRecord(directories));
    Map<Directory, ChunkStore> stores = DataDirectories.openEach(directories, machine::openWatched);
    KnownDisks known = withOpened(before, stores);
    EventLog events = openEvents(process, host, stores.keySet().iterator().next());
    VolumeSet volumes =
        DataDirectories.open(
            names(stores.keySet()),
            _ ->
                new VolumeSet(List.copyOf(stores.values()), known, machine, host.random(), events));
    writeKnownDisks(known, stores);
    return new Storage(record, volumes, List.copyOf(stores.keySet()), machine, events);
  }

  /** Opens and closes data directories. */
  private static final class LocalVolumes implements VolumeHost {
    private record Opened(Directory directory, DetachedCaller caller) {}

    private final Host host;
    private final DataDirectories.Step<Path, Directory> locker;
    private final DirectoryWatchdog watchdog;
    private final int disksAtStart;
    private final Map<ChunkStore, Opened> opened = new ConcurrentHashMap<>();

    LocalVolumes(
        ServerProcess process,
        Host host,
        DataDirectories.Step<Path, Directory> locker,
        DirectoryWatchdog watchdog,
        int disksAtStart) {
      this.host = host;
      this.locker = locker;
      this.watchdog = watchdog;
      this.disksAtStart = disksAtStart;
      process.onStop("stores", this::stopAll);
    }

    List<Path> paths() {
      return opened.values().stream().map(one -> one.directory.lock().path()).toList();
    }

    Map<ChunkStore, DirectorySizes> sizes() {
      Map<ChunkStore, DirectorySizes> sizes = new HashMap<>();
      opened.forEach(
          (store, one) -> sizes.put(store, new DirectorySizes(one.directory.lock().path())));
      return sizes;
    }

    /** Opens a store at start. Gives up on a hanging disk, unless it is the only one. */
    ChunkStore openWatched(Directory directory) throws IOException {
      DiskProgress progress = new DiskProgress(directory.disk(), host.clock());
      return register(
          directory,
          watchdog.call(
              directory.lock().path(),
              () -> openStore(directory, progress),
              () -> disksAtStart == 1 ? 0 : TimeUnit.NANOSECONDS.toSeconds(progress.stalledNanos()),
              late -> discard(directory, late)));
    }

    /** Releases the directory if it fails. */
    private ChunkStore openStore(Directory directory, DiskProgress progress) throws IOException {
      List<ThreadPool> pools = host.threads().disks();
      ThreadPool threads =
          new ThreadPool(
              "disk-" + pools.size(), Math.max(MIN_THREADS_PER_DISK, DISK_THREADS / disksAtStart));
      pools.add(threads);
      int openFiles =
          Math.ceilDiv(DescriptorBudget.openFiles(), Math.max(disksAtStart, opened.size() + 1));
      try {
        ChunkStore store =
            ChunkStore.open(surroundings(host, directory, threads, openFiles), progress);
        keepSpare(progress.watchedDisk());
        return store;
      } catch (IOException | LeaseFsException e) {
        pools.remove(threads);
        threads.close();
        directory.release();
        throw e;
      }
    }

    private ChunkStore openStore(Directory directory) throws IOException {
      return register(
          directory, openStore(directory, new DiskProgress(directory.disk(), host.clock())));
    }

    private ChunkStore register(Directory directory, ChunkStore store) {
      opened.put(
          store, new Opened(directory, new DetachedCaller(store.progress(), store.threads())));
      return store;
    }

    private static void discard(Directory directory, ChunkStore store) {
      try (Closeable _ = directory::release) {
        store.stopClean();
      } catch (IOException e) {
        logger.warn("disk cannot be closed directory={} error={}", directory, e.toString());
      }
    }

    @Override
    public ChunkStore openExisting(String name, DiskId disk) throws IOException {
      Path path = Path.of(name);
      if (!watchdog.responds(path) || DataDirectory.isUnused(path)) {
        throw new IOException("the directory is empty, is missing or does not respond");
      }
      requireNoOverlap(path, paths());
      Directory directory = locker.open(path);
      try {
        if (!DiskState.read(directory.disk()).map(DiskState::id).equals(Optional.of(disk))) {
          throw new IOException("the directory does not have disk " + disk);
        }
      } catch (IOException | LeaseFsException e) {
        directory.release();
        throw e;
      }
      return openStore(directory);
    }

    @Override
    public ChunkStore open(String name) throws IOException {
      Path path = parseAbsolute(name);
      requireNoOverlap(path, paths());
      Directory directory;
      try {
        directory = locker.open(path);
      } catch (LeaseFsException e) {
        throw e.code() == ErrorCode.OLD_IMAGE
            ? e
            : e.hinting(
                "name a new directory, or one of this server's, on a mounted disk that its user can write");
      }
      return openStore(directory);
    }

    @Override
    public void close(ChunkStore volume) throws IOException {
      Opened one = requireNonNull(opened.remove(volume));
      FutureTask<Boolean> closing =
          new FutureTask<>(() -> {
            try {
              volume.stopClean();
            } finally {
              one.directory.release();
            }
            return true;
          });
      volume.threads().execute(closing);
      try {
        var _ = Uninterruptibles.getUninterruptibly(closing, CLOSE_SECONDS, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException(e);
      }
    }

    @Override
    public void raiseFormat(ChunkStore volume, FeatureLevel level) throws IOException {
      requireNonNull(opened.get(volume)).directory.lock().raiseFormat(level);
    }

    @Override
    public void call(ChunkStore volume, DiskCall call) throws IOException {
      if (opened.size() == 1) {
        call.run();
      } else {
        requireNonNull(opened.get(volume)).caller.call(call);
      }
    }

    private void stopAll() throws IOException {
      try (Closer closer = Closer.create()) {
        opened.keySet().forEach(store -> closer.<Closeable>register(store::stopClean));
      }
    }
  }

  private static Path parseAbsolute(String name) {
    try {
      Path path = Path.of(name);
      if (absolute(path).equals(name)
          && name.chars().noneMatch(Character::isISOControl)
          && name.matches(".+")) {
        return path;
      }
    } catch (InvalidPathException e) {
      // reported below
    }
    throw invalid("the path of a disk must be absolute, without '.', '..' or control characters");
  }

  private static ChunkStore.Dependencies surroundings(
      Host host, Directory directory, ThreadPool threads, int openFiles) {
    return new ChunkStore.Dependencies(
        directory.disk(),
        host.name(),
        threads,
        inParallel(threads),
        host.threads().timer(),
        host.clock(),
        host.random(),
        host.bootId(),
        openFiles,
        PARALLEL_FORCES,
        DataLoop.stayOnLoop(threads));
  }

  private static EventLog openEvents(ServerProcess process, Host host, Directory directory) {
    EventLines lines = untilStop(process, "events", new EventLines(directory.local()));
    ThreadPool writer = untilStop(process, "event writer", new ThreadPool("events", 1));
    EventLog events =
        new EventLog(
            host.name(),
            System::nanoTime,
            host.clock()::wallMillis,
            EventLog.DEFAULT_CAPACITY,
            new EventQueue(lines, writer, EventLog.DEFAULT_CAPACITY));
    events.onRemoval(new RemovalMetrics(process.metrics(), DeletionReason.labels()));
    return events;
  }

  /** Opens the channels to the masters and to other chunkservers. */
  private static ChunkServer.Edges edges(
      ServerProcess process, Host host, Storage storage, Optional<TokenVerifier> tokens) {
    ServerRecord record = storage.record();
    Threads threads = host.threads();
    Channels heartbeats = new Channels("heartbeat", 1).secure(process.tls().orElse(null));
    process.onStop("heartbeat channels", heartbeats);
    new ChunkServerMetrics(process.metrics()).register(heartbeats.traffic());
    Channels peers =
        new Channels(threads.network())
            .secure(process.tls().orElse(null))
            .withDataProtocol(threads.data());
    process.onStop("peer channels", peers);
    DirectReadClient direct =
        new DirectReadClient(
            peers, address -> new RemoteChunkServer(peers, address, PEER_TIMEOUT_NANOS));
    process.onStop("direct reads of peers", direct);
    PeerConnector toPeers =
        (peer, address) ->
            new RemoteChunkServer(peers, address, PEER_TIMEOUT_NANOS, peer, record.clusterId());
    return new ChunkServer.Edges(
        host.clock(),
        threads.timer(),
        new LagAwareScheduler(threads.timer(), host.clock(), peers::threads),
        DataLoop.stayOnLoop(threads.chunk()),
        threads.background(),
        threads.heartbeat(),
        host.random(),
        PeerConnector.withDirectReads(toPeers, _ -> direct),
        new Observer(
            host.name(),
            masters(process, heartbeats, host.clock(), storage.machine()::paths, tokens),
            toPeers,
            host.clock(),
            threads.chunk()),
        new PooledPayloads());
  }

  /** Opens the listeners, and returns the addresses to advertise. */
  private static Endpoints listen(
      ServerProcess process,
      Host host,
      ChunkServer server,
      Storage storage,
      Optional<TokenVerifier> tokens)
      throws IOException {
    Config config = process.config();
    Servers servers =
        new Servers(
            host.threads().network(),
            new ServerIdentity(
                host.name(), storage.record()::clusterId, Advertised.hosts(config, LISTEN)));
    process.onStop("listeners", servers);
    process.instrument(servers);
    servers.extend(
        new StatisticsService(
            process.metrics(),
            storage.directories().stream().map(one -> one.lock().path()).toList()));
    RpcService endpoint =
        endpoint(process, server, servers, host.threads().data(), tokens)
            .with(
                new ChunkServerDiagnostics(
                    process,
                    host.clock(),
                    storage.machine()::paths,
                    config.get(MASTER),
                    cursor -> DiskMeter.measure(storage.machine().sizes(), cursor, host.clock())));
    ServerAddress bound = servers.listen(config.get(LISTEN), endpoint);
    Optional<ServerAddress> boundExternal =
        config.find(ServerKeys.LISTEN_EXTERNAL).map(external -> servers.listen(external, endpoint));
    return Advertised.endpoints(
        config, LISTEN, bound.port(), boundExternal.map(ServerAddress::port));
  }

  /** Starts the registration, and reports that the process is ready. */
  private static void serve(
      ServerProcess process,
      Host host,
      ChunkServer server,
      Storage storage,
      AdminServer admin,
      Endpoints endpoints)
      throws IOException {
    process.reportHealth(() -> health(server, storage, endpoints));
    admin.failLivenessWhen(storage.volumes()::needsRestart);
    process.onStop(
        "chunkserver",
        () -> {
          boolean _ = server.stop().get(STOP_SECONDS, TimeUnit.SECONDS);
        });
    var _ = server.refused().thenAccept(why -> refuse(process, storage, why));
    server.start(endpoints);

    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("server", host.name());
    facts.put("address", endpoints.internal());
    facts.put("external", endpoints.external());
    facts.put("admin", admin.address());
    process.ready(facts);
  }

  private static void refuse(ServerProcess process, Storage storage, LeaseFsException why) {
    if (why.code() == ErrorCode.NAME_IN_USE) {
      CloneMark.write(storage.machine().paths());
    }
    process.refuse(why);
  }

  private static ClusterConnector masters(
      ServerProcess process,
      Channels channels,
      Clock clock,
      Supplier<List<Path>> directories,
      Optional<TokenVerifier> tokens) {
    RevocationUpdater revocations =
        new RevocationUpdater(
            process.access(),
            clock,
            RevocationFile.read(directories.get()),
            RevocationFile.writer(directories));
    return address -> {
      RemoteMaster master = new RemoteMaster(channels, address, MASTER_TIMEOUT_NANOS);
      return tokens.isPresent()
          ? revocations.attach(new KeyReceiver(master, tokens.get()), master.identities())
          : master;
    };
  }

  /** Returns the gRPC service, and opens the direct port unless it is disabled. */
  private static RpcService endpoint(
      ServerProcess process,
      ChunkServer server,
      Servers servers,
      DataLoops loops,
      Optional<TokenVerifier> tokens)
      throws IOException {
    ChunkServerEndpoint endpoint = new ChunkServerEndpoint(server, tokens);
    new ChunkServerMetrics(process.metrics()).register(endpoint);
    Config config = process.config();
    // A direct read takes two file descriptors, and half of all descriptors are left for gRPC.
    int connections =
        Math.min(config.get(DIRECT_READ_CONNECTIONS).intValue(), DescriptorBudget.openFiles() / 4);
    if (connections == 0) {
      return endpoint;
    }
    DirectPort direct =
        new DirectPort(
            new ServerAddress(config.get(LISTEN).host(), config.get(DIRECT_READ_PORT).intValue()),
            connections,
            server::readDirect,
            process
                .tls()
                .map(tls -> new DirectReadSecurity(tls, process.access(), tokens.orElseThrow()))
                .orElse(null));
    process.onStop("direct reads", direct);
    DataServer data =
        new DataServer(
            servers,
            endpoint,
            loops,
            Math.min(MAX_DATA_CONNECTIONS, DescriptorBudget.openFiles() / 4));
    new ChunkServerMetrics(process.metrics()).register(direct, data);
    return direct.serving(data).offeredBy(endpoint);
  }

  /** A locked data directory; {@code disk} is {@code local} with any injected faults. */
  private record Directory(DataDirectory lock, LocalDisk local, Disk disk, Runnable onRelease) {
    void release() throws IOException {
      onRelease.run();
      lock.close();
      local.release();
    }

    @Override
    public String toString() {
      return lock.path().toString();
    }
  }

  private static Stream<String> split(String list) {
    return Stream.of(list.split(",", -1)).filter(item -> !item.isBlank()).map(String::strip);
  }

  private static List<Path> dataPaths(Config config) {
    List<Path> paths = new ArrayList<>(List.of(config.get(ServerKeys.DATA)));
    paths.addAll(config.find(EXTRA_DATA).orElse(List.of()));
    return paths;
  }

  /** Keeps all unless one in use responds, because the server must not start as a new one. */
  private static List<Path> withoutHanging(List<Path> paths, DirectoryWatchdog watchdog) {
    List<Path> responding =
        paths.size() == 1 ? paths : paths.stream().filter(watchdog::responds).toList();
    return responding.stream().allMatch(DataDirectory::isUnused) ? paths : responding;
  }

  private static List<Path> withAdded(
      List<Path> configured, KnownDisks known, DirectoryWatchdog watchdog) {
    // The settings may have come to name an added directory by another path.
    List<Path> real = configured.stream().map(path -> withoutLinks(path.toAbsolutePath())).toList();
    return Stream.concat(
            configured.stream(),
            known.added().stream()
                .map(Path::of)
                .filter(watchdog::responds)
                .filter(path -> !real.contains(withoutLinks(path))))
        .toList();
  }

  private static void requireNoOverlap(Path extra, List<Path> paths) {
    for (Path other : paths) {
      Path a = withoutLinks(extra.toAbsolutePath());
      Path b = withoutLinks(other.toAbsolutePath());
      if (a.startsWith(b) || b.startsWith(a)) {
        throw invalid(
            "the data directories " + other + " and " + extra + " overlap",
            "name each directory once, and none inside another");
      }
    }
  }

  /** Resolves the symbolic links in the part of an absolute path that exists. */
  private static Path withoutLinks(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException e) {
      Path parent = path.getParent();
      return parent == null ? path : withoutLinks(parent).resolve(path.getFileName()).normalize();
    }
  }

  private static KnownDisks readKnownDisks(List<Path> paths, List<Path> configured) {
    List<String> copies = new ArrayList<>();
    for (Path path : paths) {
      Path file = path.resolve(KnownDisks.FILE);
      try {
        if (Files.exists(file)) {
          copies.add(Files.readString(file));
        }
      } catch (IOException e) {
        logger.warn("list of disks cannot be read file={} error={}", file, e.toString());
      }
    }
    return new KnownDisks(copies, configured.stream().map(ChunkServerMain::absolute).toList());
  }

  private static KnownDisks withOpened(KnownDisks before, Map<Directory, ChunkStore> stores) {
    KnownDisks known = before;
    for (var one : stores.entrySet()) {
      known = known.opened(absolute(one.getKey().lock().path()), one.getValue().diskId());
    }
    return known;
  }

  private static void writeKnownDisks(KnownDisks known, Map<Directory, ChunkStore> stores) {
    for (Directory directory : stores.keySet()) {
      try {
        known.write(directory.disk());
      } catch (IOException e) {
        logger.warn(
            "list of disks cannot be written directory={} error={}", directory, e.toString());
      }
    }
  }

  private static String absolute(Path path) {
    return path.toAbsolutePath().normalize().toString();
  }

  private static String names(Collection<?> directories) {
    return String.join(", ", directories.stream().map(String::valueOf).toList());
  }

  private static Directory lock(
      ServerProcess process,
      Set<DataDirectory> locks,
      ServerId name,
      Path path,
      Optional<Faults> faults)
      throws IOException {
    CloneMark.requireAbsent(path);
    DataDirectory lock =
        DataDirectory.open(
            path, "chunkserver", name.name(), process.config().find(ServerKeys.CLUSTER_ID));
    LocalDisk local;
    try {
      local = new LocalDisk(lock.path(), !process.config().get(CACHE_WRITES));
    } catch (IOException e) {
      lock.close();
      throw e;
    }
    locks.add(lock);
    return new Directory(
        lock,
        local,
        faults.isEmpty()
            ? local
            : new FaultyDisk(local, absolute(path), faults.get(), ChunkServerMain::pause),
        () -> locks.remove(lock));
  }

  private static void unlockAll(Set<DataDirectory> locks) throws IOException {
    try (Closer closer = Closer.create()) {
      locks.forEach(lock -> closer.<Closeable>register(lock::close));
    }
  }

  /**
   * Creates the spare file whose space lets the server start on a full disk. A failure is only
   * logged.
   */
  private static void keepSpare(Disk disk) {
    try {
      WholeFile.keepSpare(disk);
    } catch (IOException e) {
      logger.warn("no room can be kept for a start on a full disk reason=\"{}\"", e.toString());
    }
  }

  /**
   * Loads the server's stored term and cluster id. A new server takes the configured cluster id, if
   * any.
   */
  private static ServerRecord serverRecord(Collection<Directory> directories) throws IOException {
    ServerRecord record = ServerRecord.open(directories.stream().map(Directory::disk).toList());
    for (Directory directory : directories) {
      if (record.clusterId().isEmpty() && directory.lock().cluster().isPresent()) {
        record.storeCluster(directory.lock().cluster().get());
      }
    }
    return record;
  }

  private static Health health(ChunkServer server, Storage storage, Endpoints endpoints) {
    ChunkServer.Standing standing = server.standing();
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("listen", endpoints.internal());
    facts.put("chunks", standing.chunks());
    facts.put("leases", standing.leases());
    facts.put(UsedChunkServers.JOINED, storage.record().term() > 0);
    if (!standing.stopping() && storage.volumes().working().isEmpty()) {
      return new Health(/* serving= */ false, "diskless", facts);
    }
    String state =
        standing.stopping() ? "stopping" : standing.registered() ? "serving" : "unregistered";
    return new Health(standing.registered() && !standing.stopping(), state, facts);
  }

  /** Returns a function that runs tasks on the pool and waits for all of them. */
  private static Consumer<List<Runnable>> inParallel(ThreadPool pool) {
    return tasks ->
        Loops.map(tasks, task -> CompletableFuture.runAsync(task, pool))
            .forEach(CompletableFuture::join);
  }

  /** Keeps the process alive until a signal ends it, because all other threads are daemons. */
  private static void stayAlive() {
    Thread.ofPlatform()
        .daemon(false)
        .name("alive")
        .start(() -> Uninterruptibles.awaitUninterruptibly(new CountDownLatch(1)));
  }

  /** Sleeps for the delay of an injected slow-disk fault. */
  private static void pause(long nanos) {
    Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(nanos));
  }
}
