package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps listeners without TLS on loopback, unless the operator has asked for more. */
public final class PlaintextListeners {
  public static final ConfigKey<Boolean> INSECURE =
      ConfigKey.onOff("insecure", "allow listening beyond loopback without TLS");

  /** A container must listen on all its addresses, even if only its host can reach them. */
  public static final ConfigKey<String> PUBLISHED_ON =
      ConfigKey.text(
              "published-on",
              "in a container, the host's address on which its ports are published; loopback"
                  + " needs neither TLS nor --insecure")
          .optional();

  private PlaintextListeners() {}

  /**
   * Refuses a listener without TLS that other hosts can reach. Call it before the port is bound. It
   * may wait for DNS.
   *
   * @param key the setting that moves the listener
   * @param remedy how to protect the listener
   */
  public static void check(Config config, ConfigKey<?> key, ServerAddress listen, String remedy) {
    Optional<String> published = config.find(PUBLISHED_ON);
    if (config.get(INSECURE) || !isExposed(listen.host())) {
      return;
    }
    if (published.isEmpty() || !isLoopback(published.get())) {
      throw invalid(
          "%s: %s%s is open to other hosts, and has no TLS"
              .formatted(key, listen, published.map(on -> ", published on " + on + ",").orElse("")),
          remedy
              + "; to admit everyone who can connect, pass --insecure or set LEASEFS_INSECURE=true");
    }
  }

  private static boolean isExposed(String host) {
    try {
      return !resolvesToLoopback(host);
    } catch (UnknownHostException e) {
      throw invalid(
          "cannot listen on " + host + ": unknown host", "correct the name, or use an IP address");
    }
  }

  private static boolean isLoopback(String host) {
    try {
      return resolvesToLoopback(host);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static boolean resolvesToLoopback(String host) throws UnknownHostException {
    return Stream.of(InetAddress.getAllByName(host)).allMatch(InetAddress::isLoopbackAddress);
  }
}
