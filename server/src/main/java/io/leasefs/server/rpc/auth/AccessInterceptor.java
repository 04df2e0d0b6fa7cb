package io.leasefs.server.rpc.auth;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.security.AccessControl;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;

/**
 * Identifies each TLS connection once, and turns each of its calls into an {@link AuthorizedCall}.
 */
public final class AccessInterceptor extends ServerTransportFilter implements ServerInterceptor {
  /**
   * The other end of a connection, and when its certificate expires.
   *
   * @param via the master that holds the certificate, if it calls on behalf of {@code identity}
   */
  public record Peer(Identity identity, long expiresMillis, Optional<Identity> via) {

    public static Peer of(X509Certificate certificate) {
      return new Peer(
          Identity.of(certificate),
          certificate.getNotAfter().toInstant().toEpochMilli(),
          Optional.empty());
    }

    /** Only a master may do this, and only for a user or an administrator. */
    Peer onBehalfOf(String subject) {
      if (identity.role() != Role.MASTER) {
        throw new LeaseFsException(ErrorCode.PERMISSION, identity + " may not act for others");
      }
      Identity user;
      try {
        user = Identity.of(new X500Principal(subject));
      } catch (IllegalArgumentException malformed) {
        throw invalid("the subject to act for is malformed");
      }
      if (user.role() != Role.USER && user.role() != Role.ADMIN) {
        throw new LeaseFsException(ErrorCode.PERMISSION, identity + " may not act for " + user);
      }
      return new Peer(user, expiresMillis, Optional.of(identity));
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
      access.clientCertificates().record(peer.identity(), peer.expiresMillis());
      return transport.toBuilder().set(PEER, peer).build();
    } catch (SSLPeerUnverifiedException | LeaseFsException e) {
      return transport.toBuilder().set(PROBLEM, String.valueOf(e.getMessage())).build();
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Peer peer = call.getAttributes().get(PEER);
    if (peer == null) {
      return refuse(
          call,
          Optional.empty(),
          new LeaseFsException(
              ErrorCode.PERMISSION,
              Objects.requireNonNullElse(call.getAttributes().get(PROBLEM), NO_CERTIFICATE),
              "use a certificate with a subject such as CN=etl,OU=user"));
    }
    String subject = headers.get(CallHeaders.ON_BEHALF_OF);
    Peer caller;
    try {
      caller = subject == null ? peer : peer.onBehalfOf(subject);
    } catch (LeaseFsException refusal) {
      return refuse(call, Optional.of(peer.identity()), refusal);
    }
    return new AuthorizedCall<>(call, caller, access).start(next, headers);
  }

  private <Q> ServerCall.Listener<Q> refuse(
      ServerCall<Q, ?> call, Optional<Identity> caller, LeaseFsException refusal) {
    StatusMapper.Closing closing =
        StatusMapper.toStatus(refusal, Methods.name(call.getMethodDescriptor()));
    Metadata trailers = closing.trailers();
    new CallAudit(access, caller, Optional.empty(), call)
        .ended(closing.status(), trailers, /* aborted= */ true);
    call.close(closing.status(), trailers);
    return new ServerCall.Listener<>() {};
  }
}
