package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.CachingCodec;
import io.leasefs.common.rpc.codec.CopiesCodec;
import io.leasefs.common.rpc.codec.ErasureCodec;
import io.leasefs.common.rpc.codec.MasterCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.RebalanceCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.AcceptMixedFilesRequest;
import io.leasefs.proto.v1.ActivityServiceGrpc;
import io.leasefs.proto.v1.AdminServiceGrpc;
import io.leasefs.proto.v1.CacheHoldersRequest;
import io.leasefs.proto.v1.CacheHoldersResponse;
import io.leasefs.proto.v1.CheckRequest;
import io.leasefs.proto.v1.CheckResponse;
import io.leasefs.proto.v1.CheckStopRequest;
import io.leasefs.proto.v1.CheckStopResponse;
import io.leasefs.proto.v1.ChunkRequest;
import io.leasefs.proto.v1.ClientLeasesRequest;
import io.leasefs.proto.v1.ClientLeasesResponse;
import io.leasefs.proto.v1.ClientsServiceGrpc;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.DeleteQuarantinedRequest;
import io.leasefs.proto.v1.DirectoryPolicyProto;
import io.leasefs.proto.v1.DrainRequest;
import io.leasefs.proto.v1.ErasurePoliciesRequest;
import io.leasefs.proto.v1.EventsRequest;
import io.leasefs.proto.v1.EventsResponse;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.FileHoldersRequest;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.FinalizeUpgradeRequest;
import io.leasefs.proto.v1.FinalizeUpgradeResponse;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.GetClientRequest;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.GetCopyRateRequest;
import io.leasefs.proto.v1.LeasesRequest;
import io.leasefs.proto.v1.LeasesResponse;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import io.leasefs.proto.v1.MoveLeaseRequest;
import io.leasefs.proto.v1.NodesRequest;
import io.leasefs.proto.v1.NodesResponse;
import io.leasefs.proto.v1.QuarantinedRequest;
import io.leasefs.proto.v1.QuarantinedResponse;
import io.leasefs.proto.v1.RaiseGenerationRequest;
import io.leasefs.proto.v1.RaiseGenerationResponse;
import io.leasefs.proto.v1.RebalanceRequest;
import io.leasefs.proto.v1.RemoveNodeRequest;
import io.leasefs.proto.v1.SetCopyRateRequest;
import io.leasefs.proto.v1.SetMaintenanceRequest;
import io.leasefs.proto.v1.SpaceRequest;
import io.leasefs.proto.v1.SpaceResponse;
import io.leasefs.proto.v1.SpaceServiceGrpc;
import io.leasefs.proto.v1.StatusRequest;
import io.leasefs.proto.v1.WhyRequest;
import io.leasefs.proto.v1.WhyResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each unary method of {@link AdminApi}; see {@link MethodTable}. */
public interface AdminRpcs extends AdminApi {
  MethodTable<AdminApi> TABLE =
      new MethodTable<>(AdminServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  MethodTable<AdminApi> ACTIVITY_TABLE =
      new MethodTable<>(ActivityServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);
  MethodTable<AdminApi> SPACE_TABLE =
      new MethodTable<>(SpaceServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);
  MethodTable<AdminApi> CLIENTS_TABLE =
      new MethodTable<>(ClientsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  RemoteCalls calls();

  @Override
  default MastersApi masters() {
    return new MastersRpcs(calls());
  }

  @Override
  default IdentityApi identities() {
    return new IdentityRpcs(calls());
  }

  Rpc<StatusRequest, ClusterStatus> STATUS =
      TABLE.add(
          AdminServiceGrpc.getStatusMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.status(),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<ClusterStatus> status() {
    return STATUS.call(calls(), StatusRequest.getDefaultInstance());
  }

  Rpc<NodesRequest, List<NodeStatus>> NODES =
      TABLE.add(
          AdminServiceGrpc.getNodesMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.nodes(),
          nodes ->
              NodesResponse.newBuilder().addAllNodes(each(nodes, MasterCodec::toProto)).build(),
          response -> each(response.getNodesList(), MasterCodec::toModel));

  @Override
  default CompletableFuture<List<NodeStatus>> nodes() {
    return NODES.call(calls(), NodesRequest.getDefaultInstance());
  }

  Rpc<SpaceRequest, Space> SPACE =
      TABLE.add(
          AdminServiceGrpc.getSpaceMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.space(),
          space ->
              SpaceResponse.newBuilder()
                  .setTotalBytes(space.totalBytes())
                  .setFreeBytes(space.freeBytes())
                  .build(),
          response -> new Space(response.getTotalBytes(), response.getFreeBytes()));

  @Override
  default CompletableFuture<Space> space() {
    return SPACE.call(calls(), SpaceRequest.getDefaultInstance());
  }

  Rpc<CountSpaceRequest, CountSpaceResponse> COUNT_SPACE =
      SPACE_TABLE.add(SpaceServiceGrpc.getCountSpaceMethod(), Access.CLIENTS, AdminApi::countSpace);

  @Override
  default CompletableFuture<CountSpaceResponse> countSpace(CountSpaceRequest request) {
    return COUNT_SPACE.call(calls(), request);
  }

  Rpc<GetActivityRequest, GetActivityResponse> GET_ACTIVITY =
      ACTIVITY_TABLE.add(
          ActivityServiceGrpc.getGetActivityMethod(), Access.CLIENTS, AdminApi::activity);

  @Override
  default CompletableFuture<GetActivityResponse> activity(GetActivityRequest query) {
    return GET_ACTIVITY.call(calls(), query);
  }

  Rpc<ListClientsRequest, ListClientsResponse> LIST_CLIENTS =
      CLIENTS_TABLE.add(
          ClientsServiceGrpc.getListClientsMethod(), Access.CLIENTS, AdminApi::listClients);

  @Override
  default CompletableFuture<ListClientsResponse> listClients(ListClientsRequest query) {
    return LIST_CLIENTS.call(calls(), query);
  }

  Rpc<EvictClientRequest, EvictClientResponse> EVICT_CLIENT =
      CLIENTS_TABLE.add(
          ClientsServiceGrpc.getEvictClientMethod(),
          Access.ADMINS.withAudit(),
          AdminApi::evictClient);

  @Override
  default CompletableFuture<EvictClientResponse> evictClient(EvictClientRequest request) {
    return EVICT_CLIENT.call(calls(), request, request.getWaitNanos());
  }

  Rpc<GetClientRequest, GetClientResponse> GET_CLIENT =
      CLIENTS_TABLE.add(
          ClientsServiceGrpc.getGetClientMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.getClient(new ClientKey(request.getClient())));

  @Override
  default CompletableFuture<GetClientResponse> getClient(ClientKey client) {
    return GET_CLIENT.call(
        calls(), GetClientRequest.newBuilder().setClient(client.value()).build());
  }

  Rpc<FileHoldersRequest, FileHoldersResponse> FILE_HOLDERS =
      CLIENTS_TABLE.add(
          ClientsServiceGrpc.getFileHoldersMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.fileHolders(new FilePath(request.getPath())));

  @Override
  default CompletableFuture<FileHoldersResponse> fileHolders(FilePath path) {
    return FILE_HOLDERS.call(calls(), FileHoldersRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<DrainRequest, Void> DRAIN =
      TABLE.addVoid(
          AdminServiceGrpc.getDrainMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.drain(new ServerId(request.getServer()), request.getUndo()));

  @Override
  default CompletableFuture<Void> drain(ServerId server, boolean undo) {
    return DRAIN.call(
        calls(), DrainRequest.newBuilder().setServer(server.name()).setUndo(undo).build());
  }

  Rpc<SetMaintenanceRequest, Void> SET_MAINTENANCE =
      TABLE.addVoid(
          AdminServiceGrpc.getSetMaintenanceMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) ->
              admin.setMaintenance(
                  each(request.getServersList(), ServerId::new), request.getDurationMillis()));

  @Override
  default CompletableFuture<Void> setMaintenance(List<ServerId> servers, long durationMillis) {
    return SET_MAINTENANCE.call(
        calls(),
        SetMaintenanceRequest.newBuilder()
            .addAllServers(each(servers, ServerId::name))
            .setDurationMillis(durationMillis)
            .build());
  }

  Rpc<CheckStopRequest, Optional<String>> CHECK_STOP =
      TABLE.add(
          AdminServiceGrpc.getCheckStopMethod(),
          Access.ADMINS,
          (admin, request) -> admin.checkStop(each(request.getServersList(), ServerId::new)),
          obstacle ->
              obstacle
                  .map(text -> CheckStopResponse.newBuilder().setObstacle(text).build())
                  .orElse(CheckStopResponse.getDefaultInstance()),
          response ->
              response.hasObstacle() ? Optional.of(response.getObstacle()) : Optional.empty());

  @Override
  default CompletableFuture<Optional<String>> checkStop(List<ServerId> servers) {
    return CHECK_STOP.call(
        calls(),
        CheckStopRequest.newBuilder().addAllServers(each(servers, ServerId::name)).build(),
        CHECK_STOP_WAIT_NANOS);
  }

  Rpc<RemoveNodeRequest, Void> REMOVE_NODE =
      TABLE.addVoid(
          AdminServiceGrpc.getRemoveNodeMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.removeNode(new ServerId(request.getServer())));

  @Override
  default CompletableFuture<Void> removeNode(ServerId server) {
    return REMOVE_NODE.call(
        calls(), RemoveNodeRequest.newBuilder().setServer(server.name()).build());
  }

  @Override
  default CompletableFuture<List<LeaseStatus>> leases(Optional<ServerId> server) {
    return leases(server, LeasesRequest.newBuilder());
  }

  @Override
  default CompletableFuture<List<LeaseStatus>> leases(
      Optional<ServerId> server, ChunkHandle after, int limit) {
    return leases(server, LeasesRequest.newBuilder().setAfter(after.value()).setLimit(limit));
  }

  Rpc<LeasesRequest, List<LeaseStatus>> LEASES =
      TABLE.add(
          AdminServiceGrpc.getLeasesMethod(),
          Access.ADMINS,
          (admin, request) -> {
            Optional<ServerId> server =
                optional(request.hasServer(), request.getServer(), ServerId::new);
            return request.hasLimit()
                ? admin.leases(server, new ChunkHandle(request.getAfter()), request.getLimit())
                : admin.leases(server);
          },
          leases ->
              LeasesResponse.newBuilder().addAllLeases(each(leases, MasterCodec::toProto)).build(),
          response -> each(response.getLeasesList(), MasterCodec::toModel));

  private CompletableFuture<List<LeaseStatus>> leases(
      Optional<ServerId> server, LeasesRequest.Builder request) {
    server.ifPresent(value -> request.setServer(value.name()));
    return LEASES.call(calls(), request.build());
  }

  Rpc<MoveLeaseRequest, Void> MOVE_LEASE =
      TABLE.addVoid(
          AdminServiceGrpc.getMoveLeaseMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) ->
              admin.moveLease(
                  new ChunkHandle(request.getChunk()),
                  request.getVersion(),
                  optional(request.hasTo(), request.getTo(), ServerId::new)));

  @Override
  default CompletableFuture<Void> moveLease(
      ChunkHandle chunk, long version, Optional<ServerId> to) {
    MoveLeaseRequest.Builder request =
        MoveLeaseRequest.newBuilder().setChunk(chunk.value()).setVersion(version);
    to.ifPresent(server -> request.setTo(server.name()));
    return MOVE_LEASE.call(calls(), request.build());
  }

  Rpc<ChunkRequest, ChunkStatus> CHUNK =
      TABLE.add(
          AdminServiceGrpc.getChunkMethod(),
          Access.ADMINS,
          (admin, request) -> admin.chunk(new ChunkHandle(request.getChunk())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<ChunkStatus> chunk(ChunkHandle chunk) {
    return CHUNK.call(calls(), ChunkRequest.newBuilder().setChunk(chunk.value()).build());
  }

  Rpc<WhyRequest, List<Wait>> WHY =
      TABLE.add(
          AdminServiceGrpc.getWhyMethod(),
          Access.ADMINS,
          (admin, request) -> admin.why(new ChunkHandle(request.getChunk())),
          waits -> WhyResponse.newBuilder().addAllWaits(each(waits, MasterCodec::toProto)).build(),
          response -> each(response.getWaitsList(), MasterCodec::toModel));

  @Override
  default CompletableFuture<List<Wait>> why(ChunkHandle chunk) {
    return WHY.call(calls(), WhyRequest.newBuilder().setChunk(chunk.value()).build());
  }

  Rpc<EventsRequest, List<ClusterEvent>> EVENTS =
      TABLE.add(
          AdminServiceGrpc.getEventsMethod(),
          Access.ADMINS,
          (admin, request) ->
              admin.events(request.getAfter(), request.getLimit(), request.getWaitNanos()),
          events ->
              EventsResponse.newBuilder().addAllEvents(each(events, ProtoCodec::toProto)).build(),
          response -> each(response.getEventsList(), ProtoCodec::toModel));

  @Override
  default CompletableFuture<List<ClusterEvent>> events(long after, int limit, long waitNanos) {
    // Without these flags, a master of release 0.7 leaves out those kinds of events.
    return EVENTS.call(
        calls(),
        EventsRequest.newBuilder()
            .setAfter(after)
            .setLimit(limit)
            .setWaitNanos(waitNanos)
            .setSnapshotEvents(true)
            .setClientLeaseEvents(true)
            .setRemovalEvents(true)
            .setEvictionEvents(true)
            .build(),
        waitNanos);
  }

  Rpc<CheckRequest, List<Finding>> CHECK =
      TABLE.add(
          AdminServiceGrpc.getCheckMethod(),
          Access.ADMINS,
          (admin, request) ->
              admin.check(new FilePath(request.getPath()), request.getAfter(), request.getLimit()),
          findings ->
              CheckResponse.newBuilder()
                  .addAllFindings(each(findings, MasterCodec::toProto))
                  .build(),
          response -> each(response.getFindingsList(), MasterCodec::toModel));

  @Override
  default CompletableFuture<List<Finding>> check(FilePath path, String after, int limit) {
    return CHECK.call(
        calls(),
        CheckRequest.newBuilder().setPath(path.text()).setAfter(after).setLimit(limit).build());
  }

  Rpc<RaiseGenerationRequest, Integer> RAISE_GENERATION =
      TABLE.add(
          AdminServiceGrpc.getRaiseGenerationMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.raiseGeneration(),
          generation -> RaiseGenerationResponse.newBuilder().setGeneration(generation).build(),
          RaiseGenerationResponse::getGeneration);

  @Override
  default CompletableFuture<Integer> raiseGeneration() {
    return RAISE_GENERATION.call(calls(), RaiseGenerationRequest.getDefaultInstance());
  }

  Rpc<FinalizeUpgradeRequest, FeatureLevel> FINALIZE_UPGRADE =
      TABLE.add(
          AdminServiceGrpc.getFinalizeUpgradeMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.finalizeUpgrade(),
          level -> FinalizeUpgradeResponse.newBuilder().setFeatureLevel(level.number()).build(),
          response -> new FeatureLevel(response.getFeatureLevel()));

  @Override
  default CompletableFuture<FeatureLevel> finalizeUpgrade() {
    return FINALIZE_UPGRADE.call(calls(), FinalizeUpgradeRequest.getDefaultInstance());
  }

  Rpc<QuarantinedRequest, List<QuarantinedCopy>> QUARANTINED =
      TABLE.add(
          AdminServiceGrpc.getQuarantinedMethod(),
          Access.ADMINS,
          (admin, request) ->
              admin.quarantined(
                  request.getAfterServer().isEmpty()
                      ? Optional.empty()
                      : Optional.of(
                          new AdminApi.CopyName(
                              new ServerId(request.getAfterServer()),
                              new ChunkHandle(request.getAfterChunk()))),
                  request.getLimit()),
          copies ->
              QuarantinedResponse.newBuilder()
                  .addAllCopies(each(copies, MasterCodec::toProto))
                  .build(),
          response -> each(response.getCopiesList(), MasterCodec::toModel));

  @Override
  default CompletableFuture<List<QuarantinedCopy>> quarantined(
      Optional<CopyName> after, int limit) {
    QuarantinedRequest.Builder request = QuarantinedRequest.newBuilder().setLimit(limit);
    after.ifPresent(
        copy -> request.setAfterServer(copy.server().name()).setAfterChunk(copy.chunk().value()));
    return QUARANTINED.call(calls(), request.build());
  }

  Rpc<AcceptMixedFilesRequest, Void> ACCEPT_MIXED_FILES =
      TABLE.addVoid(
          AdminServiceGrpc.getAcceptMixedFilesMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.acceptMixedFiles(new FilePath(request.getPath())));

  @Override
  default CompletableFuture<Void> acceptMixedFiles(FilePath path) {
    return ACCEPT_MIXED_FILES.call(
        calls(), AcceptMixedFilesRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<DeleteQuarantinedRequest, Void> DELETE_QUARANTINED =
      TABLE.addVoid(
          AdminServiceGrpc.getDeleteQuarantinedMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) ->
              admin.deleteQuarantined(
                  new AdminApi.CopyName(
                      new ServerId(request.getServer()), new ChunkHandle(request.getChunk())),
                  new ReplicaId(request.getReplica())));

  @Override
  default CompletableFuture<Void> deleteQuarantined(CopyName copy, ReplicaId replica) {
    return DELETE_QUARANTINED.call(
        calls(),
        DeleteQuarantinedRequest.newBuilder()
            .setServer(copy.server().name())
            .setChunk(copy.chunk().value())
            .setReplica(replica.value())
            .build());
  }

  Rpc<CacheHoldersRequest, List<Caching.Holder>> CACHE_HOLDERS =
      TABLE.add(
          AdminServiceGrpc.getCacheHoldersMethod(),
          Access.ADMINS,
          (admin, request) -> admin.cacheHolders(new FilePath(request.getPath())),
          holders ->
              CacheHoldersResponse.newBuilder()
                  .addAllHolders(each(holders, CachingCodec::toProto))
                  .build(),
          response -> each(response.getHoldersList(), CachingCodec::toModel));

  @Override
  default CompletableFuture<List<Caching.Holder>> cacheHolders(FilePath path) {
    return CACHE_HOLDERS.call(
        calls(), CacheHoldersRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<ClientLeasesRequest, List<ClientLease>> CLIENT_LEASES =
      TABLE.add(
          AdminServiceGrpc.getClientLeasesMethod(),
          Access.ADMINS,
          (admin, request) ->
              admin.clientLeases(CachingCodec.KIND.toModel(request.getKind()), request.getAfter()),
          leases ->
              ClientLeasesResponse.newBuilder()
                  .addAllLeases(each(leases, CachingCodec::toProto))
                  .build(),
          response -> each(response.getLeasesList(), CachingCodec::toModel));

  @Override
  default CompletableFuture<List<ClientLease>> clientLeases(ClientLease.Kind kind, String after) {
    return CLIENT_LEASES.call(
        calls(),
        ClientLeasesRequest.newBuilder()
            .setKind(CachingCodec.KIND.toProto(kind))
            .setAfter(after)
            .build());
  }

  Rpc<RebalanceRequest, Rebalance.Report> REBALANCE =
      TABLE.add(
          AdminServiceGrpc.getRebalanceMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.rebalance(RebalanceCodec.toModel(request)),
          RebalanceCodec::toProto,
          RebalanceCodec::toModel);

  @Override
  default CompletableFuture<Rebalance.Report> rebalance(Rebalance.Request request) {
    return REBALANCE.call(calls(), RebalanceCodec.toProto(request));
  }

  Rpc<GetCopyRateRequest, Copies.Rate> GET_COPY_RATE =
      TABLE.add(
          AdminServiceGrpc.getGetCopyRateMethod(),
          Access.ADMINS,
          (admin, request) -> admin.copyRate(),
          CopiesCodec::toProto,
          CopiesCodec::toModel);

  @Override
  default CompletableFuture<Copies.Rate> copyRate() {
    return GET_COPY_RATE.call(calls(), GetCopyRateRequest.getDefaultInstance());
  }

  Rpc<SetCopyRateRequest, Copies.Rate> SET_COPY_RATE =
      TABLE.add(
          AdminServiceGrpc.getSetCopyRateMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) ->
              admin.setCopyRate(
                  request.hasBytesPerSecond()
                      ? Optional.of(request.getBytesPerSecond())
                      : Optional.empty()),
          CopiesCodec::toProto,
          CopiesCodec::toModel);

  @Override
  default CompletableFuture<Copies.Rate> setCopyRate(Optional<Long> bytesPerSecond) {
    SetCopyRateRequest.Builder request = SetCopyRateRequest.newBuilder();
    bytesPerSecond.ifPresent(request::setBytesPerSecond);
    return SET_COPY_RATE.call(calls(), request.build());
  }

  Rpc<DirectoryPolicyProto, Void> SET_ERASURE_POLICY =
      TABLE.addVoid(
          AdminServiceGrpc.getSetErasurePolicyMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) ->
              admin.setErasurePolicy(
                  new FilePath(request.getDirectory()), ErasureCodec.policy(request)));

  @Override
  default CompletableFuture<Void> setErasurePolicy(
      FilePath directory, Optional<ErasurePolicy> policy) {
    return SET_ERASURE_POLICY.call(calls(), ErasureCodec.toProto(directory, policy));
  }

  Rpc<ErasurePoliciesRequest, List<Erasure.DirectoryPolicy>> ERASURE_POLICIES =
      TABLE.add(
          AdminServiceGrpc.getErasurePoliciesMethod(),
          Access.ADMINS,
          (admin, request) -> admin.erasurePolicies(),
          ErasureCodec::toProto,
          ErasureCodec::toModel);

  @Override
  default CompletableFuture<List<Erasure.DirectoryPolicy>> erasurePolicies() {
    return ERASURE_POLICIES.call(calls(), ErasurePoliciesRequest.getDefaultInstance());
  }
}
