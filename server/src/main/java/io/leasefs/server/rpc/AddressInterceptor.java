package io.leasefs.server.rpc;

import com.google.common.net.InetAddresses;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.leasefs.common.security.CallerAddress;
import io.leasefs.proto.v1.LockServiceGrpc;
import io.leasefs.proto.v1.MasterServiceGrpc;
import java.net.InetSocketAddress;
import java.util.Set;

/** Sets {@link CallerAddress} for the calls from which the leader learns of its clients. */
final class AddressInterceptor implements ServerInterceptor {
  private static final Set<String> METHODS =
      Set.of(
          MasterServiceGrpc.getGreetMethod().getFullMethodName(),
          MasterServiceGrpc.getAnnounceMethod().getFullMethodName(),
          MasterServiceGrpc.getOpenCacheSessionMethod().getFullMethodName(),
          MasterServiceGrpc.getOpenDelegationSessionMethod().getFullMethodName(),
          LockServiceGrpc.getOpenLockSessionMethod().getFullMethodName(),
          LockServiceGrpc.getRenewLockSessionMethod().getFullMethodName(),
          MasterServiceGrpc.getRenewMethod().getFullMethodName(),
          MasterServiceGrpc.getRenewCacheSessionMethod().getFullMethodName());

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    if (!METHODS.contains(call.getMethodDescriptor().getFullMethodName())
        || !(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
            instanceof InetSocketAddress from)) {
      return handler;
    }
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onHalfClose() {
        CallerAddress.runFrom(InetAddresses.toAddrString(from.getAddress()), handler::onHalfClose);
      }
    };
  }
}
