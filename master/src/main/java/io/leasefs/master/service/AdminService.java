package io.leasefs.master.service;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.clients.ClientListing;
import io.leasefs.master.clients.FileHolders;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.leader.ClientEvictor;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.DrainServer;
import io.leasefs.master.log.Operation.RemoveServer;
import io.leasefs.master.reconfig.LeaseMover;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.LongRequests;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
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
import io.leasefs.server.events.EventLog;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** The admin API of one listener. Thread-safe; replies are computed on the control loop. */
public final class AdminService implements AdminApi {
  private static final long POLL_NANOS = 50_000_000;
  private static final long MAX_WAIT_NANOS = 60_000_000_000L;
  private static final int MAX_PAGE = 10_000;

  private record Check(FilePath path, String after, int limit)
      implements LongRequests.Key<List<Finding>> {
    @Override
    public String what() {
      return "the check of the files";
    }
  }

  /** The check starts again if a server stops answering, because it may have relied on that one. */
  private record Stop(Set<ServerId> stopping, List<ServerId> responsive)
      implements LongRequests.Key<Optional<String>> {
    @Override
    public String what() {
      return "the check of the servers' chunks";
    }
  }

  private record HolderSearch(FilePath path) implements LongRequests.Key<List<Caching.Holder>> {
    @Override
    public String what() {
      return "the search for cache leases";
    }
  }

  private final ControlLoop loop;
  private final ActivityService activity;
  private final Layouts layouts;
  private final EventLog events;
  private final Scheduler scheduler;
  private final LongSupplier nanos;
  private final SharedQuery<ClusterStatus> status;
  private final SharedQuery<List<NodeStatus>> nodes;
  private final SharedQuery<Space> space;

  public AdminService(
      ControlLoop loop, Layouts layouts, EventLog events, Scheduler scheduler, LongSupplier nanos) {
    this.loop = loop;
    this.activity = new ActivityService(loop);
    this.layouts = layouts;
    this.events = events;
    this.scheduler = scheduler;
    this.nanos = nanos;
    long startedNanos = nanos.getAsLong();
    LongSupplier upMillis = () -> (nanos.getAsLong() - startedNanos) / 1_000_000;
    LastReassignment reassignment = new LastReassignment(events);
    this.status =
        shared(leader -> ClusterSummary.status(leader, upMillis.getAsLong(), reassignment.find()));
    this.nodes = shared(leader -> List.copyOf(ClusterSummary.nodes(leader, layouts)));
    this.space = shared(leader -> Space.of(ClusterSummary.nodes(leader, layouts)));
  }

  @Override
  public CompletableFuture<ClusterStatus> status() {
    return status.current();
  }

  @Override
  public MastersApi masters() {
    throw new UnsupportedOperationException("a master serves MastersApi as a service of its own");
  }

  @Override
  public IdentityApi identities() {
    throw new UnsupportedOperationException("a master serves IdentityApi as a service of its own");
  }

  @Override
  public CompletableFuture<List<NodeStatus>> nodes() {
    return nodes.current();
  }

  @Override
  public CompletableFuture<Space> space() {
    return space.recent();
  }

