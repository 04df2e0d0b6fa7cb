package io.leasefs.server.metrics;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.FeatureLevel;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gauges of the whole cluster. Only the leader exports them, so that a follower never reports
 * outdated numbers. Thread-safe.
 */
public final class ClusterMetrics {
  private static final Logger logger = LoggerFactory.getLogger(ClusterMetrics.class);
  private static final long TIMEOUT_SECONDS = 2;

  private record Snapshot(
      ClusterStatus status,
      List<NodeStatus> nodes,
      Rebalance.Report rebalance,
      List<MasterStatus> masters,
      List<MirrorApi.Status> mirrors) {}

  private record Family(MultiGauge gauge, Function<Snapshot, Stream<MultiGauge.Row<?>>> rows) {}

  private final MeterRegistry registry;
  private final AdminApi admin;
  private final MastersApi group;
  private final MirrorApi mirrors;
  private final List<Family> families = new ArrayList<>();

  public ClusterMetrics(
      MeterRegistry registry, AdminApi admin, MastersApi group, MirrorApi mirrors) {
    this.registry = registry;
    this.admin = admin;
    this.group = group;
    this.mirrors = mirrors;
    addMirrorGauges();
    total("files", "files", ClusterStatus::files);
    total("directories", "directories", ClusterStatus::folders);
    total("chunks", "chunks", ClusterStatus::chunks);
    total(
        "chunks.under.replicated", "chunks with too few replicas", ClusterStatus::underReplicated);
    total("chunks.unavailable", "chunks that cannot be read", ClusterStatus::unavailable);
    total("replicas", "replicas", ClusterStatus::replicas);
    total("replicas.corrupt", "replicas that failed a checksum", ClusterStatus::damaged);
    total("replicas.stale", "replicas of an old version", ClusterStatus::stale);
    total("replicas.quarantined", "replicas in quarantine", ClusterStatus::quarantined);
    total("leases", "chunk leases", ClusterStatus::leasesHeld);
    total("term", "Raft term of the leader", ClusterStatus::term);
    total(
        "feature.level",
        "feature level of the cluster",
        now -> now.featureLevel().orElse(FeatureLevel.INITIAL).number());
    total("stripes", "erasure coded stripes", now -> now.erasure().stripes());
    total("chunks.misplaced", "chunks that depend on one rack", now -> now.misplaced().chunks());
    total("stripes.misplaced", "stripes that depend on one rack", now -> now.misplaced().stripes());
    total("stripes.degraded", "stripes that lack a member", now -> now.erasure().degradedStripes());
    total(
        "stripes.converting",
        "stripes being encoded or dissolved",
        now -> now.erasure().convertingStripes());
    total(
        "stripes.without.room",
        "stripes that wait for room to convert back",
        ClusterStatus::stripesWithoutRoom);
    total("erasure.data.bytes", "length of the coded chunks", now -> now.erasure().dataBytes());
    total(
        "erasure.stored.bytes",
        "coded chunks with their parity",
        now -> now.erasure().storedBytes());
    total(
        "erasure.waiting.bytes",
        "bytes under a policy that are still replicated",
        now -> now.erasure().waitingBytes());
    rebalance("running", "1 during a rebalancing run", run -> run.state().isActive() ? 1 : 0);
    rebalance("moved.bytes", "bytes moved by the latest run", Rebalance.Report::movedBytes);
    rebalance("remaining.bytes", "estimated bytes left to move", Rebalance.Report::remainingBytes);
    perServer("up", "1 while the server has a session", node -> node.leaseLeftNanos() > 0 ? 1 : 0);
    perServer(
        "drained",
        "1 if the server can be stopped",
        node -> node.state() == NodeState.DRAINED ? 1 : 0);
    perServer(
        "disks.failed",
        "disks that are out of service",
        node -> DiskTotals.of(node.diskReports()).failed());
    perServer(
        "scrub.age.seconds",
        "longest time for which a disk has completed no scrub",
        node ->
            node.diskReports().stream()
                .filter(disk -> !disk.failed())
                .mapToLong(disk -> disk.details().scrubAgeSeconds())
                .max()
                .orElse(0));
    perServer(
        "maintenance.seconds",
        "time left in maintenance",
        node -> node.maintenanceLeftNanos() / 1e9);
    perServer("slow", "1 if it is much slower than its peers", node -> node.slow() ? 1 : 0);
    perServer("capacity.bytes", "size of the server's disks", NodeStatus::totalBytes);
    perServer("free.bytes", "free space on the server's disks", NodeStatus::freeBytes);
    perServer(
        "heartbeat.age.seconds", "time since the last heartbeat", node -> node.silentNanos() / 1e9);
    family(
        "cluster.server.max.feature.level",
        "highest feature level that the server supports; 0 if unknown",
        now ->
            now.nodes.stream()
                .map(node ->
                    MultiGauge.Row.of(
                        Tags.of(
                            "server", node.server().name(), "version", node.release().version()),
                        node.release().maxLevel().number())));
    family(
        "cluster.tolerable.losses",
        "disks, servers or racks that can be lost without losing data",
        now -> now.status.tolerance().stream().flatMap(ClusterMetrics::rows));
    family(
        "cluster.problems",
        "problems and warnings that the status lists",
        ClusterMetrics::problems);
    single(
        "cluster.elections.last.hour",
        "elections among the masters in the last hour",
        now -> ClusterHealth.of(now.status, now.masters).electionsLastHour());
    family(
        "cluster.master.free.bytes",
        "free space on the disk of the master's log",
        now ->
            now.masters.stream()
                .filter(master -> master.vitals().totalBytes() > 0)
                .map(master ->
                    MultiGauge.Row.of(
                        Tags.of("master", master.id().name()), master.vitals().freeBytes())));
    single(
        "cluster.racks",
        "racks that have a chunkserver",
        now -> now.nodes.stream().map(NodeStatus::rack).distinct().count());
    family(
        "cluster.servers",
        "chunkservers by state",
        now ->
            Stream.of(NodeState.values())
                .map(state ->
                    MultiGauge.Row.of(
                        Tags.of("state", state.name().toLowerCase(Locale.ROOT)),
                        now.nodes.stream().filter(node -> node.state() == state).count())));
  }

