package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A server's TLS settings, and the checks of its own certificate. */
final class ServerTls {
  static final ConfigKey<Path> CERT =
      ConfigKey.path("tls.cert", "PEM certificate of this server; turns on secure mode").optional();
  static final ConfigKey<Path> KEY =
      ConfigKey.path("tls.key", "PEM private key of that certificate").optional();
  static final ConfigKey<Path> CA =
      ConfigKey.path("tls.ca", "PEM certificates of the trusted authorities").optional();

  private static final Logger logger = LoggerFactory.getLogger(ServerTls.class);

  private ServerTls() {}

  static Optional<Tls> load(Config config) {
    return Credentials.of(config.find(CERT), config.find(KEY), config.find(CA))
        .map(files -> Tls.load(files));
  }

  /**
   * Refuses to start with a certificate that a peer would refuse from this server at these hosts.
   */
  static void check(Tls tls, String role, ServerId name, List<String> hosts) {
    Identity identity = tls.identity();
    Optional<String> problem =
        identity.role() == Role.parse(role) && identity.name().equals(name.name())
            ? tls.serveAt(hosts)
            : Optional.of(
                "the certificate %s is for %s, not for %s %s"
                    .formatted(tls.credentials().cert(), identity, role, name));
    if (problem.isPresent()) {
      throw invalid(
          problem.get(),
          "create one with 'leasefs certs issue %s --role %s --host %s'"
              .formatted(name, role, String.join(",", hosts)));
    }
    logger.info("TLS is on provider={} expires={}", Tls.provider(), tls.expiry());
  }
}
