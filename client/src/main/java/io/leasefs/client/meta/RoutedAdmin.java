package io.leasefs.client.meta;

import io.leasefs.client.edge.Futures;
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
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Sends administrative requests to the leader, with retries. */
public final class RoutedAdmin implements AdminApi {
  private static final int LEASE_PAGE = 1_000;

  private final MasterRouter router;
  private final Executor callbacks;

  public RoutedAdmin(MasterRouter router, Executor callbacks) {
    this.router = router;
    this.callbacks = callbacks;
  }

  <T> CompletableFuture<T> ask(
      String what, long waitNanos, Function<AdminApi, CompletableFuture<T>> request) {
    return Futures.completeOn(callbacks, router.askAdmin(what, waitNanos, request));
  }

  private CompletableFuture<Void> remove(
      String what, Function<AdminApi, CompletableFuture<Void>> request) {
    return Futures.completeOn(callbacks, router.removeByAdmin(what, request));
  }

  @Override
  public CompletableFuture<ClusterStatus> status() {
    return ask("status", 0, admin -> admin.status().thenApply(RoutedAdmin::checked));
  }

  private static ClusterStatus checked(ClusterStatus status) {
    OldClusters.refuseRelease(status.leader(), status.version());
    return status;
  }

  @Override
  public MastersApi masters() {
    return new RoutedMasters(this);
  }

  @Override
  public IdentityApi identities() {
    return new RoutedIdentities(this);
  }

  @Override
  public CompletableFuture<List<NodeStatus>> nodes() {
    return ask("list of nodes", 0, AdminApi::nodes);
  }

  @Override
  public CompletableFuture<Space> space() {
    return ask("free space", 0, AdminApi::space);
  }

  @Override
  public CompletableFuture<CountSpaceResponse> countSpace(CountSpaceRequest request) {
    return ask("report on the space", 0, admin -> admin.countSpace(request));
  }

  @Override
  public CompletableFuture<GetActivityResponse> activity(GetActivityRequest query) {
    return ask("activity of the clients", 0, admin -> admin.activity(query));
  }

  @Override
  public CompletableFuture<ListClientsResponse> listClients(ListClientsRequest query) {
    return ask("list of clients", 0, admin -> admin.listClients(query));
  }

  @Override
  public CompletableFuture<EvictClientResponse> evictClient(EvictClientRequest request) {
    return ask(
        "eviction of client " + request.getClient(),
        request.getWaitNanos(),
        admin -> admin.evictClient(request));
  }

  @Override
  public CompletableFuture<GetClientResponse> getClient(ClientKey client) {
    return ask("client " + client, 0, admin -> admin.getClient(client));
  }

  @Override
  public CompletableFuture<FileHoldersResponse> fileHolders(FilePath path) {
    return ask("holders of " + path, 0, admin -> admin.fileHolders(path));
  }

  @Override
  public CompletableFuture<Void> drain(ServerId server, boolean undo) {
    return ask("drain " + server, 0, admin -> admin.drain(server, undo));
  }

  @Override
  public CompletableFuture<Void> setMaintenance(List<ServerId> servers, long durationMillis) {
    return ask("maintenance", 0, admin -> admin.setMaintenance(servers, durationMillis));
  }

  @Override
  public CompletableFuture<Optional<String>> checkStop(List<ServerId> servers) {
    return ask(
        "check whether nodes can stop", CHECK_STOP_WAIT_NANOS, admin -> admin.checkStop(servers));
  }

  @Override
  public CompletableFuture<Void> removeNode(ServerId server) {
    return remove("removal of " + server, admin -> admin.removeNode(server));
  }

  @Override
  public CompletableFuture<List<LeaseStatus>> leases(Optional<ServerId> server) {
    return Futures.completeOn(callbacks, remainingLeases(server, new ArrayList<>()));
  }

  @Override
  public CompletableFuture<List<LeaseStatus>> leases(
      Optional<ServerId> server, ChunkHandle after, int limit) {
    return ask("list of leases", 0, admin -> admin.leases(server, after, limit));
  }

