package io.leasefs.testkit;

import com.google.common.base.Joiner;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.server.certs.CertificateAuthority;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs masters and chunkservers as child processes of this JVM, on free loopback ports. They are
 * stopped by {@link #close} or when this JVM exits.
 */
public final class MiniCluster implements AutoCloseable {
  private static final long START_LIMIT_NANOS = 60_000_000_000L;
  private static final long STOP_SECONDS = 10;
  private static final long LOOK_NANOS = 20_000_000;

  /** The system property with the path of the servers' AOT cache, set by {@code bin/leasefs}. */
  private static final String SERVICE_CACHE = "leasefs.service.cache";

  /** The class path that the cache was created with, if this JVM has another one. */
  private static final String SERVICE_JARS = "leasefs.service.jars";

  private static final String MASTER = "master";
  private static final String CHUNKSERVER = "chunkserver";
  private static final String FOR_JVM = "-J";
  private static final String MASTER_MAIN = "io.leasefs.master.MasterMain";
  private static final String CHUNKSERVER_MAIN = "io.leasefs.chunkserver.ChunkServerMain";
  private static final String ADMIN_SUFFIX = "-admin";

  private final MiniConfig config;
  private final Hosts hosts;
  private final List<String> launcher;
  private final List<ServerChild> masters;
  private final List<ServerChild> chunkServers;
  private final Thread hook;
  private volatile boolean temporary;
  private final Map<ServerChild, ServerAddress> masterAddresses = new ConcurrentHashMap<>();
  private @Nullable LeaseFsException shortage;
  private volatile boolean over;

  /** Guarded by this. */
  private boolean stopped;

  private MiniCluster(MiniConfig config, Hosts hosts, List<String> launcher, int chunkServerCount)
      throws IOException {
    this.config = config;
    this.hosts = hosts;
    this.launcher = launcher;
    this.chunkServers =
        IntStream.rangeClosed(1, chunkServerCount).mapToObj(this::newChunkServer).toList();
    this.masters = newMasters();

    this.temporary = config.temporary();
    this.hook = new Thread(() -> end(temporary), "stop the mini-cluster");
  }

  /**
   * Starts all servers and waits until they are serving.
   *
   * @throws io.leasefs.common.error.LeaseFsException with the server's own error, if one cannot
   *     start; the others are then stopped
   */
  public static MiniCluster start(MiniConfig config) throws IOException {
    return start(config, Hosts.LOOPBACK);
  }

  /** Like {@link #start(MiniConfig)}, on the given hosts. */
  public static MiniCluster start(MiniConfig config, Hosts hosts) throws IOException {
    return start(config, hosts, List.of());
  }

  /**
   * Like {@link #start(MiniConfig, Hosts)}, with the jars and JVM flags of a distribution.
   *
   * @param launcher the words that run its {@code bin/leasefs} without changing the process id. If
   *     empty, the servers use {@link #javaCommand()}; only then do the configured JVM flags apply.
   */
  public static MiniCluster start(MiniConfig config, Hosts hosts, List<String> launcher)
      throws IOException {
    hosts.require(config.masters(), config.chunkServers());
    return startWith(config, hosts, List.copyOf(launcher), config.chunkServers());
  }

  /** Starts only the master, for callers that bring their own chunkservers. */
  public static MiniCluster startMasterOnly(MiniConfig config) throws IOException {
    return startWith(config, Hosts.LOOPBACK, List.of(), 0);
  }

  private static MiniCluster startWith(
      MiniConfig config, Hosts hosts, List<String> launcher, int count) throws IOException {
    PrivateDirectories.narrow(PrivateDirectories.create(config.folder().resolve("log")));
    if (config.secure()) {
      MiniCertificates.issueAll(config, hosts);
    }
    MiniCluster cluster = new MiniCluster(config, hosts, launcher, count);
    Runtime.getRuntime().addShutdownHook(cluster.hook);
    try {
      cluster.startMaster();
      cluster.savePorts();
      cluster.restartChunkServers(cluster.chunkServers);
      cluster.addJoiningMasters();
      cluster.awaitNodes(count);
    } catch (RuntimeException e) {
      cluster.close(false);
      throw e;
    }
    return cluster;
  }

  private ServerChild newChunkServer(int number) {
    String name = "cs" + number;
    List<String> flags = new ArrayList<>(List.of("--name", name));
    flags.addAll(List.of("--data", config.folder().resolve(name).toString()));
    flags.addAll(List.of("--admin", hosts.hostOf(name) + ":0"));
    flags.addAll(MiniCertificates.flags(config, name));
    flags.addAll(config.chunkServerFlags());
    flags.addAll(config.ownFlags().getOrDefault(name, List.of()));
    if (!flags.contains("--rack")) {
      flags.addAll(List.of("--rack", "r" + (number + 1) / 2));
    }
    return child(name, CHUNKSERVER, flags);
  }

  private List<ServerChild> newMasters() throws IOException {
    StringJoiner peers = new StringJoiner(",");
    for (int i = 1; i <= config.masters(); i++) {
      peers.add(i + "=" + hosts.address(MASTER + i, FreePorts.next().port()));
    }
    List<ServerChild> masters = new ArrayList<>();
    for (int i = 1; i <= config.masters(); i++) {
      String name = config.masterNames().get(i - 1);
      List<String> flags = new ArrayList<>(List.of("--id", Integer.toString(i)));
      int adminPort = new SavedPorts(config.folder()).choose(name + ADMIN_SUFFIX).port();
      flags.addAll(List.of("--admin", hosts.address(name, adminPort).toString()));
      flags.addAll(List.of("--data", config.folder().resolve(name).toString()));
      flags.addAll(MiniCertificates.flags(config, MASTER + i));
      flags.addAll(config.masterFlags());
      flags.addAll(config.ownFlags().getOrDefault(name, List.of()));
      if (config.masters() > 1 && !flags.contains("--peers")) {
        flags.addAll(List.of("--peers", peers.toString()));
      }
      masters.add(child(name, MASTER, flags));
    }
    return List.copyOf(masters);
  }

  /** Clients learn the ports of the chunkservers from the masters. */
  private void savePorts() {
    SavedPorts ports = new SavedPorts(config.folder());
    for (ServerChild master : masters) {
      ports.save(master.name(), master.address());
      ports.save(master.name() + ADMIN_SUFFIX, ServerAddress.parse(master.fact("admin")));
    }
  }

  private void addJoiningMasters() {
    if (masters.size() > 1) {
      await(
          "not all masters have joined",
          masters,
          client -> {
            for (MasterStatus master : group(client)) {
              if (master.state() == MasterState.JOINING && master.address().isPresent()) {
                LeaseFs.join(client.admin().masters().add(master.id(), master.raftAddress()));
              }
            }
            return mastersUp(client) == masters.size();
          });
    }
  }

  /** Returns the status of the masters, as reported by their leader. */
  private static List<MasterStatus> group(LeaseFs client) {
    var _ = LeaseFs.join(client.admin().status());
    return LeaseFs.join(client.admin().masters().list());
  }

  private static long mastersUp(LeaseFs client) {
    return group(client).stream()
        .filter(master -> master.isUp() && master.address().isPresent())
        .count();
  }

  private ServerChild child(String name, String role, List<String> flags) {
    List<String> command = new ArrayList<>(hosts.commandPrefix(name));
    if (launcher.isEmpty()) {
      command.addAll(javaCommand());
      flags.stream()
          .filter(flag -> flag.startsWith(FOR_JVM))
          .forEach(flag -> command.add(flag.substring(FOR_JVM.length())));
      command.add(role.equals(MASTER) ? MASTER_MAIN : CHUNKSERVER_MAIN);
    } else {
      command.addAll(launcher);
      command.add(role);
    }
    if (hosts != Hosts.LOOPBACK && !config.secure()) {
      command.add("--insecure"); // Nothing outside leasefs-net reaches its network.
    }
    command.add("--end-with-input"); // The child exits when this JVM does, even on kill -9.
    flags.stream().filter(flag -> !flag.startsWith(FOR_JVM)).forEach(command::add);
    return new ServerChild(name, command, config.folder().resolve("log").resolve(name + ".log"));
  }

  /** The launcher that starts the servers; empty if they use {@link #javaCommand()}. */
  public List<String> launcher() {
    return launcher;
  }

  /** The command that starts a JVM like those of the servers, up to the main class. */
  public List<String> javaCommand() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xmx256m",
            "-XX:MinHeapSize=32m",
            "-XX:MaxDirectMemorySize=256m",
            "-XX:+UseSerialGC",
            // Otherwise loading classes and compiling them cause full collections, which pause
            // a server for over a second on a busy machine.
            "-XX:MetaspaceSize=128m",
            "-XX:ReservedCodeCacheSize=240m",
            "-XX:-UsePerfData",
            "-XX:MaxInlineLevel=4",
            "-XX:FreqInlineSize=50",
            "-XX:InlineSmallCode=500",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xlog:disable",
            "-Xlog:all=error:stderr",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dio.netty.leakDetection.level=disabled",
            "-Dio.netty.jfr.enabled=false"));
    String cache = System.getProperty(SERVICE_CACHE);
    if (cache != null) {
      command.add("-XX:AOTCache=" + cache);
      command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:Tier2ProfileDelayFactor=10"));
    }
    command.addAll(config.jvmFlags());
    command.add("-cp");
    String own = System.getProperty("java.class.path");
    String cached = System.getProperty(SERVICE_JARS);
    command.add(cached == null ? own : cached + File.pathSeparator + own);
    return List.copyOf(command);
  }

  /** Counts the registered chunkservers, including draining and drained ones. */
  private static int registered(ClusterStatus status) {
    return status.nodesLive() + status.nodesDraining();
  }

  /** Waits for registrations, because a listening chunkserver is unusable until it registers. */
  private void awaitNodes(int wanted) {
    await(
        "not all of " + wanted + " chunkservers have registered",
        chunkServers(),
        client -> registered(LeaseFs.join(client.admin().status())) >= wanted);
  }

  private void await(String otherwise, List<ServerChild> needed, Predicate<LeaseFs> done) {
    await(otherwise, Duration.ofNanos(START_LIMIT_NANOS), needed, done);
  }

  private void await(
      String otherwise, Duration limit, List<ServerChild> needed, Predicate<LeaseFs> done) {
    long deadline = System.nanoTime() + limit.toNanos();
    try (LeaseFs client = connect()) {
      while (!done.test(client)) {
        needed.forEach(ServerChild::checkAlive);
        if (System.nanoTime() - deadline > 0) {
          throw new LeaseFsException(
              ErrorCode.TIMED_OUT,
              otherwise + " after " + limit.toSeconds() + " s",
              "their logs are in " + config.folder().resolve("log"));
        }
        LockSupport.parkNanos(LOOK_NANOS);
      }
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.LOG_SHORT) {
        throw e;
      }
      shortage = e; // The master keeps running, so that an operator can decide what to do.
    }
  }

  /** Opens a new client of this cluster. The caller closes it. */
  public LeaseFs connect() {
    return LeaseFs.connect(clientConfig());
  }

  /** Opens a new client of a secure cluster with this identity. The caller closes it. */
  public LeaseFs connect(Identity identity) {
    return LeaseFs.connect(clientConfig().withCredentials(authority().issue(identity)));
  }

  /** Client settings for this cluster; in secure mode, those of the administrator "admin". */
  public LeaseFsConfig clientConfig() {
    LeaseFsConfig plain = LeaseFsConfig.of(masterAddresses());
    return config.secure() ? plain.withCredentials(MiniCertificates.admin(config)) : plain;
  }

  /** The CA of a secure cluster. */
  public CertificateAuthority authority() {
    return MiniCertificates.authority(config);
  }

  /** A certificate of this cluster's CA that expired yesterday. */
  public Credentials issueExpired(Identity identity) {
    return MiniCertificates.expired(config, identity);
  }

  /** A certificate of another CA, for a client that still trusts this cluster's. */
  public Credentials issueForeign(Identity identity) {
    return MiniCertificates.foreign(config, identity);
  }

  /** The masters, followed by the chunkservers. */
  public List<ServerChild> servers() {
    return Stream.concat(masters.stream(), chunkServers.stream()).toList();
  }

  /** Starts all servers that are not running, in parallel, and waits until they have registered. */
  public void restartAll() {
    List<ServerChild> down = chunkServers.stream().filter(server -> !server.isAlive()).toList();
    down.forEach(this::launch);
    startMaster();
    for (ServerChild chunkServer : down) {
      chunkServer.awaitStart(START_LIMIT_NANOS);
      awaitRegistered(chunkServer);
    }
  }

  /**
   * Waits until exactly the running servers are live, have reported their replicas, and every chunk
   * is fully replicated.
   *
   * @throws LeaseFsException TIMED_OUT if that does not happen within the limit
   */
  public void awaitHealthy(Duration limit) {
    List<ServerChild> running = chunkServers.stream().filter(ServerChild::isAlive).toList();
    await(
        "the chunkservers are not healthy",
        limit,
        running,
        client -> {
          ClusterStatus status = LeaseFs.join(client.admin().status());
          return status.reportsIn()
              && mastersUp(client) == runningMasters()
              && registered(status) == running.size()
              && status.nodesSilent() == 0
              && status.underReplicated() + status.damaged() + status.unavailable() == 0;
        });
  }

  /** Why the master is read-only after a log rollback; empty if it serves normally. */
  public Optional<LeaseFsException> shortage() {
    return Optional.ofNullable(shortage);
  }

  /** Starts every master that is not running, on the port that it had before. */
  public void startMaster() {
    startMasters(masters.stream().filter(master -> !master.isAlive()).toList());
  }

  private void startMasters(List<ServerChild> down) {
    for (ServerChild master : down) {
      master.start(List.of("--listen", listenAddress(master).toString()));
    }
    for (ServerChild master : down) {
      master.awaitStart(START_LIMIT_NANOS);
      masterAddresses.put(master, master.address());
    }
  }

  /** Avoids ephemeral ports, which another server could be assigned while the master is down. */
  private ServerAddress listenAddress(ServerChild master) {
    ServerAddress previous = masterAddresses.get(master);
    return previous == null
        ? hosts.address(master.name(), new SavedPorts(config.folder()).choose(master.name()).port())
        : previous;
  }

  /**
   * Kills all masters, moves their directories away, and starts the first one alone from a backup.
   * It is read-only until its generation is raised.
   */
  public void restoreMaster(Path backup) throws IOException {
    Path lost = Files.createTempDirectory(config.folder(), "before-restore-");
    for (ServerChild master : masters) {
      master.kill();
      Files.move(config.folder().resolve(master.name()), lost.resolve(master.name()));
    }
    ServerChild first = master();
    first.removeOption("--peers");
    first.start(List.of("--listen", masterAddress().toString(), "--restore", backup.toString()));
    first.awaitStart(START_LIMIT_NANOS);
  }

  private long runningMasters() {
    return masters.stream().filter(ServerChild::isAlive).count();
  }

  private void launch(ServerChild chunkServer) {
    chunkServer.start(
        List.of(
            "--master",
            Joiner.on(',').join(masterAddresses()),
            "--listen",
            hosts.hostOf(chunkServer.name()) + ":0"));
  }

  /** Starts a server that was stopped or killed and waits until it serves. */
  public void restart(ServerChild server) {
    if (masters.contains(server)) {
      startMasters(List.of(server));
    } else {
      restartChunkServers(List.of(server));
    }
  }

  /** Starts stopped or killed chunkservers at the same time and waits until they serve. */
  public void restartChunkServers(List<ServerChild> down) {
    down.forEach(this::launch);
    down.forEach(server -> server.awaitStart(START_LIMIT_NANOS));
  }

  /**
   * Waits until a listening chunkserver has registered. Returns at once if no majority of the
   * masters is running.
   *
   * @throws LeaseFsException with the chunkserver's own error if it was rejected, or TIMED_OUT
   */
  public void awaitRegistered(ServerChild chunkServer) {
    if (runningMasters() > masters.size() / 2) {
      await(
          chunkServer.name() + " has not registered",
          List.of(chunkServer),
          client -> isRegistered(client, chunkServer));
    }
  }

  /** Compares addresses, because a chunkserver gets a new port each time it starts. */
  private static boolean isRegistered(LeaseFs client, ServerChild chunkServer) {
    return LeaseFs.join(client.admin().nodes()).stream()
        .anyMatch(node -> node.endpoints().internal().equals(chunkServer.address()));
  }

  /** Asks the master for the cluster id. */
  public String id() {
    try (LeaseFs client = connect()) {
      return client.greeting().clusterId();
    }
  }

  /** The address of the first master. */
  public ServerAddress masterAddress() {
    return masterAddresses().getFirst();
  }

  public List<ServerAddress> masterAddresses() {
    return masters.stream()
        .map(master -> Objects.requireNonNull(masterAddresses.get(master)))
        .toList();
  }

  /** Returns the first master, which need not be the leader. */
  public ServerChild master() {
    return masters.getFirst();
  }

  public List<ServerChild> masters() {
    return masters;
  }

  /** The leading master; waits for an election. */
  public ServerChild leader() {
    try (LeaseFs client = connect()) {
      return masters.get(
          Integer.parseInt(client.greeting().leader().name().substring(MASTER.length())) - 1);
    }
  }

  public List<ServerChild> chunkServers() {
    return chunkServers;
  }

  public Optional<ServerChild> chunkServer(String name) {
    return chunkServers.stream().filter(c -> c.name().equals(name)).findFirst();
  }

  /** Returns the directory that holds the servers' data and logs. */
  public Path directory() {
    return config.folder();
  }

  /** The same as {@link #directory}. */
  public Path folder() {
    return config.folder();
  }

  /**
   * Returns the servers that are not running, masters first; empty once the cluster is stopping.
   */
  public List<ServerChild> ended() {
    return over ? List.of() : servers().stream().filter(server -> !server.isAlive()).toList();
  }

  /**
   * Whether the cluster is stopping or stopped, by {@link #close} or because this JVM is exiting.
   */
  public boolean isOver() {
    return over;
  }

  /** Keeps the directory, with the logs, when the cluster stops, even if it is temporary. */
  public void keepDirectory() {
    temporary = false;
  }

  /** The same as {@link #keepDirectory}. */
  public void keepFolder() {
    keepDirectory();
  }

  /**
   * Stops the chunkservers, so that they can release their leases, and then the masters. Removes
   * the directory if it is temporary.
   */
  @Override
  public void close() {
    close(temporary);
  }

  private void close(boolean remove) {
    end(remove);
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, so the hook is running or has run.
    }
  }

  /** Stops the servers once. A concurrent caller waits until that is done. */
  private synchronized void end(boolean remove) {
    over = true;
    if (stopped) {
      return;
    }
    stopped = true;
    // Data that is about to be deleted needs no clean shutdown.
    long seconds = remove ? 0 : STOP_SECONDS;
    chunkServers.forEach(ServerChild::askToStop);
    chunkServers.forEach(c -> c.stop(seconds));
    masters.forEach(ServerChild::askToStop);
    masters.forEach(master -> master.stop(seconds));
    if (remove) {
      try {
        TemporaryFolders.remove(config.folder());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
