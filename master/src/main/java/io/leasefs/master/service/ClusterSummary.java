package io.leasefs.master.service;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Problem;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.replication.HealthCounts;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.FeatureGate;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the cluster status and the list of servers, at a cost independent of the chunk count. */
final class ClusterSummary {
  /** The shortest time for which clients, such as the S3 gateway, normally keep things. */
  private static final long CLIENT_RETENTION_MILLIS = 86_400_000;

  private ClusterSummary() {}

  static ClusterStatus status(
      LeaderState leader, long upMillis, Optional<ClusterEvent> lastReassignment) {
    boolean complete = leader.replication.refresh();
    return leader.metadata.read(view -> status(leader, view, complete, upMillis, lastReassignment));
  }

  private static ClusterStatus status(
      LeaderState leader,
      StateView view,
      boolean complete,
      long upMillis,
      Optional<ClusterEvent> lastReassignment) {
    int live = 0;
    int silent = 0;
    int draining = 0;
    int dead = 0;
    ServerProblems ofServers =
        new ServerProblems(
            leader.settings, leader.servers, leader.placer, view, leader.trash.evictableBytes());

    for (Server server : leader.servers.all()) {
      NodeState state = state(leader.metadata, leader.servers, server);
      ofServers.add(server, state, leader.clock.nanos());
      switch (state) {
        case LIVE -> live++;
        case SILENT -> silent++;
        case DRAINING, DRAINED -> draining++;
        case DEAD -> dead++;
      }
    }
    List<DiskReport> disks = disks(leader.servers);
    long total = disks.stream().mapToLong(DiskReport::totalBytes).sum();
    long used = total - disks.stream().mapToLong(DiskReport::freeBytes).sum();
    HealthCounts counts = leader.replication.counts();
    return new ClusterStatus(
        view.clusterId().orElse(""),
        leader.settings.version(),
        leader.settings.self(),
        leader.term.number(),
        Ordinal.index(view.lastApplied()),
        upMillis,
        complete,
        live,
        draining,
        dead,
        used,
        total,
        view.fileCount(),
        view.directoryCount(),
        view.chunkCount(),
        view.memberCount(),
        counts.underReplicatedChunks(),
        counts.staleReplicas(),
        counts.damagedReplicas(),
        counts.unavailableChunks(),
        view.leases().size(),
        view.trashCount(),
        lastReassignment,
        leader.orphans.quarantinedCount(),
        silent,
        counts.chunksLimitedByServers(),
        leader.stripes.totals(leader.replication.counts().degradedStripes()),
        counts.misplaced(),
        complete ? leader.tolerance.current() : Optional.empty(),
        slow(leader.servers),
        inMaintenance(leader.servers, leader.clock.nanos()),
        view.featureLevel().isBelow(FeatureLevel.NEWEST)
            && upgradeRefusal(leader.features, leader.servers).isEmpty(),
        leader.stripes.withoutRoom(),
        Optional.of(view.featureLevel()),
        DiskTotals.of(disks),
        problems(leader, view, ofServers),
        Optional.of(leader.expiry.millis(CLIENT_RETENTION_MILLIS)));
  }

  private static List<Problem> problems(
      LeaderState leader, StateView view, ServerProblems ofServers) {
    List<Problem> problems = new ArrayList<>(ofServers.all());
    if (leader.heap.refusesChanges()) {
      problems.add(RoomProblems.heapFull(view, leader.settings.self().name()));
    }
    for (var awaited : leader.reconfigurations().awaitedServers().all()) {
      problems.add(
          new Problem(
              Problem.Kind.CHUNKS_WAIT_FOR_SERVER,
              awaited.server().name(),
              awaited.cause(),
              awaited.command()));
    }
    problems.addAll(leader.expiry.problems());
    problems.addAll(leader.schedules.problems());
    leader.mirrors.statuses().stream()
        .flatMap(mirror -> MirrorProblems.of(mirror).stream())
        .distinct() // Both sides may be in this cluster.
        .forEach(problems::add);
    leader.trash.problem().ifPresent(problems::add);
    return problems;
  }

  private static List<DiskReport> disks(ServerView servers) {
    return servers.where(ServerStatus::isAlive).stream()
        .flatMap(server -> server.disks().stream())
        .toList();
  }

  private static List<ServerId> slow(ServerView servers) {
    return servers.where(ServerStatus::isSlow).stream().map(Server::id).toList();
  }

  private static int inMaintenance(ServerView servers, long now) {
    return servers.where(status -> status.maintenanceLeftNanos(now) > 0).size();
  }

  static List<NodeStatus> nodes(LeaderState leader, Layouts layouts) {
    long now = leader.clock.nanos();
    List<NodeStatus> nodes = new ArrayList<>();
    for (Server server : leader.servers.all()) {
      ServerStatus status = leader.servers.status(server);
      Optional<SessionId> session = status.session();
      nodes.add(
          new NodeStatus(
              server.id(),
              state(leader.metadata, leader.servers, server),
              server.endpoints(),
              layouts.address(server.endpoints()),
              server.rack(),
              session.orElse(new SessionId(0)),
              server.incarnation(),
              Math.max(0, now - server.lastContactNanos()),
              session.map(id -> Math.max(0, leader.leaseTable.endOf(id) - now)).orElse(0L),
              leader.servers.leases(server.id()),
              replicas(leader, server),
              server.freeBytes(),
              server.totalBytes(),
              server.diskIds(),
              status.maintenanceLeftNanos(now),
              status.isSlow(),
              server.release().orElse(Release.UNKNOWN),
              server.disks()));
    }
    return nodes;
  }

  /** The reports of a dead server are gone, so its replicas are those that the log still lists. */
  private static long replicas(LeaderState leader, Server server) {
    return leader.servers.status(server).hasReportsOnRecord()
        ? leader.replicas.countAt(server.id())
        : leader.metadata.read(view -> view.chunkCountAt(server.id()));
  }

  /** Why the feature level cannot rise to the newest. */
  static Optional<LeaseFsException> upgradeRefusal(FeatureGate features, ServerView servers) {
    return UpgradePolicy.refusal(FeatureLevel.NEWEST, features.peerReleases(), releases(servers));
  }

  /** All chunkservers, each with its release unless it is unreachable. */
  private static Map<ServerId, Optional<Release>> releases(ServerView servers) {
    Map<ServerId, Optional<Release>> releases = new TreeMap<>();
    for (Server server : servers.all()) {
      releases.put(
          server.id(), server.release().filter(_ -> servers.status(server.id()).isResponsive()));
    }
    return releases;
  }

  private static NodeState state(StateReads metadata, ServerView servers, Server server) {
    return servers
        .status(server)
        .nodeState(() ->
            metadata.read(view -> view.chunkCountAt(server.id())) == 0
                && servers.leases(server.id()) == 0);
  }
}
