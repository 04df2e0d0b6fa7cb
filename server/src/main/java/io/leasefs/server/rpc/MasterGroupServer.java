package io.leasefs.server.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.table.IdentityRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.table.MastersRpcs;
import io.leasefs.proto.v1.AnnounceResponse;
import io.leasefs.proto.v1.HeartbeatResponse;
import io.leasefs.proto.v1.HeartbeatStatusProto;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Adds group administration, leader hints and follower reads to a master's listener. */
public final class MasterGroupServer extends RpcService {

  private static final Set<String> FOLLOWER_READS =
      Set.of(
          "Greet",
          "Stat",
          "List",
          "Usage",
          "GetQuota",
          "Layout",
          "ListTrash",
          "ListVersions",
          "ListChanges");

  private final MasterServer master;
  private final MastersApi group;
  private final IdentityApi identities;
  private final ServerServiceDefinition staleReads;
  private final Supplier<LeaseFsException> notLeader;
  private final Supplier<List<ServerAddress>> members;

  /**
   * Wraps the services of one listener.
   *
   * @param staleReads answers lookups from local state
   * @param notLeader replaces every NOT_LEADER error; its hint, if any, is the leader's address
   * @param members the addresses of the group's masters, which clients get when they announce
   *     themselves
   */
  public MasterGroupServer(
      MasterServer master,
      MastersApi group,
      IdentityApi identities,
      MasterApi staleReads,
      Supplier<LeaseFsException> notLeader,
      Supplier<List<ServerAddress>> members) {
    super(master.maxMessageBytes());
    this.master = master;
    this.group = group;
    this.identities = identities;
    this.staleReads = MasterRpcs.TABLE.bind(staleReads).build();
    this.notLeader = notLeader;
    this.members = members;
  }

  @Override
  public List<ServerServiceDefinition> services() {
    ServerInterceptor routing = this::route;
    return Stream.concat(
            master.services().stream(),
            Stream.of(
                MastersRpcs.TABLE.bind(group).build(), IdentityRpcs.TABLE.bind(identities).build()))
        .map(service -> ServerInterceptors.intercept(service, routing))
        .toList();
  }

  @SuppressWarnings("unchecked") // both handlers belong to the same method
  private <Q, R> ServerCall.Listener<Q> route(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    ServerMethodDefinition<?, ?> stale =
        headers.containsKey(CallHeaders.STALE_OK) && FOLLOWER_READS.contains(Methods.name(method))
            ? staleReads.getMethod(method.getFullMethodName())
            : null;
    ServerCallHandler<Q, R> handler =
        stale == null ? next : (ServerCallHandler<Q, R>) stale.getServerCallHandler();
    return handler.startCall(new Hinting<>(call), headers);
  }

  private final class Hinting<Q, R> extends SimpleForwardingServerCall<Q, R> {
    Hinting(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    @SuppressWarnings("unchecked") // R is the type of the message
    public void sendMessage(R message) {
      super.sendMessage(
          switch (message) {
            case HeartbeatResponse response -> (R) hinted(response);
            case AnnounceResponse response -> (R) withMembers(response);
            default -> message;
          });
    }

    private AnnounceResponse withMembers(AnnounceResponse response) {
      AnnounceResponse.Builder builder = response.toBuilder();
      members.get().forEach(member -> builder.addMasters(ProtoCodec.toProto(member)));
      return builder.build();
    }

    private HeartbeatResponse hinted(HeartbeatResponse response) {
      String leader =
          response.getStatus() == HeartbeatStatusProto.HEARTBEAT_STATUS_NOT_LEADER
              ? notLeader.get().hint()
              : null;
      return leader == null
          ? response
          : response.toBuilder()
              .setLeaderHint(ProtoCodec.toProto(ServerAddress.parse(leader)))
              .build();
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (StatusMapper.isNotLeader(status, trailers)) {
        StatusMapper.Closing closing =
            StatusMapper.toStatus(notLeader.get(), Methods.name(getMethodDescriptor()));
        super.close(closing.status(), closing.trailers());
      } else {
        super.close(status, trailers);
      }
    }
  }
}
