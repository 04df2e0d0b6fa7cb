package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Joiner;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.management.ThreadMXBean;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.text.Printable;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.Health;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.config.ConfigReader;
import io.leasefs.server.rpc.RpcMetrics;
import io.leasefs.server.rpc.Servers;
import io.leasefs.server.rpc.StandardServices;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.threads.TimerThread;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle that all server processes share. Reads the settings, sets up logging, starts the
 * server, and stops its parts in reverse order on SIGTERM or SIGINT.
 *
 * <p>Exit codes: 2 if a setting, directory or port cannot be used, with one line and a hint on
 * stderr. Any other {@link LeaseFsException} has the exit code of its error code, and other
 * failures have 1. The JVM exits with 143 after SIGTERM and 130 after SIGINT; {@code --help} gives
 * 0.
 */
public final class ServerProcess implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(ServerProcess.class);

  private static final Duration STOP_LIMIT = Duration.ofSeconds(60);
  private static final long MONITOR_NANOS = 500_000_000;

  /** Builds and starts all parts of a server; returns once it serves. Runs on the main thread. */
  public interface Start {
    /**
     * Starts the server. Each part that needs stopping must be registered with {@link #onStop} as
     * soon as it runs.
     *
     * @throws LeaseFsException for a problem that the operator can fix; the process exits with the
     *     exit code of its error code
     * @throws Exception for any other failure
     */
    void start(ServerProcess process) throws Exception;
  }

  private record Part(String what, AutoCloseable stop) {}

  private final String role;
  private final Config config;
  private final AccessControl access;
  private final Optional<Tls> tls;
  private final PrometheusMeterRegistry metrics;
  private final StandardServices standardServices = new StandardServices();
  private final TimerThread monitor = new TimerThread("monitor");

  /** Whether the JVM is shared with other servers, so this one must not print to stdout or exit. */
  private final boolean within;

  /** Guarded by this. */
  private final Deque<Part> parts = new ArrayDeque<>();

  /** Guarded by this. */
  private boolean stopping;

  /** Guarded by this. */
  private Map<String, Object> facts = Map.of();

  private volatile Supplier<Health> health = () -> Health.STARTING;

  /** Why the process ends. It is printed after the parts have stopped, so that it comes last. */
  private volatile @Nullable LeaseFsException refusal;

  private ServerProcess(String role, Config config, boolean within) {
    this.role = role;
    this.config = config;
    this.access = new AccessControl(config.get(ServerKeys.MAX_CALLS).intValue());
    this.tls = ServerTls.load(config);
    this.within = within;
    this.metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  }

  /**
   * Runs a server. Returns once it is serving, with threads that keep the JVM alive, or exits the
   * JVM on failure.
   *
   * @param role {@code master} or {@code chunkserver}: the command name, also used in messages
   * @param arguments the arguments after the command name
   * @param keys the server's settings; the common ones, such as logging, are added
   */
  public static void run(
      String role, List<String> arguments, List<ConfigKey<?>> keys, Start server) {
    DnsCache.shorten();
    List<ConfigKey<?>> all = withCommonKeys(keys);
    if (arguments.contains("--help") || arguments.contains("-h")) {
      printHelp(System.out, role, all);
      System.exit(0);
    }
    ServerProcess started = null;
    try {
      Config config = new ConfigReader(all).read(arguments, System.getenv());
      LogSetup.forServer(config.get(ServerKeys.LOG_LEVEL), config.find(ServerKeys.LOG_FILE));
      ServerProcess process = new ServerProcess(role, config, /* within= */ false);
      Thread.setDefaultUncaughtExceptionHandler(process::threadDied);
      process.bindProcessMetrics();
      Runtime.getRuntime().addShutdownHook(new Thread(process::stopOrHalt, "stop"));
      started = process;
      logSettings(config);
      server.start(process);
      if (config.get(ServerKeys.END_WITH_INPUT)) {
        Thread.ofPlatform().name("standard input").daemon().start(ServerProcess::endWithInput);
      }
    } catch (LeaseFsException e) {
      if (started == null) {
        print(role, e);
      } else {
        started.refusal = e;
      }
      System.exit(e.code().exitCode());
    } catch (Exception e) {
      logger.error("start failed role={}", role, e);
      printError("leasefs: " + role + ": start failed: " + e);
      System.exit(1);
    }
  }

  /** Logs each setting that was given on a line of its own, and all defaults on one. */
  private static void logSettings(Config config) {
    StringJoiner defaults = new StringJoiner(" ");
    for (Config.Setting setting : config.settings()) {
      switch (setting.source()) {
        case "unset" -> {}
        case "default" -> defaults.add(setting.name() + "=" + setting.text());
        default ->
            logger.info(
                "setting name={} value={} source={}",
                setting.name(),
                setting.text(),
                setting.source());
      }
    }
    logger.info("defaults {}", defaults);
  }

  /**
   * Halts after an Error, which leaves queues and locks in an unknown state and would cause a hang.
   */
  private void threadDied(Thread thread, Throwable cause) {
    if (cause instanceof Error) {
      halt("thread " + thread.getName() + " died", cause);
    } else {
      logger.error("thread died name={}", thread.getName(), cause);
    }
  }

  private void stopOrHalt() {
    Thread stopper = Thread.ofPlatform().name("stop").start(this::close);
    Uninterruptibles.joinUninterruptibly(stopper, STOP_LIMIT);
    LeaseFsException refused = refusal;
    if (refused != null) {
      print(role, refused);
    }
    if (stopper.isAlive()) {
      Exception where = new TimeoutException("after " + STOP_LIMIT.toSeconds() + " s");
      where.setStackTrace(stopper.getStackTrace());
      halt("shutdown did not finish", where);
    }
  }

  private static void endWithInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // treated as end of input
    }
    logger.info("standard input closed; stopping");
    System.exit(0);
  }

  /**
   * Runs a server that shares this JVM with others; {@link #close} stops it. It does not configure
   * logging, use the standard streams or exit the JVM.
   *
   * @throws LeaseFsException for a problem that the operator can fix; started parts are stopped
   * @throws Exception for any other failure
   */
  public static ServerProcess within(
      String role, List<String> arguments, List<ConfigKey<?>> keys, Start server) throws Exception {
    Config config = new ConfigReader(withCommonKeys(keys)).read(arguments, Map.of());
    ServerProcess process = new ServerProcess(role, config, /* within= */ true);
    try {
      server.start(process);
      return process;
    } catch (Exception e) {
      process.close();
      throw e;
    }
  }

  private static List<ConfigKey<?>> withCommonKeys(List<ConfigKey<?>> keys) {
    List<ConfigKey<?>> all = new ArrayList<>(keys);
    all.add(ServerKeys.ADMIN_HOSTS);
    all.addAll(List.of(ServerTls.CERT, ServerTls.KEY, ServerTls.CA));
    all.addAll(List.of(PlaintextListeners.INSECURE, PlaintextListeners.PUBLISHED_ON));
    all.add(ServerKeys.AUDIT_FILE);
    all.add(ServerKeys.MAX_CALLS);
    all.add(ServerKeys.END_WITH_INPUT);
    all.add(ServerKeys.LOG_FILE);
    all.add(ServerKeys.LOG_LEVEL);
    return all;
  }

  /**
   * Opens the admin port, under the advertised and configured host names, until the process stops.
   * Call it before any slow step, so that a liveness probe is answered.
   */
  public AdminServer startAdmin(List<String> advertisedHosts) {
    AdminServer admin =
        AdminServer.start(
            config.get(ServerKeys.ADMIN),
            () -> health.get(),
            metrics,
            tls.map(own -> new AdminServer.Security(own, access)));
    onStop("admin", admin);
    admin.allowHosts(advertisedHosts);
    config.find(ServerKeys.ADMIN_HOSTS).ifPresent(admin::allowHosts);
    return admin;
  }

  /** Sets the source of {@code /health} and of gRPC health. Until then, the server is starting. */
  public void reportHealth(Supplier<Health> source) {
    health = source;
    monitor(() -> standardServices.setServing(source.get().serving()));
  }

  /** Adds TLS, gRPC health, reflection and RPC metrics. Call it before the servers listen. */
  public void instrument(Servers servers) {
    servers.secure(tls.orElse(null));
    if (tls().isPresent()) {
      servers.restrict(access);
    }
    servers.extend(standardServices);
    servers.extend(new RpcMetrics(metrics));
  }

  /** Runs a quick task now, and twice a second until the process stops. */
  public void monitor(Runnable task) {
    try {
      task.run();
    } finally {
      var _ = monitor.after(MONITOR_NANOS, () -> monitor(task));
    }
  }

  /** Present in secure mode. */
  public Optional<Tls> tls() {
    return tls;
  }

  /**
   * Without TLS, refuses listeners that other hosts can reach. Call it before any port is bound.
   *
   * @param listeners its addresses other than the external and admin ones, by their settings
   */
  public void checkListeners(Map<ConfigKey<?>, ServerAddress> listeners) {
    if (tls.isEmpty()) {
      BiConsumer<ConfigKey<?>, ServerAddress> check =
          (key, address) ->
              PlaintextListeners.check(config, key, address, "set tls.cert, tls.key and tls.ca");
      listeners.forEach(check);
      for (ConfigKey<ServerAddress> key : List.of(ServerKeys.LISTEN_EXTERNAL, ServerKeys.ADMIN)) {
        config.find(key).ifPresent(address -> check.accept(key, address));
      }
    }
  }

  /**
   * In secure mode, checks that the certificate is valid for this server and its hosts, and
   * arranges the same check for renewed certificates.
   *
   * @param hosts every host that it advertises to clients and other servers
   */
  public void checkTls(ServerId name, List<String> hosts) {
    if (tls.isPresent()) {
      ServerTls.check(tls.get(), role, name, hosts.stream().distinct().toList());
      Gauge.builder(
              "leasefs.tls.certificate.expiry.seconds", () -> tls.get().expiry().getEpochSecond())
          .description("when this server's certificate or one of its CAs expires, in Unix time")
          .register(metrics);
    }
  }

  /** The revoked identities and the audit log. Used only in secure mode. */
  public AccessControl access() {
    return access;
  }

  /** In secure mode, opens the audit log. Call it before the servers listen. */
  public void startAudit(Path dataDirectory) {
    Optional<Path> configured = config.find(ServerKeys.AUDIT_FILE);
    if (tls().isPresent()) {
      AuditFile file = new AuditFile(configured.orElse(dataDirectory.resolve("audit.jsonl")));
      onStop("audit log", file);
      access.auditTo(file);
      FunctionCounter.builder("leasefs.audit.dropped", file, AuditFile::dropped)
          .description("audit events lost because the disk fell behind")
          .register(metrics);
    } else if (configured.isPresent()) {
      throw invalid(
          "audit.file: the audit log needs secure mode", "set tls.cert, tls.key and tls.ca");
    }
  }

  public Config config() {
    return config;
  }

  /** The registry for all metrics of this process. */
  public PrometheusMeterRegistry metrics() {
    return metrics;
  }

  /**
   * Registers a part to stop at shutdown, in reverse order of registration. If the process is
   * already stopping, the part is stopped immediately.
   *
   * @param what the part's name in the log
   * @param stop must return in bounded time, because the process waits for it
   */
  public void onStop(String what, AutoCloseable stop) {
    synchronized (this) {
      if (!stopping) {
        parts.push(new Part(what, stop));
        return;
      }
    }
    stop(new Part(what, stop));
  }

  /**
   * Prints one line of {@code key=value} pairs to stdout, announcing that the server is ready and
   * at which addresses. A parent process waits for this line to learn ports chosen by the kernel.
   */
  public void ready(Map<String, ?> facts) {
    synchronized (this) {
      this.facts = new LinkedHashMap<>(facts);
    }
    String line =
        "ready role=" + role + " " + Joiner.on(' ').withKeyValueSeparator('=').join(facts);
    logger.info(line);
    if (!within) {
      System.out.println(Printable.of(line));
      System.out.flush();
    }
  }

  /** The values passed to {@link #ready}. */
  public synchronized Map<String, Object> facts() {
    return facts;
  }

  /**
   * Ends the process immediately with exit code 1, without stopping its parts. Used when an
   * invariant is violated and continuing could corrupt data on disk.
   */
  public void halt(String why, Throwable cause) {
    try {
      logger.error("halt role={} reason={}", role, why, cause);
      if (within) {
        return;
      }
      printError("leasefs: " + role + ": halted: " + why + ": " + cause);
      System.err.flush();
    } finally {
      if (!within) {
        Runtime.getRuntime().halt(1); // even if there is no memory left for logging
      }
    }
  }

  /**
   * Ends the process as for a startup failure: stops the parts, prints an error that the operator
   * can fix, and exits with the error's exit code. Returns immediately.
   */
  public void refuse(LeaseFsException why) {
    logger.error("refused role={} reason=\"{}\"", role, why.getMessage());
    if (within) {
      return;
    }
    refusal = why;
    // Exit from a new thread, because stopping a part may wait for the calling thread.
    new Thread(() -> System.exit(why.code().exitCode()), "refuse").start();
  }

  /** The process, for fault injection; empty if other servers share it. */
  public Optional<OwnProcess> own() {
    return within ? Optional.empty() : Optional.of(new OwnProcess());
  }

  /** Stops all parts in reverse order, as SIGTERM does. */
  @Override
  public void close() {
    logger.info("stopping role={}", role);
    health = () -> Health.STOPPING;
    monitor.close();
    tls.ifPresent(Tls::stopReloading);
    standardServices.stop();
    while (true) {
      Part part;
      synchronized (this) {
        stopping = true;
        part = parts.poll();
      }
      if (part == null) {
        logger.info("stopped role={}", role);
        return;
      }
      stop(part);
    }
  }

  private static void stop(Part part) {
    long begun = System.nanoTime();
    try {
      part.stop.close();
      logger.info("stopped part={} millis={}", part.what, (System.nanoTime() - begun) / 1_000_000);
    } catch (Exception e) {
      // The remaining parts must still be stopped.
      logger.error("stop failed part={}", part.what, e);
    }
  }

  @SuppressWarnings("resource") // they live as long as the process
  private void bindProcessMetrics() {
    metrics.config().commonTags("role", role);
    new JvmMemoryMetrics().bindTo(metrics);
    new JvmThreadMetrics().bindTo(metrics);
    new ProcessorMetrics().bindTo(metrics);
    new FileDescriptorMetrics().bindTo(metrics);
    new UptimeMetrics().bindTo(metrics);
    if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads) {
      var _ =
          FunctionCounter.builder(
                  "leasefs.heap.allocated.bytes",
                  threads,
                  ThreadMXBean::getTotalThreadAllocatedBytes)
              .description("heap allocated since the start")
              .register(metrics);
    }
  }

  private static void print(String role, LeaseFsException e) {
    printError("leasefs: " + role + ": " + e.getMessage());
    if (e.hint() != null) {
      printError("hint: " + e.hint());
    }
  }

  private static void printError(String line) {
    System.err.println(Printable.of(line));
  }

  private static void printHelp(PrintStream out, String role, List<ConfigKey<?>> keys) {
    out.println("Usage: leasefs " + role + " [--config FILE] [--SETTING VALUE]...");
    out.println();
    out.println(
        "Settings, each as a flag, a variable LEASEFS_..., or a line 'name: value' of FILE:");
    for (ConfigKey<?> key : keys) {
      String fallback = key.defaultText().map(text -> " (default " + text + ")").orElse("");
      out.printf("  %-22s %s%s%n", key.flag(), key.meaning(), fallback);
    }
    out.println();
    out.println(
        "Exit codes: 1 failed, 2 wrong setting, directory or port, 3 out of memory, 7 data is damaged or lost, 9 no"
            + " room on the disk, 130 and 143 stopped");
  }
}
