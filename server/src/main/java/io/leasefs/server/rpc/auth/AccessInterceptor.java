package io.leasefs.server.rpc.auth;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.security.Identity;
import io.leasefs.server.security.AccessControl;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Identifies each TLS connection once, and turns each of its calls into an {@link AuthorizedCall}.
 */
public final class AccessInterceptor extends ServerTransportFilter implements ServerInterceptor {
  /** The other end of a connection, and when its certificate expires. */
  public record Peer(Identity identity, long expiresMillis) {
    public static Peer of(X509Certificate certificate) {
      return new Peer(
          Identity.of(certificate), certificate.getNotAfter().toInstant().toEpochMilli());
    }

    public boolean hasExpired() {
      return System.currentTimeMillis() > expiresMillis;
    }

    /** Clients retry this error, which succeeds if they have a renewed certificate. */
    public LeaseFsException expiredError() {
      return new LeaseFsException(
          ErrorCode.UNREACHABLE, "the certificate of " + identity + " has expired", "renew it");
    }
  }

  private static final Attributes.Key<Peer> PEER = Attributes.Key.create("peer");
  private static final Attributes.Key<String> PROBLEM = Attributes.Key.create("peer-problem");
  private static final String NO_CERTIFICATE = "the connection has no client certificate";

  private final AccessControl access;

  public AccessInterceptor(AccessControl access) {
    this.access = access;
  }

  @Override
  public Attributes transportReady(Attributes transport) {
    SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      return transport;
    }
    try {
      Peer peer = Peer.of((X509Certificate) session.getPeerCertificates()[0]);
      return transport.toBuilder().set(PEER, peer).build();
    } catch (SSLPeerUnverifiedException | LeaseFsException e) {
      return transport.toBuilder().set(PROBLEM, String.valueOf(e.getMessage())).build();
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Peer peer = call.getAttributes().get(PEER);
    if (peer != null) {
      return new AuthorizedCall<>(call, peer, access).start(next, headers);
    }
    LeaseFsException refusal =
        new LeaseFsException(
            ErrorCode.PERMISSION,
            Objects.requireNonNullElse(call.getAttributes().get(PROBLEM), NO_CERTIFICATE),
            "use a certificate with a subject such as CN=etl,OU=user");
    StatusMapper.Closing closing =
        StatusMapper.toStatus(refusal, Methods.name(call.getMethodDescriptor()));
    Metadata trailers = Objects.requireNonNull(closing.trailers());
    new CallAudit(access, Optional.empty(), call).ended(closing.status(), trailers, true);
    call.close(closing.status(), trailers);
    return new ServerCall.Listener<>() {};
  }
}
