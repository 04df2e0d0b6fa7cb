package io.leasefs.s3;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/** The PEM files with which the gateway serves HTTPS. They are read once, at start-up. */
public record HttpsCertificate(Path chain, Path key) {
  /** The key store exists only in memory, so its password protects nothing. */
  private static final String PASSWORD = "unused";

  SslContextFactory.Server load() {
    List<X509Certificate> certificates = Pem.read(chain).certificates();
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry(
          "gateway",
          Pem.read(key).privateKey(certificates.getFirst()),
          PASSWORD.toCharArray(),
          certificates.toArray(X509Certificate[]::new));
      SslContextFactory.Server factory = new SslContextFactory.Server();
      factory.setKeyStore(store);
      factory.setKeyStorePassword(PASSWORD);
      return factory;
    } catch (GeneralSecurityException | IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          chain + ": cannot be used for HTTPS: " + e.getMessage(),
          "list the server's certificate first, followed by its issuers",
          e);
    }
  }
}
