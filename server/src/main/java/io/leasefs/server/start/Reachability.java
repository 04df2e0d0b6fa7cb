package io.leasefs.server.start;

import com.google.common.net.InetAddresses;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds listeners that are meant for other hosts, but that those cannot reach. */
public final class Reachability {
  private static final Logger logger = LoggerFactory.getLogger(Reachability.class);

  private Reachability() {}

  /** Warns of each problem of a server's gRPC and admin listeners. It may wait for DNS. */
  public static void check(
      Config config, ConfigKey<ServerAddress> listen, Collection<ServerAddress> masters) {
    check(listen, config.get(listen), config.find(ServerKeys.ADVERTISE), masters);
    config
        .find(ServerKeys.LISTEN_EXTERNAL)
        .ifPresent(external ->
            check(
                ServerKeys.LISTEN_EXTERNAL,
                external,
                config.find(ServerKeys.ADVERTISE_EXTERNAL),
                List.of()));
    check(ServerKeys.ADMIN, config.get(ServerKeys.ADMIN), Optional.empty(), List.of());
  }

  /** The same for one listener. It is no error, because a proxy may forward to it. */
  public static void check(
      ConfigKey<?> key,
      ServerAddress listen,
      Optional<ServerAddress> advertised,
      Collection<ServerAddress> masters) {
    try {
      problem(listen, InetAddress.getByName(listen.host()), advertised.orElse(listen), masters)
          .ifPresent(problem ->
              logger.warn(
                  "other hosts cannot reach this server: {}; set {} to 0.0.0.0:{} and advertise no loopback address",
                  problem,
                  key.name(),
                  listen.port()));
    } catch (UnknownHostException e) {
      // Binding reports this.
    }
  }

  static Optional<String> problem(
      ServerAddress listen,
      InetAddress bound,
      ServerAddress advertised,
      Collection<ServerAddress> masters) {
    if (bound.isLoopbackAddress() && !namesLoopback(listen)) {
      return Optional.of(
          listen.host() + " resolves to the loopback address " + bound.getHostAddress());
    }
    if (bound.isLoopbackAddress() && !namesLoopback(advertised)) {
      return Optional.of("it advertises " + advertised + " but listens only on " + listen);
    }
    return masters.stream()
        .filter(master -> namesLoopback(advertised) && !namesLoopback(master))
        .findFirst()
        .map(master -> "it advertises " + advertised + " although a master is at " + master);
  }

  private static boolean namesLoopback(ServerAddress address) {
    String host = address.host();
    return InetAddresses.isInetAddress(host)
        ? InetAddresses.forString(host).isLoopbackAddress()
        : host.equalsIgnoreCase("localhost");
  }
}