  private CompletableFuture<List<LeaseStatus>> remainingLeases(
      Optional<ServerId> server, List<LeaseStatus> found) {
    ChunkHandle after = found.isEmpty() ? new ChunkHandle(0) : found.get(found.size() - 1).chunk();
    return router
        .askAdmin("list of leases", 0, admin -> admin.leases(server, after, LEASE_PAGE))
        .thenCompose(page -> {
          found.addAll(page);
          return page.size() == LEASE_PAGE
              ? remainingLeases(server, found)
              : CompletableFuture.completedFuture(found);
        });
  }

  @Override
  public CompletableFuture<ChunkStatus> chunk(ChunkHandle chunk) {
    return ask("chunk " + chunk, 0, admin -> admin.chunk(chunk));
  }

  @Override
  public CompletableFuture<List<Wait>> why(ChunkHandle chunk) {
    return ask("why " + chunk, 0, admin -> admin.why(chunk));
  }

  @Override
  public CompletableFuture<List<ClusterEvent>> events(long after, int limit, long waitNanos) {
    return ask("events", waitNanos, admin -> admin.events(after, limit, waitNanos));
  }

  @Override
  public CompletableFuture<List<Finding>> check(FilePath path, String after, int limit) {
    return ask("check of " + path, 0, admin -> admin.check(path, after, limit));
  }

  @Override
  public CompletableFuture<Integer> raiseGeneration() {
    return ask("raise the generation", 0, AdminApi::raiseGeneration);
  }

  @Override
  public CompletableFuture<FeatureLevel> finalizeUpgrade() {
    return ask("finalize the upgrade", 0, AdminApi::finalizeUpgrade);
  }

  @Override
  public CompletableFuture<List<QuarantinedCopy>> quarantined(Optional<CopyName> after, int limit) {
    return ask("list of quarantined replicas", 0, admin -> admin.quarantined(after, limit));
  }

  @Override
  public CompletableFuture<Void> acceptMixedFiles(FilePath path) {
    return ask("acceptance of the files in " + path, 0, admin -> admin.acceptMixedFiles(path));
  }

  @Override
  public CompletableFuture<Void> deleteQuarantined(CopyName copy, ReplicaId replica) {
    return remove(
        "deletion of the replica of " + copy.chunk() + " at " + copy.server(),
        admin -> admin.deleteQuarantined(copy, replica));
  }

  @Override
  public CompletableFuture<Void> moveLease(ChunkHandle chunk, long version, Optional<ServerId> to) {
    return ask("move of the lease of " + chunk, 0, admin -> admin.moveLease(chunk, version, to));
  }

  @Override
  public CompletableFuture<List<Caching.Holder>> cacheHolders(FilePath path) {
    return ask("cache leases of " + path, 0, admin -> admin.cacheHolders(path));
  }

  @Override
  public CompletableFuture<List<ClientLease>> clientLeases(ClientLease.Kind kind, String after) {
    return ask("leases of clients", 0, admin -> admin.clientLeases(kind, after));
  }

  @Override
  public CompletableFuture<Rebalance.Report> rebalance(Rebalance.Request request) {
    return ask("rebalance", 0, admin -> admin.rebalance(request));
  }

  @Override
  public CompletableFuture<Copies.Rate> copyRate() {
    return ask("copy rate", 0, AdminApi::copyRate);
  }

  @Override
  public CompletableFuture<Copies.Rate> setCopyRate(Optional<Long> bytesPerSecond) {
    return ask("set copy rate", 0, admin -> admin.setCopyRate(bytesPerSecond));
  }

  @Override
  public CompletableFuture<Void> setErasurePolicy(
      FilePath directory, Optional<ErasurePolicy> policy) {
    return ask(
        "erasure coding policy of " + directory,
        0,
        admin -> admin.setErasurePolicy(directory, policy));
  }

  @Override
  public CompletableFuture<List<Erasure.DirectoryPolicy>> erasurePolicies() {
    return ask("erasure coding policies", 0, AdminApi::erasurePolicies);
  }
}
