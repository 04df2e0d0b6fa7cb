package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.LockApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.NodeSearch;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.MasterPlugin.Host;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Everything that the overview page shows, at a cost independent of the number of files. */
final class Overview {
  private static final int MAX_SECONDS = 3600;

  /** One more than the page shows, so that it can detect a truncated list. */
  private static final int MAX_ROWS = 101;

  private static final int PROBLEM_ROWS = 50;

  /**
   * @param nodes the chunkservers that the request selected
   * @param matchingNodes how many match the filter, regardless of the limit
   * @param holders the chunkservers that appear in {@code lanes}
   */
  record View(
      long now,
      long ttlMillis,
      long heartbeatMillis,
      boolean allowFaults,
      ClusterStatus status,
      ClusterHealth health,
      List<NodeStatus> nodes,
      int matchingNodes,
      List<NodeStatus> holders,
      List<Lane> lanes,
      List<ClientLanes.Row> clientLanes,
      Map<ServerId, List<Long>> renewals,
      List<Recorder.EventLine> events,
      Optional<SampleWriter.Progress> writer,
      List<LockApi.LockStatus> locks,
      Rebalance.Report rebalance,
      List<MirrorApi.Status> mirrors,
      Optional<Samples.Space> space) {}

  /** {@code next} is the {@code cursor} parameter of the following page, if there may be one. */
  record Problems(List<AdminApi.Finding> findings, Optional<FilePath> next) {}

  private final Host host;
  private final Leader leader;
  private final Recorder recorder;
  private final FailoverActions actions;
  private final Timeline timeline;
  private final History history;

  Overview(Host host, Leader leader, Recorder recorder, FailoverActions actions, History history) {
    this.history = history;
    this.host = host;
    this.leader = leader;
    this.recorder = recorder;
    this.actions = actions;
    this.timeline = new Timeline(leader, recorder, host.terms());
  }

  /**
   * Parameters: {@code seconds} of history, and the {@code path} of the selected file. {@code
   * nodeFilter} selects chunkservers, and {@code nodeLimit} returns only so many of them, those
   * with problems first. {@code client} limits the leases of clients to those of one id.
   */
  View get(AdminRequest request) {
    int seconds = request.number("seconds", 60, MAX_SECONDS);
    Optional<FilePath> selected = request.parameter("path").map(FilePath::parse);
    String filter = request.parameter("nodeFilter").orElse("");
    int limit = request.number("nodeLimit", 0, Integer.MAX_VALUE);
    AdminApi admin = leader.admin();
    ClusterStatus status = await(admin.status());
    recorder.catchUp(status.term());
    List<NodeStatus> nodes = await(admin.nodes());
    long now = host.wallMillis().getAsLong();
    long since = now - seconds * 1000L;
    List<Lane> lanes = timeline.lanes(selected, since, now);
    Map<ServerId, List<Long>> renewals = new TreeMap<>();
    for (Lane.Bar bar : lanes.isEmpty() ? List.<Lane.Bar>of() : lanes.getFirst().bars()) {
      renewals.computeIfAbsent(bar.holder(), holder -> recorder.renewals().since(holder, since));
    }
    List<NodeStatus> matching =
        nodes.stream().filter(node -> NodeSearch.matches(node, filter)).toList();
    Set<ServerId> holders =
        lanes.stream()
            .flatMap(lane -> lane.bars().stream())
            .map(Lane.Bar::holder)
            .collect(Collectors.toSet());
    return new View(
        now,
        host.terms().ttlNanos() / 1_000_000,
        host.terms().heartbeatNanos() / 1_000_000,
        host.allowFaults(),
        status,
        ScheduleProblems.withPaths(ClusterHealth.of(status, masters()), leader.files()),
        limit == 0 ? matching : NodeSearch.problemsFirst(matching).stream().limit(limit).toList(),
        matching.size(),
        nodes.stream().filter(node -> holders.contains(node.server())).toList(),
        lanes,
        recorder.clientLanes(since, request.parameter("client")),
        renewals,
        recorder.events(),
        actions.progress(),
        await(leader.files().listLocks("", MAX_ROWS)),
        await(admin.rebalance(Rebalance.Request.STATUS)),
        await(leader.files().listMirrors()),
        history.space());
  }

  /** One page of what {@code fsck} finds. Separate from {@link #get}, because it visits files. */
  static Problems problems(LeaseFs client, AdminRequest request) {
    List<AdminApi.Finding> findings =
        LeaseFs.join(
            client
                .admin()
                .check(FilePath.ROOT, request.parameter("cursor").orElse(""), PROBLEM_ROWS));
    return new Problems(
        findings,
        findings.size() < PROBLEM_ROWS ? Optional.empty() : Optional.of(findings.getLast().path()));
  }

  /** Separate from {@link #get}, because it needs no leader. */
  List<MastersApi.MasterStatus> masters() {
    return await(host.masters().list());
  }

  /** Separate from {@link #get}, because it visits every cache lease. */
  List<Caching.Holder> cacheHolders() {
    return await(leader.admin().cacheHolders(FilePath.ROOT)).stream()
        .sorted(Comparator.comparingInt(Caching.Holder::leases).reversed())
        .limit(MAX_ROWS)
        .toList();
  }
}
