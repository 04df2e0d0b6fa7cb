package io.leasefs.server.start;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.clock.SkewedClock;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The settings that several kinds of server share. */
public final class ServerKeys {
  private static final long MAX_DRIFT_PPM = 500_000;
  private static final long MAX_WALL_SECONDS = 1_000_000_000;
  private static final List<String> LEVELS = List.of("error", "warn", "info", "debug", "trace");

  public static final ConfigKey<Path> DATA = ConfigKey.path("data", "data directory");

  /** The second listener, for clients that reach this host at another address. */
  public static final ConfigKey<ServerAddress> LISTEN_EXTERNAL =
      ConfigKey.address(
              "listen.external",
              "second gRPC address; its clients are given the servers' external addresses")
          .optional();

  /** The address at which other hosts reach the first listener. */
  public static final ConfigKey<ServerAddress> ADVERTISE =
      ConfigKey.address("advertise", "address at which others reach --listen, if different")
          .optional();

  /** The address at which other hosts reach the second listener. */
  public static final ConfigKey<ServerAddress> ADVERTISE_EXTERNAL =
      ConfigKey.address(
              "advertise.external",
              "address at which clients reach --listen-external, if different")
          .optional();

  /** The address of the HTTP admin port. */
  public static final ConfigKey<ServerAddress> ADMIN =
      ConfigKey.address("admin", "HTTP address of /health, /metrics and a master's web console")
          .withDefault("127.0.0.1:0");

  public static final ConfigKey<List<String>> ADMIN_HOSTS =
      ConfigKey.of(
              "admin.hosts",
              "more DNS names of the admin port, separated by commas; *.example.org and * match many",
              AdminServer::parseHosts)
          .optional();

  /** The session TTL, called T in the protocol. */
  public static final ConfigKey<Duration> LEASE_TTL =
      ConfigKey.duration("lease.ttl", "time to live of a lease, 1s to 60s").withDefault("10s");

  /** Whether fault injection is enabled. */
  public static final ConfigKey<Boolean> ALLOW_FAULTS =
      ConfigKey.onOff("allow-faults", "allow fault injection; never in production");

  /** The injected drift of the lease clock. */
  public static final ConfigKey<Long> FAULT_DRIFT =
      ConfigKey.number(
              "fault.drift",
              "injected clock drift in parts per million; needs --allow-faults",
              -MAX_DRIFT_PPM,
              MAX_DRIFT_PPM)
          .withDefault("0");

  /** The injected offset of the wall clock. */
  public static final ConfigKey<Long> FAULT_WALL =
      ConfigKey.number(
              "fault.wall",
              "injected wall clock offset in seconds; needs --allow-faults",
              -MAX_WALL_SECONDS,
              MAX_WALL_SECONDS)
          .withDefault("0");

  /** The cluster that this server must be part of. */
  public static final ConfigKey<String> CLUSTER_ID =
      ConfigKey.text("cluster-id", "expected cluster id; any other is refused").optional();

  static final ConfigKey<Boolean> END_WITH_INPUT =
      ConfigKey.onOff("end-with-input", "exit when standard input closes");

  static final ConfigKey<Path> AUDIT_FILE =
      ConfigKey.path(
              "audit.file",
              "audit log of secure mode, instead of audit.jsonl in the data directory")
          .optional();

  public static final ConfigKey<Long> MAX_CALLS =
      ConfigKey.number(
              "limit.calls",
              "most open calls and streams of one user in secure mode",
              16,
              1_000_000)
          .withDefault("4096");

  public static final ConfigKey<Path> LOG_FILE =
      ConfigKey.path("log.file", "log file instead of stderr; rotated at 10 MiB, 10 kept")
          .optional();

  public static final ConfigKey<String> LOG_LEVEL =
      ConfigKey.of("log.level", "error, warn, info, debug or trace", ServerKeys::logLevel)
          .withDefault("info");

  private ServerKeys() {}

  /**
   * Returns the server's clock: the real one, unless a drift or offset is injected.
   *
   * @throws LeaseFsException if one is configured but fault injection is disabled
   */
  public static Clock clock(Config config, Clock real) {
    long driftPpm = config.get(FAULT_DRIFT);
    long wallSeconds = config.get(FAULT_WALL);
    if (driftPpm == 0 && wallSeconds == 0) {
      return real;
    }
    if (!config.get(ALLOW_FAULTS)) {
      throw invalid(
          "fault.drift, fault.wall: this server does not allow faults",
          "add --allow-faults, or remove these settings");
    }
    return new SkewedClock(real, driftPpm, wallSeconds * 1_000);
  }

  /** The first listener, which defaults to loopback. */
  public static ConfigKey<ServerAddress> listen(int defaultPort) {
    return ConfigKey.address("listen", "gRPC address for servers and clients")
        .withDefault("127.0.0.1:" + defaultPort);
  }

  private static String logLevel(String text) {
    checkArgument(LEVELS.contains(text), "'%s' is none of %s", text, LEVELS);
    return text;
  }
}
