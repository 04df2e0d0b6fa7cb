package io.leasefs.server.rpc;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.rpc.codec.ClusterCodec;
import io.leasefs.common.rpc.table.AdminRpcs;
import io.leasefs.common.rpc.table.ClusterRpcs;
import io.leasefs.common.rpc.table.LockRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.table.MirrorRpcs;
import io.leasefs.common.rpc.table.SnapshotRpcs;
import io.leasefs.common.security.Caller;
import io.leasefs.proto.v1.ClusterServiceGrpc;
import io.leasefs.proto.v1.HeartbeatRequest;
import io.leasefs.proto.v1.HeartbeatResponse;
import java.util.List;

/**
 * A master's three services on one listener. Each listener has its own instance, so that its {@link
 * MasterApi} knows which of the two advertised addresses its clients can reach.
 *
 * <p>The APIs are called on network threads and must not block. They may reply on any thread.
 */
public final class MasterServer extends RpcService {
  private static final int MAX_MESSAGE_BYTES = 16 << 20;

  private final MasterApi master;
  private final AdminApi admin;
  private final ClusterApi cluster;

  public MasterServer(MasterApi master, AdminApi admin, ClusterApi cluster) {
    super(MAX_MESSAGE_BYTES);
    this.master = master;
    this.admin = admin;
    this.cluster = cluster;
  }

  @Override
  public List<ServerServiceDefinition> services() {
    ServerServiceDefinition clusterService =
        ClusterRpcs.TABLE
            .bind(cluster)
            .addMethod(
                ClusterServiceGrpc.getHeartbeatMethod(),
                ServerStream.handler("Heartbeat", this::heartbeat))
            .build();
    AddressInterceptor addresses = new AddressInterceptor();
    return List.of(
        ServerInterceptors.intercept(MasterRpcs.TABLE.bind(master).build(), addresses),
        ServerInterceptors.intercept(LockRpcs.TABLE.bind(master).build(), addresses),
        MirrorRpcs.TABLE.bind(master).build(),
        SnapshotRpcs.TABLE.bind(master).build(),
        AdminRpcs.TABLE.bind(admin).build(),
        AdminRpcs.ACTIVITY_TABLE.bind(admin).build(),
        AdminRpcs.SPACE_TABLE.bind(admin).build(),
        AdminRpcs.CLIENTS_TABLE.bind(admin).build(),
        clusterService);
  }

  private ServerStream.Inbound<HeartbeatRequest> heartbeat(
      ServerStream<HeartbeatRequest, HeartbeatResponse> stream) {
    ClusterApi.HeartbeatStream requests =
        cluster.heartbeat(response -> stream.send(ClusterCodec.toProto(response)), stream::end);
    return new ServerStream.Inbound<>() {
      @Override
      public void accept(HeartbeatRequest request) {
        Caller.checkSender(request.getServer());
        requests.send(ClusterCodec.toModel(request));
      }

      @Override
      public void close() {
        requests.close();
      }
    };
  }
}
