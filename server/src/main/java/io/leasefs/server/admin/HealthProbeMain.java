package io.leasefs.server.admin;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * The HTTPS half of {@code bin/leasefs-health}. Arguments: HOST:PORT, the route, and optionally a
 * certificate, key and CA.
 *
 * <p>On loopback, the server's certificate need not list the address, and without a CA it is not
 * verified.
 */
public final class HealthProbeMain {
  private static final int TIMEOUT_MILLIS = 3_000;

  private HealthProbeMain() {}

  public static void main(String[] arguments) {
    try {
      Optional<Tls> tls =
          arguments.length == 2
              ? Optional.empty()
              : Optional.of(
                  Tls.load(
                      new Credentials(
                          Path.of(arguments[2]), Path.of(arguments[3]), Path.of(arguments[4]))));
      System.exit(probe(ServerAddress.parse(arguments[0]), arguments[1], tls, System.out) ? 0 : 1);
    } catch (IOException | GeneralSecurityException | LeaseFsException e) {
      System.out.println("no answer from " + arguments[0] + ": " + e.getMessage());
      System.exit(1);
    }
  }

  /** Prints the answer, and returns whether its status is 200. */
  static boolean probe(ServerAddress admin, String route, Optional<Tls> tls, OutputStream out)
      throws IOException, GeneralSecurityException {
    var request =
        (HttpsURLConnection)
            URI.create("https://" + admin + route).toURL().openConnection(Proxy.NO_PROXY);
    if (InetAddress.getByName(admin.host()).isLoopbackAddress()) {
      request.setHostnameVerifier((_, _) -> true);
    } else if (tls.isEmpty()) {
      throw LeaseFsException.invalid(
          "HTTPS to another host needs LEASEFS_TLS_CERT, LEASEFS_TLS_KEY and LEASEFS_TLS_CA");
    }
    request.setSSLSocketFactory(
        (tls.isPresent() ? tls.get().jdkContext() : unverified()).getSocketFactory());
    request.setConnectTimeout(TIMEOUT_MILLIS);
    request.setReadTimeout(TIMEOUT_MILLIS);
    boolean serving = request.getResponseCode() == 200;
    try (InputStream body = serving ? request.getInputStream() : request.getErrorStream()) {
      if (body != null) {
        body.transferTo(out);
      }
    }
    return serving;
  }

  private static SSLContext unverified() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance(Tls.PROTOCOL);
    context.init(null, new TrustManager[] {new AnyServer()}, null);
    return context;
  }

  /** Suits only a probe of this host that sends no credentials. */
  private static final class AnyServer implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("a probe has no clients");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