  /** Fetches current values from the master, and removes the series if it does not answer. */
  public synchronized void refresh() {
    Optional<Snapshot> now = snapshot();
    for (Family family : families) {
      family.gauge.register(now.stream().flatMap(family.rows).toList(), /* overwrite= */ true);
    }
  }

  private Optional<Snapshot> snapshot() {
    try {
      var status = admin.status();
      var nodes = admin.nodes();
      var rebalance = admin.rebalance(Rebalance.Request.STATUS);
      var masters = group.list();
      var mirrored = mirrors.listMirrors();
      CompletableFuture.allOf(status, nodes, rebalance, masters, mirrored)
          .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .join();
      return Optional.of(
          new Snapshot(
              status.join(), nodes.join(), rebalance.join(), masters.join(), mirrored.join()));
    } catch (CompletionException e) {
      logger.debug("no cluster metrics: this master is not serving", e);
      return Optional.empty();
    }
  }

  private static Stream<MultiGauge.Row<?>> rows(Tolerance tolerance) {
    return Stream.of(
        MultiGauge.Row.of(Tags.of("domain", "disk"), tolerance.disks()),
        MultiGauge.Row.of(Tags.of("domain", "server"), tolerance.servers()),
        MultiGauge.Row.of(Tags.of("domain", "rack"), tolerance.racks()));
  }

  private static Stream<MultiGauge.Row<?>> problems(Snapshot now) {
    List<Problem.Kind> found =
        ClusterHealth.of(now.status, now.masters).problems().stream().map(Problem::kind).toList();
    return Stream.of(Problem.Kind.values())
        .map(kind ->
            MultiGauge.Row.of(Tags.of("kind", kind.text()), Collections.frequency(found, kind)));
  }

  private void total(String name, String description, Function<ClusterStatus, Number> value) {
    single("cluster." + name, description, now -> value.apply(now.status));
  }

  private void rebalance(
      String name, String description, Function<Rebalance.Report, Number> value) {
    single(
        "rebalance." + name,
        description,
        now -> now.rebalance.dryRun() ? 0 : value.apply(now.rebalance));
  }

  private void single(String name, String description, Function<Snapshot, Number> value) {
    family(name, description, now -> Stream.of(MultiGauge.Row.of(Tags.empty(), value.apply(now))));
  }

  private void perServer(String name, String description, Function<NodeStatus, Number> value) {
    family(
        "cluster.server." + name,
        description,
        now ->
            now.nodes.stream()
                .map(node ->
                    MultiGauge.Row.of(Tags.of("server", node.server().name()), value.apply(node))));
  }

  private void addMirrorGauges() {
    perMirror("lag.seconds", "age of the last complete round", one -> one.lagMillis() / 1e3);
    perMirror(
        "round",
        "number of the last complete round",
        one -> one.state().lastRound().map(MirrorApi.Round::number).orElse(0L));
    perMirror(
        "remaining.bytes",
        "bytes that the present round is known to have left",
        one -> one.report().map(MirrorApi.Report::bytesLeft).orElse(0L));
    perMirror(
        "report.age.seconds", "time since the mirror reported", one -> one.silentNanos() / 1e9);
    perMirror("writable", "1 if clients may write", one -> one.writable() ? 1 : 0);
    perMirror("lease.seconds", "length of the site lease", one -> one.state().leaseNanos() / 1e9);
    perMirror(
        "lease.remaining.seconds",
        "time left of the site lease",
        one -> one.remainingNanos() / 1e9);
  }

  private void perMirror(
      String name, String description, Function<MirrorApi.Status, Number> value) {
    family(
        "mirror." + name,
        description,
        now -> now.mirrors.stream().map(one -> MultiGauge.Row.of(tags(one), value.apply(one))));
  }

  /** Every user may read the metrics, so the directory is not a tag. */
  private static Tags tags(MirrorApi.Status mirror) {
    MirrorApi.State state = mirror.state();
    return Tags.of("pair", state.pair(), "side", state.role().name().toLowerCase(Locale.ROOT));
  }

  private void family(
      String name, String description, Function<Snapshot, Stream<MultiGauge.Row<?>>> rows) {
    MultiGauge gauge =
        MultiGauge.builder("leasefs." + name).description(description).register(registry);
    families.add(new Family(gauge, rows));
  }
}
