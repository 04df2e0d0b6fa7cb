package io.leasefs.master.tolerance;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.cluster.ToleranceTable;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.replication.ReplicationMonitor;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Keeps the cluster's tolerance up to date as chunks are checked. Control loop only. */
public final class ToleranceMonitor {
  private static final int STRIPES_PER_SLICE = 200;

  /** A stripe has one row, under its id. */
  private final ToleranceTable table = new ToleranceTable();

  /** Collected so that the checks of several members cost one count. */
  private final ChunkSet changedStripes = new ChunkSet();

  private final TermContext context;
  private final ReplicaPlacer placer;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicationMonitor replication;
  private final Holders holders;
  private final SlicedJob counting;

  public ToleranceMonitor(
      TermContext context,
      ReplicaPlacer placer,
      ReplicationMonitor replication,
      ReplicaHealth health) {
    this.context = context;
    this.placer = placer;
    this.metadata = context.metadata();
    this.counting = SlicedJob.untilDone(context.tasks(), this::countStripes);
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.replication = replication;
    holders = new Holders(context, health);
    replication.setListener(this::checked);
  }

  /**
   * Valid once {@link ReplicationMonitor#refresh} has returned true; empty while stripes or lost
   * replicas remain to be counted. Silence raises no checks, so each unresponsive server is taken
   * to be the worst loss.
   */
  public Optional<Tolerance> current() {
    if (!countStripes() || replicas.isSweeping()) {
      return Optional.empty();
    }
    // This includes servers whose session has just expired. They are subtracted as unresponsive.
    List<ServerId> running =
        servers.where(ServerStatus::hasReportsOnRecord).stream().map(Server::id).toList();
    Tolerance lowest = table.lowest(ofReplicas(running));
    List<ServerId> unresponsive = holders.unresponsive();
    return Optional.of(
        new Tolerance(
            Math.max(0, lowest.servers() - unresponsive.size()),
            Math.max(0, lowest.racks() - racks(unresponsive))));
  }

  /** Replies with an obstacle, if any. Visits the servers' chunks unless the counters suffice. */
  public void checkStop(Set<ServerId> stopping, CompletableFuture<Optional<String>> reply) {
    WriteCheck writes = new WriteCheck(context.settings(), servers, placer, stopping);
    if (replication.refresh()
        && writes.allowsEveryFile()
        && current()
            .filter(now -> stopping.size() <= now.servers() || racks(stopping) <= now.racks())
            .isPresent()) {
      reply.complete(Optional.empty());
    } else {
      new StopCheck(context, holders, writes, stopping, reply).run();
    }
  }

  private void checked(
      ChunkHandle chunk, @Nullable ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    Optional<Stripe> stripe = metadata.stripe(chunk);
    if (stripe.isPresent()) {
      changedStripes.add(stripe.get().id());
      counting.runLater();
    }
    if (entry == null || stripe.isPresent()) {
      table.remove(chunk);
      return;
    }
    List<ServerId> intact = holders.of(entry, reports);
    // A deleted chunk is not repaired. A complete one is not worth the lookup, as it is soon
    // purged.
    if (intact.size() < entry.active().members().size() && metadata.isDeleted(entry)) {
      table.remove(chunk);
    } else {
      table.put(chunk, ofReplicas(intact));
    }
  }

  /** Counts one slice of the changed stripes, and returns whether none is left. */
  private boolean countStripes() {
    for (int i = 0; i < STRIPES_PER_SLICE && !changedStripes.isEmpty(); i++) {
      metadata
          .stripe(changedStripes.removeFirst())
          .ifPresent(stripe -> table.put(stripe.id(), ofStripe(stripe)));
    }
    return changedStripes.isEmpty();
  }

  private Tolerance ofStripe(Stripe stripe) {
    List<List<ServerId>> members =
        metadata.read(view -> view.stripes().members(stripe.id())).stream()
            .map(holders::of)
            .toList();
    int needed = stripe.scheme().data();
    return new Tolerance(
        Redundancy.ofStripe(members, needed, ServerId::name),
        Redundancy.ofStripe(members, needed, servers::rack));
  }

  private Tolerance ofReplicas(List<ServerId> holding) {
    return new Tolerance(
        Math.max(0, holding.size() - 1), Redundancy.ofReplicas(holding, servers::rack));
  }

  private int racks(Collection<ServerId> ids) {
    return (int) ids.stream().map(servers::rack).distinct().count();
  }
}
