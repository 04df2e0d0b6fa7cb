package io.leasefs.common.rpc.channel;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadOfferRequest;
import io.netty.buffer.ByteBufAllocator;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.security.cert.X509Certificate;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a server's direct port listens. The token identifies the process that made the offer. Over
 * TLS, the port must have a certificate for {@code host} and {@code peer}.
 */
public record DirectOffer(
    InetSocketAddress address, ByteString token, String host, ExpectedPeer peer) {
  private static final Logger log = LoggerFactory.getLogger(DirectOffer.class);

  /** How long gRPC is used after a refused or broken connection. */
  public static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long gRPC is used if there is no usable offer, or a firewall drops connections. */
  public static final long UNAVAILABLE_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** Called once, on a network thread. */
  public interface Callback {
    /** The offer is null if the call failed or this client cannot use the port. */
    void done(@Nullable DirectOffer offer, Status status, Metadata trailers);
  }

  /** Asks a server over gRPC. */
  public static void request(
      RemoteCalls calls,
      MethodDescriptor<DirectReadOfferRequest, DirectReadOffer> method,
      Callback callback) {
    ClientCall<DirectReadOfferRequest, DirectReadOffer> call =
        calls.call(
            method,
            CallOptions.DEFAULT.withDeadlineAfter(calls.timeoutNanos(), TimeUnit.NANOSECONDS));
    call.start(
        new ClientCall.Listener<>() {
          private @Nullable DirectOffer usable;

          @Override
          public void onMessage(DirectReadOffer offer) {
            if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                    instanceof InetSocketAddress dialed
                && isUsable(offer, dialed)) {
              usable =
                  new DirectOffer(
                      new InetSocketAddress(dialed.getAddress(), offer.getPort()),
                      offer.getToken(),
                      calls.address().host(),
                      offeringPeer(call, calls.isToMaster() ? Role.MASTER : Role.CHUNKSERVER));
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            callback.done(usable, status, trailers);
          }
        },
        new Metadata());
    call.request(2);
    call.sendMessage(DirectReadOfferRequest.getDefaultInstance());
    call.halfClose();
  }

  /** Returns how long to use gRPC after a request that ended with this status and no offer. */
  public static long pauseNanos(Status status) {
    // A secure server denies a method that it does not know. Other denials do not end soon either.
    return status.isOk()
            || status.getCode() == Status.Code.UNIMPLEMENTED
            || status.getCode() == Status.Code.PERMISSION_DENIED
        ? UNAVAILABLE_NANOS
        : RETRY_NANOS;
  }

  /** Logs a failure to connect to the port, and returns how long to use gRPC instead. */
  public long failed(Throwable cause) {
    log.debug("cannot use the direct port address={} reason=\"{}\"", address, cause.toString());
    return cause instanceof SocketTimeoutException ? UNAVAILABLE_NANOS : RETRY_NANOS;
  }

  /** Returns an engine for a connection to the port, or null without TLS. */
  public @Nullable SSLEngine newEngine(@Nullable Tls tls) {
    return tls == null
        ? null
        : tls.socketClientEngine(peer, host, address.getPort(), ByteBufAllocator.DEFAULT);
  }

  /** The direct port must belong to the server that answered this call. */
  private static ExpectedPeer offeringPeer(ClientCall<?, ?> call, Role role) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      return new ExpectedPeer(role, null);
    }
    try {
      Identity server = Identity.of((X509Certificate) session.getPeerCertificates()[0]);
      return new ExpectedPeer(role, server.name());
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalStateException("the handshake has verified the server", e);
    }
  }

  /** Behind a proxy or a published container port, the offered port would lead somewhere else. */
  public static boolean isUsable(DirectReadOffer offer, InetSocketAddress dialed) {
    return offer.getPort() != 0
        && offer.getToken().size() == DirectReadFormat.TOKEN_BYTES
        && offer.getCalledPort() == dialed.getPort()
        && offer.getCalledIp().equals(ByteString.copyFrom(dialed.getAddress().getAddress()));
  }
}
