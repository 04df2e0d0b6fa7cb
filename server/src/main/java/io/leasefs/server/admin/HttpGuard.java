package io.leasefs.server.admin;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.base.Ticker;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.eclipse.jetty.io.EndPoint;

/**
 * Identifies the callers of an HTTPS admin port, by client certificate or login cookie, and admits
 * those in a route's audience. A login represents the certificate that requested it, so it ends
 * when that expires or its identity is revoked. Thread-safe.
 */
final class HttpGuard {
  private static final String NEW_LINK = "run 'leasefs console' and open the link that it prints";

  private final AccessControl access;
  private final Logins<X509Certificate> logins = new Logins<>(Ticker.systemTicker());

  HttpGuard(AccessControl access) {
    this.access = access;
  }

  /** Runs the page if the caller is authorized, and audits refusals and POST requests. */
  AdminAnswer serve(
      AdminExchange exchange, Audience audience, Function<Optional<Identity>, AdminAnswer> page) {
    Optional<X509Certificate> certificate =
        cookie(exchange)
            .flatMap(logins::find)
            .or(() -> peer(exchange))
            .filter(HttpGuard::isCurrent);
    Optional<Identity> caller = Optional.empty();
    try {
      caller = certificate.map(Identity::of);
      if (caller.isPresent()) {
        access.check(caller.get());
        long expiryMillis = certificate.orElseThrow().getNotAfter().toInstant().toEpochMilli();
        access.clientCertificates().record(caller.get(), expiryMillis);
      }
    } catch (LeaseFsException e) {
      return audience == Audience.ANYONE
          ? page.apply(Optional.empty())
          : refuse(exchange, caller, e);
    }
    if (!audience.admits(caller)) {
      return audit(
          exchange,
          caller,
          caller.isEmpty()
              ? AdminAnswer.text(401, "this page needs a client certificate or a login\n")
              : AdminAnswer.text(403, caller.get() + " may not use " + exchange.route() + "\n"));
    }
    AdminAnswer answer = page.apply(caller);
    return audience != Audience.ANYONE && exchange.method().equals("POST")
        ? audit(exchange, caller, answer)
        : answer;
  }

  /** Answers with a one-time code. A cookie is not enough, or a login could extend itself. */
  AdminAnswer newCode(AdminExchange exchange) {
    return peer(exchange)
        .map(holder -> AdminAnswer.text(200, logins.newCode(holder) + "\n"))
        .orElseGet(() -> AdminAnswer.text(403, "a login code needs a client certificate\n"));
  }

  /** Exchanges a code for a cookie. */
  AdminAnswer logIn(AdminExchange exchange, String code) {
    Optional<X509Certificate> holder = logins.redeem(code.strip());
    if (holder.isEmpty()) {
      return audit(
          exchange,
          Optional.empty(),
          AdminAnswer.text(401, "this link has been used or has expired; " + NEW_LINK + "\n"));
    }
    cookie(exchange).ifPresent(logins::endSession);
    setCookie(exchange, logins.startSession(holder.get()), Logins.SESSION_TTL);
    return audit(exchange, holder.map(Identity::of), AdminAnswer.text(204, ""));
  }

  AdminAnswer logOut(AdminExchange exchange) {
    cookie(exchange).ifPresent(logins::endSession);
    setCookie(exchange, "", Duration.ZERO);
    return AdminAnswer.text(204, "");
  }

  private AdminAnswer refuse(
      AdminExchange exchange, Optional<Identity> caller, LeaseFsException cause) {
    return cause.code() == ErrorCode.STARTING
        ? AdminAnswer.text(503, cause.getMessage() + "\n")
        : audit(exchange, caller, AdminAnswer.text(403, cause.getMessage() + "\n"));
  }

  private AdminAnswer audit(AdminExchange exchange, Optional<Identity> caller, AdminAnswer answer) {
    boolean ok = answer.status() < 400;
    ErrorCode code =
        switch (answer.status()) {
          case 401, 403 -> ErrorCode.PERMISSION;
          case 500 -> ErrorCode.INTERNAL;
          case 503 -> ErrorCode.BUSY;
          default -> ErrorCode.INVALID_ARGUMENT;
        };
    String query = exchange.request().getHttpURI().getQuery();
    InetSocketAddress from =
        (InetSocketAddress) exchange.request().getConnectionMetaData().getRemoteSocketAddress();
    access.audit(
        new AuditEvent(
            caller,
            from.getAddress().getHostAddress() + ":" + from.getPort(),
            shorten(exchange.method()) + " " + exchange.route(),
            query == null ? Map.of() : Map.of("query", shorten(query)),
            ok ? "OK" : code.name(),
            ok ? "" : shorten(answer.body().strip())));
    return answer;
  }

  private static String shorten(String text) {
    return Ascii.truncate(text, 256, "...");
  }

  private static Optional<X509Certificate> peer(AdminExchange exchange) {
    var tls =
        (EndPoint.SslSessionData)
            exchange.request().getAttribute(EndPoint.SslSessionData.ATTRIBUTE);
    return Optional.ofNullable(tls.peerCertificates()).map(chain -> chain[0]);
  }

  /** A connection or login can outlast the certificate that the handshake verified. */
  private static boolean isCurrent(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return true;
    } catch (CertificateException expired) {
      return false;
    }
  }

  private static Optional<String> cookie(AdminExchange exchange) {
    String prefix = cookieName(exchange) + "=";
    return exchange.request().getHeaders().getValuesList("Cookie").stream()
        .flatMap(Splitter.on(';').trimResults()::splitToStream)
        .filter(pair -> pair.startsWith(prefix))
        .map(pair -> pair.substring(prefix.length()))
        .findFirst();
  }

  private static void setCookie(AdminExchange exchange, String value, Duration ttl) {
    exchange
        .response()
        .getHeaders()
        .put(
            "Set-Cookie",
            cookieName(exchange)
                + "="
                + value
                + "; Max-Age="
                + ttl.toSeconds()
                + "; Path=/; Secure; HttpOnly; SameSite=Strict");
  }

  /** Browsers share cookies between the ports of a host, which may belong to several masters. */
  private static String cookieName(AdminExchange exchange) {
    String host = String.valueOf(exchange.header("Host"));
    String port = host.substring(host.lastIndexOf(':') + 1);
    return "__Host-leasefs-" + (port.matches("\\d{1,5}") ? port : "443");
  }
}
