package io.leasefs.server.rpc;

import com.google.protobuf.Empty;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.codec.CallHeaders;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A chunkserver's identity. Callers name the intended server in request headers, and a call meant
 * for another server is refused before it is read. This detects reused IP addresses; it is not
 * authentication. Calls without these headers are accepted.
 *
 * @param cluster supplies the cluster id; empty until the server has joined a cluster
 * @param hosts the hosts that this server advertises
 */
public record ServerIdentity(ServerId name, Supplier<String> cluster, List<String> hosts)
    implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String meant = otherServer(headers);
    return meant == null
        ? next.startCall(call, headers)
        : refuse(
            call,
            Status.UNAVAILABLE.withDescription(
                "chunkserver " + name + " answered instead of " + meant));
  }

  private @Nullable String otherServer(Metadata headers) {
    String meantCluster = headers.get(CallHeaders.CLUSTER);
    if (meantCluster != null) {
      String own = CallHeaders.encode(cluster.get());
      if (!own.isEmpty() && !own.equals(meantCluster)) {
        return "a server of cluster " + meantCluster;
      }
    }
    String server = headers.get(CallHeaders.SERVER);
    if (server != null) {
      return server.equals(CallHeaders.encode(name.name())) ? null : server;
    }
    String host = headers.get(CallHeaders.HOST);
    return host == null || hosts.stream().anyMatch(host::equalsIgnoreCase) ? null : host;
  }

  /**
   * Answers calls to services other than those offered, which were meant for another kind of
   * server.
   */
  static HandlerRegistry refuseOtherServices(List<String> offered) {
    return new HandlerRegistry() {
      @Override
      public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
          String method, @Nullable String authority) {
        String service = MethodDescriptor.extractFullServiceName(method);
        if (service == null || offered.contains(service)) {
          return null;
        }
        MethodDescriptor.Marshaller<Empty> unread =
            ProtoUtils.marshaller(Empty.getDefaultInstance());
        return ServerMethodDefinition.create(
            MethodDescriptor.newBuilder(unread, unread)
                .setType(MethodDescriptor.MethodType.UNKNOWN)
                .setFullMethodName(method)
                .build(),
            (call, headers) ->
                refuse(
                    call, Status.UNIMPLEMENTED.withDescription("another kind of server answered")));
      }
    };
  }

  private static <Q, R> ServerCall.Listener<Q> refuse(ServerCall<Q, R> call, Status status) {
    Metadata trailers = new Metadata();
    trailers.put(CallHeaders.MISDIRECTED, "true");
    call.close(status, trailers);
    return new ServerCall.Listener<>() {};
  }
}
