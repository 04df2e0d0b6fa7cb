package io.leasefs.common.rpc.tls;

import com.google.common.base.Ascii;
import com.google.common.util.concurrent.RateLimiter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the JDK verify the chain, the dates and a server's host name, then checks the role and name.
 */
final class PeerTrustManager extends X509ExtendedTrustManager {
  /** Its message is a phrase that follows "the certificate". */
  static final class RefusedException extends CertificateException {
    RefusedException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  private interface ChainCheck {
    void run(X509ExtendedTrustManager jdk) throws CertificateException;
  }

  private static final Logger log = LoggerFactory.getLogger(PeerTrustManager.class);

  private final Supplier<KeyMaterial> material;
  private final ExpectedPeer expected;
  private final RateLimiter warnings = RateLimiter.create(1);

  PeerTrustManager(Supplier<KeyMaterial> material, ExpectedPeer expected) {
    this.material = material;
    this.expected = expected;
  }

  private void checkClient(X509Certificate[] chain, ChainCheck check) throws RefusedException {
    try {
      Identity client = verify(chain, check);
      if (!expected.matches(client)) {
        throw unexpected(client);
      }
    } catch (RefusedException e) {
      if (warnings.tryAcquire()) {
        String reason =
            "the certificate of " + chain[0].getSubjectX500Principal() + " " + e.getMessage();
        log.warn(
            "connection refused reason=\"{}\"",
            Ascii.truncate(reason, 400, "...").replace('"', '\''));
      }
      throw e;
    }
  }

  private void checkServer(X509Certificate[] chain, ChainCheck check) throws RefusedException {
    Identity server = verify(chain, check);
    if (!expected.matches(server)
        || (server.role() != Role.MASTER && server.role() != Role.CHUNKSERVER)) {
      throw unexpected(server);
    }
  }

  private Identity verify(X509Certificate[] chain, ChainCheck check) throws RefusedException {
    KeyMaterial current = material.get();
    try {
      check.run(current.trust);
      return Identity.of(chain[0]);
    } catch (CertificateException e) {
      throw new RefusedException(current.explain(chain, e), e);
    } catch (LeaseFsException e) {
      throw new RefusedException("is not valid: " + e.getMessage(), null);
    }
  }

  private RefusedException unexpected(Identity peer) {
    return new RefusedException("is for " + peer + ", not for " + expected, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    checkClient(chain, jdk -> jdk.checkClientTrusted(chain, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClient(chain, jdk -> jdk.checkClientTrusted(chain, type, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClient(chain, jdk -> jdk.checkClientTrusted(chain, type, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    checkServer(chain, jdk -> jdk.checkServerTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServer(chain, jdk -> jdk.checkServerTrusted(chain, type, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, jdk -> jdk.checkServerTrusted(chain, type, engine));
  }

  /** Netty reads this only once, so a list would be out of date after a change of the CA. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
