package io.leasefs.server.admin;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import javax.net.ssl.HttpsURLConnection;

/** The HTTPS half of {@code bin/leasefs-health}. Arguments: HOST:PORT, certificate, key and CA. */
public final class HealthProbeMain {
  private static final int TIMEOUT_MILLIS = 3_000;

  private HealthProbeMain() {}

  public static void main(String[] arguments) {
    try {
      Credentials files =
          new Credentials(Path.of(arguments[1]), Path.of(arguments[2]), Path.of(arguments[3]));
      System.exit(probe(ServerAddress.parse(arguments[0]), Tls.load(files)) ? 0 : 1);
    } catch (IOException | LeaseFsException e) {
      System.out.println("no answer from " + arguments[0] + ": " + e.getMessage());
      System.exit(1);
    }
  }

  private static boolean probe(ServerAddress admin, Tls tls) throws IOException {
    var request =
        (HttpsURLConnection) URI.create("https://" + admin + "/health").toURL().openConnection();
    request.setSSLSocketFactory(tls.jdkContext().getSocketFactory());
    request.setConnectTimeout(TIMEOUT_MILLIS);
    request.setReadTimeout(TIMEOUT_MILLIS);
    boolean serving = request.getResponseCode() == 200;
    try (InputStream body = serving ? request.getInputStream() : request.getErrorStream()) {
      if (body != null) {
        body.transferTo(System.out);
      }
    }
    return serving;
  }
}
