package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Determines the addresses that a server advertises for its one or two listeners. */
public final class Advertised {
  private static final List<String> WILDCARDS = List.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

  private Advertised() {}

  /**
   * Returns the addresses to advertise. The internal one is {@code --advertise}, or else the first
   * listener's address. The external one is {@code --advertise-external}, or else the second
   * listener's address, or else the internal one. Port 0 is replaced by the bound port.
   *
   * @param listenKey the server's own {@link ServerKeys#listen}
   * @param port the bound port of the first listener
   * @param externalPort the bound port of the second listener, if there is one
   * @throws LeaseFsException (INVALID_ARGUMENT) if a listener has a wildcard address and no
   *     advertised one, or if an external address is set without a second listener
   */
  public static Endpoints endpoints(
      Config config, ConfigKey<ServerAddress> listenKey, int port, Optional<Integer> externalPort) {
    ServerAddress internal = choose(config, ServerKeys.ADVERTISE, config.get(listenKey), port);
    Optional<ServerAddress> listenExternal = config.find(ServerKeys.LISTEN_EXTERNAL);
    if (listenExternal.isEmpty() || externalPort.isEmpty()) {
      if (config.find(ServerKeys.ADVERTISE_EXTERNAL).isPresent()) {
        throw invalid(
            "--advertise-external is set, but there is no second listener",
            "pass --listen-external HOST:PORT, too");
      }
      return Endpoints.of(internal);
    }
    return new Endpoints(
        internal,
        choose(config, ServerKeys.ADVERTISE_EXTERNAL, listenExternal.get(), externalPort.get()));
  }

  /** The hosts that this server advertises; known before its ports are. */
  public static List<String> hosts(Config config, ConfigKey<ServerAddress> listenKey) {
    return Stream.of(
            config.find(ServerKeys.ADVERTISE).or(() -> config.find(listenKey)),
            config
                .find(ServerKeys.ADVERTISE_EXTERNAL)
                .or(() -> config.find(ServerKeys.LISTEN_EXTERNAL)))
        .flatMap(Optional::stream)
        .map(ServerAddress::host)
        .filter(host -> !WILDCARDS.contains(host))
        .toList();
  }

  private static ServerAddress choose(
      Config config, ConfigKey<ServerAddress> advertiseKey, ServerAddress listen, int boundPort) {
    ServerAddress address = config.find(advertiseKey).orElse(listen);
    if (WILDCARDS.contains(address.host())) {
      throw invalid(
          "a listener on " + listen + " does not say by which address others reach it",
          "pass " + advertiseKey.flag() + " HOST:PORT");
    }
    return address.port() == 0 ? new ServerAddress(address.host(), boundPort) : address;
  }
}
