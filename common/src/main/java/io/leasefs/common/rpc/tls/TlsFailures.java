package io.leasefs.common.rpc.tls;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Recognizes the connection failures that certificates or TLS settings cause. */
public final class TlsFailures {
  /** The reason with which a server closes a plaintext connection. */
  public static final String TLS_REQUIRED = "this LeaseFS server requires TLS";

  // The JDK, BoringSSL and Ratis' relocated Netty have different exception types for these.
  private static final Pattern NOT_TLS =
      Pattern.compile("not an SSL/TLS record|WRONG_VERSION_NUMBER|plaintext connection");

  // With BoringSSL, Netty reports an unknown issuer as an internal error.
  private static final Pattern CERTIFICATE_ALERT =
      Pattern.compile("(?i)alert.*(certificate|unknown_ca|decrypt_error|internal_error)");

  private TlsFailures() {}

  /**
   * Returns a PERMISSION error for a failed call, if TLS is the reason.
   *
   * @param tls the caller's; null if it uses plaintext
   */
  public static Optional<LeaseFsException> explain(
      @Nullable Tls tls, @Nullable String description, @Nullable Throwable failure) {
    if (tls == null) {
      return description != null && description.contains(TLS_REQUIRED)
          ? refusal(
              "the server requires TLS, and no certificate is configured",
              "pass --tls-cert, --tls-key and --tls-ca, or use a context that has them")
          : Optional.empty();
    }
    List<Throwable> causes = failure == null ? List.of() : Throwables.getCausalChain(failure);
    for (Throwable cause : Lists.reverse(causes)) {
      if (cause instanceof PeerTrustManager.RefusedException) {
        return refusal(
            "the server's certificate " + cause.getMessage(),
            "check the address and --tls-ca, or issue the server a new certificate");
      }
      String text = cause instanceof SSLException ? String.valueOf(cause.getMessage()) : "";
      if (NOT_TLS.matcher(text).find()) {
        return refusal(
            "the server does not use TLS",
            "check the address, or connect without --tls-cert, --tls-key and --tls-ca");
      }
      if (CERTIFICATE_ALERT.matcher(text).find()) {
        return refusal(
            tls.problem()
                .orElse("the server does not accept the certificate " + tls.credentials().cert()),
            "get a new certificate from the cluster's CA; see 'leasefs certs issue --help'");
      }
    }
    return Optional.empty();
  }

  private static Optional<LeaseFsException> refusal(String message, String hint) {
    return Optional.of(new LeaseFsException(ErrorCode.PERMISSION, message, hint));
  }
}
