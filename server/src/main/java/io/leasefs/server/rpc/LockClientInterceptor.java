package io.leasefs.server.rpc;

import com.google.common.collect.MapMaker;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.proto.v1.ClientIdProto;
import io.leasefs.proto.v1.GreetRequest;
import io.leasefs.proto.v1.LockSessionProto;
import io.leasefs.proto.v1.OpenCacheSessionRequest;
import io.leasefs.proto.v1.OpenDelegationSessionRequest;
import io.leasefs.proto.v1.OpenLockSessionRequest;
import io.leasefs.proto.v1.RenewCacheSessionRequest;
import io.leasefs.proto.v1.RenewRequest;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;

/**
 * Adds the client to the lock requests of releases before 0.7, which do not name it. It is taken
 * from the other requests on the same connection, unless those have named several clients.
 * Thread-safe.
 */
final class LockClientInterceptor implements ServerInterceptor {
  private static final long UNKNOWN = 0;

  private static final Set<String> METHODS =
      Set.of(
          "Greet",
          "Renew",
          "OpenCacheSession",
          "OpenDelegationSession",
          "RenewCacheSession",
          "OpenLockSession",
          "RenewLockSession");

  /** By the identity of a connection's address object, so an entry ends with its connection. */
  private final Map<SocketAddress, Long> clients = new MapMaker().weakKeys().makeMap();

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> listener = next.startCall(call, headers);
    SocketAddress connection = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    if (connection == null || !METHODS.contains(Methods.name(call.getMethodDescriptor()))) {
      return listener;
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      @SuppressWarnings("unchecked") // the message keeps its type
      public void onMessage(Q message) {
        super.onMessage((Q) received(connection, message));
      }
    };
  }

  private Object received(SocketAddress connection, Object message) {
    long client = clients.getOrDefault(connection, UNKNOWN);
    switch (message) {
      case OpenLockSessionRequest open when open.getClient() == UNKNOWN -> {
        return open.toBuilder().setClient(client).build();
      }
      case LockSessionProto renewal when renewal.getClient() == UNKNOWN -> {
        return renewal.toBuilder().setClient(client).build();
      }
      case GreetRequest greet -> named(connection, greet.getClient());
      case RenewRequest renew -> named(connection, renew.getClient());
      case OpenCacheSessionRequest open -> named(connection, open.getClient());
      case OpenDelegationSessionRequest open -> named(connection, open.getClient());
      case RenewCacheSessionRequest renew -> named(connection, renew.getSession().getClient());
      default -> {}
    }
    return message;
  }

  private void named(SocketAddress connection, ClientIdProto client) {
    clients.merge(connection, client.getHigh(), (old, now) -> old.equals(now) ? old : UNKNOWN);
  }
}
