package io.leasefs.master.log.ratis;

import com.google.common.reflect.AbstractInvocationHandler;
import com.google.common.reflect.Reflection;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Optional;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * Names the sender's cluster in each Raft request, and refuses the requests of other clusters.
 *
 * <p>All clusters have the same Raft group id and the same names for their masters. The cluster's
 * id travels in a protobuf field that Ratis does not define, so masters of release 0.7 ignore it. A
 * request without the field is accepted, because its sender is one of those or has not learnt its
 * cluster yet. A refusal is no Raft reply, so neither side adopts the other's term. Thread-safe.
 */
final class ClusterStamp {
  private static final int FIELD = 9800;

  private final ReplicatedState state;
  private final Optional<String> ofDirectory;
  private volatile Optional<String> ofLog = Optional.empty();

  /**
   * @param ofDirectory stands in for the id in the log, until that has been replayed
   */
  ClusterStamp(ReplicatedState state, Optional<String> ofDirectory) {
    this.state = state;
    this.ofDirectory = ofDirectory;
  }

  private Optional<String> cluster() {
    if (ofLog.isEmpty()) {
      state.read(view -> view.clusterId()).ifPresent(id -> ofLog = Optional.of(id));
    }
    return ofLog.or(() -> ofDirectory);
  }

  @SuppressWarnings("unchecked") // A message's builder builds messages of the same type.
  <M extends Message> M addTo(M request) {
    Optional<String> cluster = cluster();
    if (cluster.isEmpty()) {
      return request;
    }
    var id =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFromUtf8(cluster.get()));
    var fields = UnknownFieldSet.newBuilder().addField(FIELD, id.build());
    return (M) request.toBuilder().setUnknownFields(fields.build()).build();
  }

  /** The transport as Ratis should call it. An appender bypasses it, and calls {@link #addTo}. */
  GrpcServices addedBy(GrpcServices transport) {
    return intercept(GrpcServices.class, transport, this::addTo);
  }

  /** The server as the transport should call it. */
  RaftServer checkedBy(RaftServer server) {
    return intercept(RaftServer.class, server, this::check);
  }

  private Message check(Message request) throws IOException {
    for (ByteString id : request.getUnknownFields().getField(FIELD).getLengthDelimitedList()) {
      String sender = id.toStringUtf8();
      if (!cluster().orElse(sender).equals(sender)) {
        throw new IOException(
            "this Raft port belongs to another cluster than " + sender + "; correct 'peers'");
      }
    }
    return request;
  }

  interface Filter {
    Message apply(Message request) throws IOException;
  }

  /** Passes the request of each call to {@code target} through the filter. */
  static <T> T intercept(Class<T> type, T target, Filter filter) {
    return Reflection.newProxy(
        type,
        new AbstractInvocationHandler() {
          @Override
          protected @Nullable Object handleInvocation(
              Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
            if (arguments.length > 0 && arguments[0] instanceof Message request) {
              arguments[0] = filter.apply(request);
            }
            try {
              return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
              throw e.getTargetException();
            }
          }
        });
  }
}
