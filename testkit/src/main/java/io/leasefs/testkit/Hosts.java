package io.leasefs.testkit;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.certs.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Where the servers of a mini-cluster run. */
public enum Hosts {
  /** On this machine's loopback interface. */
  LOOPBACK,

  /**
   * Each on the host of its name within {@code leasefs-net run --no-cluster}, behind that host's
   * link. This JVM must run on client1.
   */
  LEASEFS_NET;

  private static final String LOOPBACK_ADDRESS = "127.0.0.1";
  private static final Path NAMESPACES = Path.of("/run/netns");

  /** Fails unless the hosts of that many servers exist. */
  public void require(int masters, int chunkServers) {
    if (this == LOOPBACK) {
      return;
    }
    for (String host : List.of("cs" + chunkServers, "master" + masters)) {
      if (System.getenv("LEASEFS_NET") == null || !Files.exists(NAMESPACES.resolve(host))) {
        throw LeaseFsException.invalid(
            "there is no host " + host,
            "run this within 'leasefs-net run --no-cluster --masters "
                + masters
                + " --servers "
                + chunkServers
                + "'");
      }
    }
  }

  String hostOf(String server) {
    if (this == LOOPBACK) {
      return LOOPBACK_ADDRESS;
    }
    return server.equals("master") ? "master1" : server;
  }

  /** The name by which the servers reach this JVM. */
  String ownHost() {
    return this == LOOPBACK ? LOOPBACK_ADDRESS : "client1";
  }

  ServerAddress address(String server, int port) {
    return new ServerAddress(hostOf(server), port);
  }

  /**
   * The names in a server's certificate. Masters also reach each other through {@link RaftLinks}.
   */
  List<String> certificateNames(String server) {
    return this == LOOPBACK ? CertificateAuthority.LOOPBACK : List.of(hostOf(server), ownHost());
  }

  /** The words that run a command on the server's host, without changing its process id. */
  List<String> commandPrefix(String server) {
    return this == LOOPBACK
        ? List.of()
        : List.of("nsenter", "--net=" + NAMESPACES.resolve(hostOf(server)));
  }
}
