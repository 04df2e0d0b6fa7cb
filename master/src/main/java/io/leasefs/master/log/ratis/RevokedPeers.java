package io.leasefs.master.log.ratis;

import io.leasefs.common.security.Identity;
import io.leasefs.master.replicated.ReplicatedState;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Keeps revoked masters off the Raft port. The TLS handshake has already refused other roles. */
final class RevokedPeers implements ServerInterceptor {
  private final ReplicatedState state;

  RevokedPeers(ReplicatedState state) {
    this.state = state;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      return next.startCall(call, headers);
    }
    String name = peerName(session);
    if (closeIfRevoked(call, name)) {
      return new ServerCall.Listener<>() {};
    }
    return new RefusingListener<>(next.startCall(call, headers)) {
      @Override
      boolean refuse(Q message) {
        return closeIfRevoked(call, name);
      }
    };
  }

  private boolean closeIfRevoked(ServerCall<?, ?> call, String name) {
    boolean revoked = state.read(view -> view.identities().isRevoked(name));
    if (revoked) {
      call.close(
          Status.PERMISSION_DENIED.withDescription("the identity " + name + " has been revoked"),
          new Metadata());
    }
    return revoked;
  }

  private static String peerName(SSLSession session) {
    try {
      return Identity.of((X500Principal) session.getPeerPrincipal()).name();
    } catch (SSLPeerUnverifiedException e) {
      throw Status.UNAUTHENTICATED.withCause(e).asRuntimeException();
    }
  }
}
