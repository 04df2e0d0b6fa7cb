package io.leasefs.common.rpc.tls;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** One version of the three files, parsed. Immutable. */
final class KeyMaterial {
  /** The unparsed files. */
  record Source(Pem cert, Pem key, Pem ca) {
    static Source read(Credentials files) {
      return new Source(Pem.read(files.cert()), Pem.read(files.key()), Pem.read(files.ca()));
    }
  }

  final Source source;
  final long version;
  final PrivateKey key;
  final Identity identity;
  final X509ExtendedTrustManager trust;
  private final List<X509Certificate> chain;
  private final List<X509Certificate> authorities;

  KeyMaterial(Source source, long version) {
    this.source = source;
    this.version = version;
    chain = source.cert().certificates();
    key = source.key().privateKey(chain.get(0));
    authorities = source.ca().certificates();
    trust = trusting(authorities);
    try {
      identity = Identity.of(chain.get(0));
    } catch (LeaseFsException e) {
      throw e.saying(source.cert() + ": " + e.getMessage());
    }
  }

  X509Certificate[] chain() {
    return chain.toArray(X509Certificate[]::new);
  }

  /**
   * When the first certificate of the chain expires, or the CA that issued it. Other CAs in the
   * file do not count, and of several certificates of that CA only the one that lasts longest.
   */
  Instant expiry() {
    Optional<X509Certificate> issuer =
        authorities.stream()
            .filter(authority -> chain.stream().anyMatch(link -> isIssuedBy(link, authority)))
            .max(Comparator.comparing(X509Certificate::getNotAfter));
    return Stream.concat(chain.stream(), issuer.stream())
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  private static boolean isIssuedBy(X509Certificate certificate, X509Certificate authority) {
    if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Why a peer that trusts the same authorities would refuse this certificate now. */
  Optional<String> problem() {
    try {
      trust.checkClientTrusted(chain(), key.getAlgorithm());
      if (identity.role() == Role.MASTER || identity.role() == Role.CHUNKSERVER) {
        trust.checkServerTrusted(chain(), "UNKNOWN"); // the JDK's name for TLS 1.3 key exchange
      }
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of("the certificate " + source.cert() + " " + explain(chain(), e));
    }
  }

  /** Returns the reason for a refusal, as a phrase that follows "the certificate". */
  String explain(X509Certificate[] refused, CertificateException failure) {
    for (int i = 0; i < refused.length; i++) {
      String subject = i == 0 ? "" : "has an intermediate CA that ";
      Instant from = refused[i].getNotBefore().toInstant();
      Instant until = refused[i].getNotAfter().toInstant();
      if (Instant.now().isAfter(until)) {
        return subject + "expired at " + until;
      }
      if (Instant.now().isBefore(from)) {
        return subject + "is not valid before " + from;
      }
    }
    Throwable cause = failure.getCause();
    boolean foreign =
        cause instanceof CertPathBuilderException
            || (cause instanceof CertPathValidatorException invalid
                && (invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR
                    || invalid.getReason() == BasicReason.INVALID_SIGNATURE));
    return foreign
        ? "was not issued by a CA in " + source.ca()
        : "is not valid: " + failure.getMessage();
  }

  private static X509ExtendedTrustManager trusting(List<X509Certificate> authorities) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry("ca" + store.size(), authority);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this JVM cannot verify certificates", e);
    }
  }
}
