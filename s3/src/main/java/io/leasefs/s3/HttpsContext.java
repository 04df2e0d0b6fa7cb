package io.leasefs.s3;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Pem;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Jetty's TLS context, with the newest usable version of a certificate. */
final class HttpsContext {
  private static final Logger LOG = LoggerFactory.getLogger(HttpsContext.class);

  /** The key store exists only in memory, so its password protects nothing. */
  private static final String PASSWORD = "unused";

  private record Source(Pem chain, Pem key) {
    static Source read(HttpsCertificate files) {
      return new Source(Pem.read(files.chain()), Pem.read(files.key()));
    }

    Instant validUntil() {
      return chain.certificates().getFirst().getNotAfter().toInstant();
    }
  }

  private final HttpsCertificate files;
  private final SslContextFactory.Server factory = new SslContextFactory.Server();
  private Source current;
  private volatile Instant validUntil;

  HttpsContext(HttpsCertificate files) {
    this.files = files;
    current = Source.read(files);
    validUntil = current.validUntil();
    factory.setKeyStore(keyStore(current));
    factory.setKeyStorePassword(PASSWORD);
  }

  SslContextFactory.Server factory() {
    return factory;
  }

  /** Present if clients refuse the certificate in use because it has expired. */
  Optional<String> expiry() {
    return Optional.of(validUntil)
        .filter(Instant.now()::isAfter)
        .map(end -> "the certificate " + files.chain() + " expired at " + end);
  }

  /** Gives new connections the files' present certificate, or fails if it is not valid now. */
  synchronized void reload() {
    Source next = Source.read(files);
    if (next.equals(current)) {
      if (expiry().isPresent()) {
        throw LeaseFsException.invalid(expiry().orElseThrow());
      }
      return;
    }
    KeyStore store = keyStore(next);
    try {
      next.chain().certificates().getFirst().checkValidity();
      factory.reload(stopped -> stopped.setKeyStore(store));
    } catch (Exception e) {
      throw unusable(next, e);
    }
    current = next;
    validUntil = next.validUntil();
    LOG.info("HTTPS certificate reloaded cert={}", files.chain());
  }

  private static KeyStore keyStore(Source source) {
    List<X509Certificate> certificates = source.chain().certificates();
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry(
          "gateway",
          source.key().privateKey(certificates.getFirst()),
          PASSWORD.toCharArray(),
          certificates.toArray(X509Certificate[]::new));
      return store;
    } catch (GeneralSecurityException | IOException e) {
      throw unusable(source, e);
    }
  }

  private static LeaseFsException unusable(Source source, Exception cause) {
    return new LeaseFsException(
        ErrorCode.INVALID_ARGUMENT,
        source.chain() + ": cannot be used for HTTPS: " + cause.getMessage(),
        "list the server's certificate first, followed by its issuers",
        cause);
  }
}
