package io.leasefs.testkit;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.CertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The certificates of a secure mini-cluster. */
final class MiniCertificates {
  private static final String ADMIN = "admin";

  private MiniCertificates() {}

  /** Renews the certificates of the servers and the administrator. An existing CA is kept. */
  static void issueAll(MiniConfig config, Hosts hosts) {
    List<Identity> all = new ArrayList<>(List.of(new Identity(ADMIN, Role.ADMIN)));
    for (int i = 1; i <= config.masters(); i++) {
      all.add(new Identity("master" + i, Role.MASTER));
    }
    for (int i = 1; i <= config.chunkServers(); i++) {
      all.add(new Identity("cs" + i, Role.CHUNKSERVER));
    }
    CertificateAuthority authority = CertificateAuthority.openOrCreate(directory(config));
    Instant from = Instant.now().minus(CertificateAuthority.BACKDATING);
    for (Identity identity : all) {
      authority.issue(
          identity,
          identity.role() == Role.ADMIN ? List.of() : hosts.certificateNames(identity.name()),
          from,
          from.plus(CertificateAuthority.VALIDITY),
          directory(config));
    }
  }

  static List<String> flags(MiniConfig config, String server) {
    return config.secure() ? Credentials.in(directory(config), server).flags() : List.of();
  }

  static Credentials admin(MiniConfig config) {
    return Credentials.in(directory(config), ADMIN);
  }

  static CertificateAuthority authority(MiniConfig config) {
    return CertificateAuthority.open(directory(config));
  }

  static Credentials expired(MiniConfig config, Identity identity) {
    Instant end = Instant.now().minus(Duration.ofDays(1));
    return authority(config)
        .issue(identity, CertificateAuthority.LOOPBACK, end.minus(Duration.ofDays(1)), end);
  }

  static synchronized Credentials foreign(MiniConfig config, Identity identity) {
    Credentials files =
        CertificateAuthority.openOrCreate(directory(config).resolve("foreign")).issue(identity);
    return new Credentials(files.cert(), files.key(), admin(config).ca());
  }

  private static Path directory(MiniConfig config) {
    if (!config.secure()) {
      throw new IllegalStateException("this cluster has no CA; use MiniConfig.withSecure(true)");
    }
    return config.folder().resolve("certs");
  }
}
