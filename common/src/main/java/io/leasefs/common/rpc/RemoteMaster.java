package io.leasefs.common.rpc;

import io.grpc.Metadata;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.ClientStream;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.ClusterCodec;
import io.leasefs.common.rpc.table.AdminRpcs;
import io.leasefs.common.rpc.table.ClusterRpcs;
import io.leasefs.common.rpc.table.LockRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.table.MirrorRpcs;
import io.leasefs.common.rpc.table.SnapshotRpcs;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.ClusterServiceGrpc;
import io.leasefs.proto.v1.HeartbeatRequest;
import io.leasefs.proto.v1.HeartbeatResponse;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client of one master. Each call's deadline is the timeout plus the time that the caller
 * lets the master wait. Thread-safe; never blocks. Futures and callbacks complete on network
 * threads.
 */
public final class RemoteMaster
    implements MasterRpcs, LockRpcs, MirrorRpcs, SnapshotRpcs, AdminRpcs, ClusterRpcs {
  private static final int MAX_MESSAGE_BYTES = 16 << 20;
  private static final int READY_BYTES = 64 << 10;

  private final RemoteCalls calls;

  /**
   * Creates a client.
   *
   * @param timeoutNanos for each call
   */
  public RemoteMaster(Channels channels, ServerAddress address, long timeoutNanos) {
    this(channels, address, timeoutNanos, false);
  }

  /** With {@code staleLookups}, a master that is not the leader answers lookups too. */
  public RemoteMaster(
      Channels channels, ServerAddress address, long timeoutNanos, boolean staleLookups) {
    this(
        channels,
        address,
        timeoutNanos,
        staleLookups ? header(CallHeaders.STALE_OK, "true") : null);
  }

  /**
   * Creates a client with which a master acts for a user. An older master ignores that and applies
   * the caller's own rights; {@code whoAmI} tells.
   */
  public static RemoteMaster onBehalfOf(
      Identity user, Channels channels, ServerAddress address, long timeoutNanos) {
    return new RemoteMaster(
        channels,
        address,
        timeoutNanos,
        header(CallHeaders.ON_BEHALF_OF, user.subject().getName()));
  }

  private static Metadata header(Metadata.Key<String> key, String value) {
    Metadata headers = new Metadata();
    headers.put(key, value);
    return headers;
  }

  private RemoteMaster(
      Channels channels, ServerAddress address, long timeoutNanos, @Nullable Metadata headers) {
    this.calls =
        new RemoteCalls(
            channels, address, timeoutNanos, MAX_MESSAGE_BYTES, headers, ExpectedPeer.MASTER);
  }

  @Override
  public RemoteCalls calls() {
    return calls;
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    ClientStream<HeartbeatRequest, HeartbeatResponse> stream =
        calls.stream(
            ClusterServiceGrpc.getHeartbeatMethod(),
            READY_BYTES,
            message -> {
              Heartbeat.Response response = ClusterCodec.toModel(message);
              if (response.status() == Heartbeat.Status.WRONG_CLUSTER
                  || response.status() == Heartbeat.Status.NOT_LEADER) {
                calls.connection().resolveAgain();
              }
              responses.accept(response);
            },
            broken);
    return new HeartbeatStream() {
      @Override
      public void send(Heartbeat.Request request) {
        stream.send(ClusterCodec.toProto(request));
      }

      @Override
      public void close() {
        stream.close();
      }
    };
  }
}
