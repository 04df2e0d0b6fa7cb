package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Comparators;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.security.Identity;
import io.leasefs.server.certs.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/** Issues and renews the certificates of one run of {@code init}. */
final class ClusterCertificates {
  private static final Duration CA_VALIDITY = Duration.ofDays(3650);
  private static final Duration WARNING = Duration.ofDays(30);

  /** What is renewed. */
  enum Renewal {
    NOTHING,
    CERTIFICATES,
    CERTIFICATES_AND_CA
  }

  private final Instant now = Instant.now();
  private final CertificateAuthority authority;
  private final X509Certificate issuer;
  private final Renewal renewal;
  private final Consumer<String> warnings;

  /** Creates the CA if the directory has none. */
  ClusterCertificates(Path ca, Renewal renewal, Consumer<String> warnings) {
    if (renewal == Renewal.CERTIFICATES_AND_CA) {
      CertificateAuthority old = CertificateAuthority.open(ca);
      old.renewSelf(Comparators.max(now.plus(CA_VALIDITY), old.expiry()));
    }
    this.authority = CertificateAuthority.openOrCreate(ca);
    this.issuer = read(ca.resolve("ca.crt"));
    this.renewal = renewal;
    this.warnings = warnings;
    String hint = "renew it with 'leasefs init --renew-ca'";
    if (authority.expiry().isBefore(now)) {
      throw invalid("the CA in " + ca + " expired at " + authority.expiry(), hint);
    }
    if (expiry().equals(authority.expiry())) {
      warnings.accept("the CA, and all certificates with it, expire at " + expiry() + "; " + hint);
    }
  }

  /** When the certificates of this run expire. */
  private Instant expiry() {
    return Comparators.min(now.plus(CertificateAuthority.VALIDITY), authority.expiry());
  }

  /** Issues a certificate if it is missing, and otherwise renews it if that was requested. */
  void provide(Identity identity, List<String> hosts, Path directory) {
    Credentials files = Credentials.in(directory, identity.name());
    if (Files.exists(files.cert()) != Files.exists(files.key())) {
      throw invalid(
          "only one of " + files.cert() + " and its key exists",
          "restore the other, or delete both for a new certificate");
    }
    if (!Files.exists(files.key())) {
      issue(identity, hosts, directory);
    } else if (renewal != Renewal.NOTHING) {
      authority.addTo(files.ca());
      if (read(files.cert()).getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
        authority.renew(files.cert(), expiry());
      } else {
        warnings.accept(files.cert() + " is from another CA, and was not renewed");
      }
    } else {
      Instant end = read(files.cert()).getNotAfter().toInstant();
      if (end.isBefore(now.plus(WARNING))) {
        warnings.accept(
            files.cert() + " is valid only until " + end + "; run 'leasefs init --renew'");
      }
    }
  }

  void issue(Identity identity, List<String> hosts, Path directory) {
    authority.issue(
        identity, hosts, now.minus(CertificateAuthority.BACKDATING), expiry(), directory);
  }

  static X509Certificate read(Path file) {
    return Pem.read(file).certificates().getFirst();
  }
}
