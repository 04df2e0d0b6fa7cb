package io.leasefs.master.service;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.replication.HealthCounts;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.LeaderContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the cluster status and the list of servers, at a cost independent of the chunk count. */
final class ClusterSummary {
  private ClusterSummary() {}

  static ClusterStatus status(
      LeaderState leader, long upMillis, Optional<ClusterEvent> lastReassignment) {
    boolean complete = leader.replication().refresh();
    return leader
        .context()
        .read(view -> status(leader, view, complete, upMillis, lastReassignment));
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
    int inMaintenance = 0;
    long used = 0;
    long total = 0;
    List<DiskReport> disks = new ArrayList<>();
    for (Server server : leader.context().servers.all()) {
      switch (state(leader.context(), server)) {
        case LIVE -> live++;
        case SILENT -> silent++;
        case DRAINING, DRAINED -> draining++;
        case DEAD -> dead++;
      }
      inMaintenance += leader.context().inMaintenance(server.id()) ? 1 : 0;
      if (server.session().isPresent()) {
        used += server.totalBytes() - server.freeBytes();
        total += server.totalBytes();
        disks.addAll(server.disks());
      }
    }
    HealthCounts counts = leader.replication().counts();
    return new ClusterStatus(
        view.clusterId().orElse(""),
        leader.context().settings.version(),
        leader.context().settings.self(),
        leader.context().role().term(),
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
        leader.orphans().quarantinedCount(),
        silent,
        counts.chunksLimitedByServers(),
        leader.stripes().totals(leader.replication().counts().degradedStripes()),
        counts.misplaced(),
        complete ? leader.tolerance().current() : Optional.empty(),
        leader.context().slowServers.all().stream().sorted().toList(),
        inMaintenance,
        view.featureLevel().isBelow(FeatureLevel.NEWEST)
            && upgradeRefusal(leader.context()).isEmpty(),
        leader.stripes().withoutRoom(),
        Optional.of(view.featureLevel()),
        DiskTotals.of(disks));
  }

  static List<NodeStatus> nodes(LeaderContext context, Layouts layouts) {
    long now = context.clock.nanos();
    List<NodeStatus> nodes = new ArrayList<>();
    for (Server server : context.servers.all()) {
      Optional<SessionId> session = context.session(server.id());
      nodes.add(
          new NodeStatus(
              server.id(),
              state(context, server),
              server.endpoints(),
              layouts.address(server.endpoints()),
              server.rack(),
              session.orElse(new SessionId(0)),
              server.incarnation(),
              Math.max(0, now - server.lastContactNanos()),
              session.map(id -> Math.max(0, context.leases.endOf(id) - now)).orElse(0L),
              context.leases(server.id()),
              context.replicas.countAt(server.id()),
              server.freeBytes(),
              server.totalBytes(),
              server.diskIds(),
              context.maintenance.leftNanos(server.id(), now),
              context.slowServers.all().contains(server.id()),
              server.release().orElse(Release.UNKNOWN),
              server.disks()));
    }
    return nodes;
  }

  /** Why the feature level cannot rise to the newest. */
  static Optional<LeaseFsException> upgradeRefusal(LeaderContext context) {
    return UpgradePolicy.refusal(FeatureLevel.NEWEST, context.peerReleases(), releases(context));
  }

  /** All chunkservers, each with its release unless it is unreachable. */
  private static Map<ServerId, Optional<Release>> releases(LeaderContext context) {
    Map<ServerId, Optional<Release>> releases = new TreeMap<>();
    for (Server server : context.servers.all()) {
      releases.put(server.id(), server.release().filter(_ -> !context.suspect(server.id())));
    }
    return releases;
  }

  private static NodeState state(LeaderContext context, Server server) {
    boolean alive = context.session(server.id()).isPresent();
    if (server.draining()) {
      boolean empty =
          context.read(view -> view.chunkCountAt(server.id())) == 0
              && context.leases(server.id()) == 0;
      return empty ? NodeState.DRAINED : NodeState.DRAINING;
    }
    if (!alive) {
      return NodeState.DEAD;
    }
    return context.suspect(server.id()) || !server.isConnected()
        ? NodeState.SILENT
        : NodeState.LIVE;
  }
}