  @Override
  public CompletableFuture<CountSpaceResponse> countSpace(CountSpaceRequest request) {
    SpaceCount.check(request);
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) ->
        leader.leaderCheck.answer(
            reply, () -> new SpaceCount(leader, request, caller, reply).start()));
  }

  @Override
  public CompletableFuture<GetActivityResponse> activity(GetActivityRequest query) {
    return activity.sample(query);
  }

  @Override
  public CompletableFuture<ListClientsResponse> listClients(ListClientsRequest query) {
    return aboutClients(listing -> listing.page(query));
  }

  @Override
  public CompletableFuture<EvictClientResponse> evictClient(EvictClientRequest request) {
    ClientEvictor.check(request);
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) -> leader.evictor.evict(request, caller, reply));
  }

  @Override
  public CompletableFuture<GetClientResponse> getClient(ClientKey client) {
    return aboutClients(listing -> listing.details(client));
  }

  @Override
  public CompletableFuture<FileHoldersResponse> fileHolders(FilePath path) {
    Optional<Identity> caller = Caller.current();
    return query(leader ->
        leader.metadata.read(view ->
            new FileHolders(
                    view, leader.clientListing(view, caller), leader.caches.listing(), caller)
                .of(path)));
  }

  private <T> CompletableFuture<T> aboutClients(Function<ClientListing, T> question) {
    Optional<Identity> caller = Caller.current();
    return query(
        leader -> leader.metadata.read(view -> question.apply(leader.clientListing(view, caller))));
  }

  @Override
  public CompletableFuture<Void> drain(ServerId server, boolean undo) {
    return updateServer(
        server,
        new DrainServer(server, undo),
        leader -> {
          leader.reconfigurations().awaitedServers().drainChanged(server);
          if (!undo) {
            leader.events.record(EventKind.SERVER_DRAINING, server, Map.of());
            leader.decommissioner.handOverLeases();
          }
        });
  }

  @Override
  public CompletableFuture<Void> removeNode(ServerId server) {
    return loop.ask(
            leader -> {
              leader.replication.prepareRemoval(server);
              return new RemoveServer(server);
            })
        .thenCompose(removal -> updateServer(server, removal, _ -> {}));
  }

  @Override
  public CompletableFuture<Void> setMaintenance(List<ServerId> servers, long durationMillis) {
    return loop.later((leader, reply) -> {
      requireKnown(leader.servers, servers);
      if (durationMillis < 0 || durationMillis > MAX_MAINTENANCE_MILLIS) {
        throw invalid(
            "maintenance must last between 0 and 7 days", "for longer, use 'leasefs node drain'");
      }
      Operation operation =
          new Operation.SetMaintenance(
              servers.stream().distinct().toList(),
              leader.expiry.majorityMillis().orElseGet(leader.clock::wallMillis),
              durationMillis);
      propose(leader.log, operation, reply, leader.decommissioner::handOverLeases);
    });
  }

  @Override
  public CompletableFuture<Optional<String>> checkStop(List<ServerId> servers) {
    return loop.later((leader, reply) -> {
      requireKnown(leader.servers, servers);
      List<ServerId> responsive =
          leader.servers.where(ServerStatus::isResponsive).stream().map(Server::id).toList();
      Stop stop = new Stop(new TreeSet<>(servers), responsive);
      serveLong(leader, stop, reply, result -> leader.tolerance.checkStop(stop.stopping, result));
    });
  }

  private static void requireKnown(ServerView servers, List<ServerId> named) {
    if (named.isEmpty()) {
      throw invalid("no chunkserver is named", "see 'leasefs node ls'");
    }
    for (ServerId server : named) {
      if (servers.find(server) == null) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND, server + ": no such chunkserver", "see 'leasefs node ls'");
      }
    }
  }

  private CompletableFuture<Void> updateServer(
      ServerId server, Operation operation, Consumer<LeaderState> onApplied) {
    return loop.later((leader, reply) -> {
      requireKnown(leader.servers, List.of(server));
      propose(leader.log, operation, reply, () -> onApplied.accept(leader));
    });
  }

  @Override
  public CompletableFuture<Void> acceptMixedFiles(FilePath path) {
    return loop.later((leader, reply) ->
        propose(leader.log, new Operation.AcceptMixedFiles(path), reply, () -> {}));
  }

  @Override
  public CompletableFuture<Void> setErasurePolicy(
      FilePath directory, Optional<ErasurePolicy> policy) {
    return loop.later((leader, reply) -> {
      policy.ifPresent(wanted -> requireServers(leader.servers, wanted.scheme()));
      propose(leader.log, new Operation.SetErasurePolicy(directory, policy), reply, () -> {});
    });
  }

  private static void requireServers(ServerView servers, ErasureScheme scheme) {
    long count = servers.where(status -> !status.isDraining()).size();
    if (count < scheme.width()) {
      throw invalid(
          scheme + " needs " + scheme.width() + " chunkservers, and the cluster has " + count,
          "add chunkservers, or choose a smaller scheme");
    }
  }

  @Override
  public CompletableFuture<List<Erasure.DirectoryPolicy>> erasurePolicies() {
    return query(leader -> leader.metadata.read(view -> view.erasurePolicies().list()));
  }

  private static void propose(
      Proposer log, Operation operation, CompletableFuture<Void> reply, Runnable onApplied) {
    log.proposeFor(
        reply,
        operation,
        _ -> {
          onApplied.run();
          reply.complete(null);
        });
  }

  @Override
  public CompletableFuture<List<LeaseStatus>> leases(Optional<ServerId> server) {
    return listLeases(server, new ChunkHandle(0), Integer.MAX_VALUE);
  }

  @Override
  public CompletableFuture<List<LeaseStatus>> leases(
      Optional<ServerId> server, ChunkHandle after, int limit) {
    return listLeases(server, after, pageSize(limit));
  }

  private CompletableFuture<List<LeaseStatus>> listLeases(
      Optional<ServerId> server, ChunkHandle after, int limit) {
    return query(leader ->
        leader.metadata.read(StateView::leases).stream()
            .filter(chunk -> chunk.compareTo(after) > 0)
            .flatMap(chunk -> ChunkInspector.lease(leader, chunk).stream())
            .filter(lease -> server.isEmpty() || lease.holder().equals(server.get()))
            .limit(limit)
            .toList());
  }

  @Override
  public CompletableFuture<Void> moveLease(ChunkHandle chunk, long version, Optional<ServerId> to) {
    return loop.later((leader, reply) -> {
      LeaseMover.move(
          leader.metadata, leader.servers, leader.reconfigurationRequests(), chunk, version, to);
      leader.leaderCheck.answer(reply, () -> reply.complete(null));
    });
  }

  @Override
  public CompletableFuture<ChunkStatus> chunk(ChunkHandle chunk) {
    return query(leader ->
        leader.metadata.read(view -> ChunkInspector.status(leader, view, chunk, layouts)));
  }

  @Override
  public CompletableFuture<List<Wait>> why(ChunkHandle chunk) {
    return query(leader -> ChunkInspector.why(leader, chunk));
  }

  @Override
  public CompletableFuture<List<Caching.Holder>> cacheHolders(FilePath path) {
    return loop.later((leader, reply) ->
        serveLong(
            leader,
            new HolderSearch(path),
            reply,
            result -> leader.caches.findHolders(path, result)));
  }

  @Override
  public CompletableFuture<List<ClientLease>> clientLeases(ClientLease.Kind kind, String after) {
    return query(leader ->
        switch (kind) {
          case DELEGATION -> leader.caches.listDelegations(after);
          case LOCK -> leader.locks.describe(listing -> listing.locks(after));
          case RANGE_LOCK -> leader.locks.describe(listing -> listing.ranges(after));
          case CACHE -> after.isEmpty() ? leader.caches.listShared() : List.of();
        });
  }

  @Override
  public CompletableFuture<Rebalance.Report> rebalance(Rebalance.Request request) {
    return query(leader -> leader.rebalance.handle(request))
        .thenCompose(answer -> answer.logged().thenApply(_ -> answer.report()));
  }

  @Override
  public CompletableFuture<Copies.Rate> copyRate() {
    return query(leader -> leader.copyPolicy.rate());
  }

  @Override
  public CompletableFuture<Copies.Rate> setCopyRate(Optional<Long> bytesPerSecond) {
    return query(leader -> leader.copyPolicy.setRate(bytesPerSecond, leader.term.withGeneration()));
  }

  @Override
  public CompletableFuture<Integer> raiseGeneration() {
    return loop.raiseGeneration();
  }

  @Override
  public CompletableFuture<FeatureLevel> finalizeUpgrade() {
    return loop.<Void>later((leader, reply) -> raiseFeatureLevel(leader, reply))
        .thenApply(_ -> FeatureLevel.NEWEST);
  }

  private static void raiseFeatureLevel(LeaderState leader, CompletableFuture<Void> reply) {
    FeatureLevel level = FeatureLevel.NEWEST;
    if (!leader.metadata.read(StateView::featureLevel).isBelow(level)) {
      leader.leaderCheck.answer(reply, () -> reply.complete(null));
      return;
    }
    ClusterSummary.upgradeRefusal(leader.features, leader.servers)
        .ifPresentOrElse(
            refusal -> leader.leaderCheck.refuse(reply, refusal),
            () -> propose(leader.log, new Operation.RaiseFeatureLevel(level), reply, () -> {}));
  }

  @Override
  public CompletableFuture<List<QuarantinedCopy>> quarantined(Optional<CopyName> after, int limit) {
    return query(leader -> {
      leader.replication.refresh();
      return leader.orphans.quarantined(after, pageSize(limit));
    });
  }

  @Override
  public CompletableFuture<Void> deleteQuarantined(CopyName copy, ReplicaId replica) {
    return query(
            leader -> {
              if (!leader.orphans.deleteQuarantined(copy, replica)) {
                throw new LeaseFsException(
                    ErrorCode.NOT_FOUND,
                    copy.chunk() + " at " + copy.server() + ": no such replica in quarantine",
                    "see 'leasefs quarantine ls'");
              }
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public CompletableFuture<List<ClusterEvent>> events(long after, int limit, long waitNanos) {
    CompletableFuture<List<ClusterEvent>> answer = new CompletableFuture<>();
    long deadline = nanos.getAsLong() + Math.max(0, Math.min(waitNanos, MAX_WAIT_NANOS));
    poll(after, pageSize(limit), deadline, answer);
    return answer;
  }

  private void poll(
      long after, int limit, long deadline, CompletableFuture<List<ClusterEvent>> answer) {
    List<ClusterEvent> found = events.after(after, limit);
    if (!found.isEmpty() || answer.isDone() || nanos.getAsLong() >= deadline) {
      answer.complete(found);
      return;
    }
    var _ = scheduler.after(POLL_NANOS, () -> poll(after, limit, deadline, answer));
  }

  @Override
  public CompletableFuture<List<Finding>> check(FilePath path, String after, int limit) {
    return loop.later((leader, reply) ->
        leader
            .caches
            .gate()
            .beforeLookup(
                Optional.empty(),
                Scope.ofPath(path),
                reply,
                () ->
                    serveLong(
                        leader,
                        new Check(path, after, limit),
                        reply,
                        page ->
                            new FileSystemCheck(leader, path, after, pageSize(limit), page)
                                .start())));
  }

  /** Starts or joins work in slices, after a quorum has confirmed that this master still leads. */
  private static <T> void serveLong(
      LeaderState leader,
      LongRequests.Key<T> key,
      CompletableFuture<T> reply,
      Consumer<CompletableFuture<T>> start) {
    leader.leaderCheck.answer(reply, () -> leader.longRequests.serve(key, reply, start));
  }

  /** Answers only after a quorum has confirmed that this master still leads. */
  private <T> CompletableFuture<T> query(Function<LeaderState, T> query) {
    return loop.alone() ? loop.ask(query) : loop.barrier().thenCompose(_ -> loop.ask(query));
  }

  private <T> SharedQuery<T> shared(Function<LeaderState, T> visit) {
    return new SharedQuery<>(
        scheduler,
        nanos,
        () ->
            query(leader ->
                new SharedQuery.Answer<T>(visit.apply(leader), leader.servers.all().size())));
  }

  private static int pageSize(int limit) {
    return Math.clamp(limit, 1, MAX_PAGE);
  }
}
