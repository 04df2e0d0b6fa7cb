package io.leasefs.master.replication;

import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicationPlanner.Copy;
import io.leasefs.master.replication.ReplicationPlanner.Facts;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Explains why a chunk lacks replicas, is misplaced or is still on a draining server. */
public final class RepairExplainer {
  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaFacts replicaFacts;
  private final ReplicaHealth health;
  private final RepairScheduler scheduler;
  private final ServerWatcher watcher;
  private final ReplicaPlacer placer;
  private final Misplacement misplacement;

  public RepairExplainer(
      TermContext context,
      ReplicaFacts replicaFacts,
      ReplicaHealth health,
      RepairScheduler scheduler,
      ServerWatcher watcher,
      ReplicaPlacer placer,
      Misplacement misplacement) {
    this.misplacement = misplacement;
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.replicaFacts = replicaFacts;
    this.health = health;
    this.scheduler = scheduler;
    this.watcher = watcher;
    this.placer = placer;
  }

  /** Why the chunk's replicas are not where they should be; empty if they are. */
  public Optional<Wait> explain(ChunkEntry entry) {
    return metadata
        .stripe(entry.handle())
        .flatMap(stripe -> explainStripe(entry, stripe))
        .or(() -> explainReplicas(entry))
        .or(() -> explainPlacement(entry));
  }

  private Optional<Wait> explainPlacement(ChunkEntry entry) {
    List<ChunkEntry> group = misplacement.group(entry);
    for (ChunkEntry member : group) {
      Optional<String> rack = misplacement.rackToLeave(member);
      if (rack.isPresent()) {
        String state =
            group.size() > 1 ? "its stripe depends on rack " : "all replicas are on rack ";
        boolean proceeds =
            group.stream().anyMatch(ReplicaHealth::isActive)
                || misplacement.hasTarget(member, clock.nanos());
        String next =
            proceeds ? "repair is queued" : "waiting for a chunkserver with room on another rack";
        return Optional.of(
            openEnded(entry.handle(), "misplaced: " + state + rack.get() + "; " + next));
      }
    }
    return Optional.empty();
  }

  private Optional<Wait> explainStripe(ChunkEntry entry, Stripe stripe) {
    List<ChunkEntry> missing = replicaFacts.missingFromStripe(entry.handle());
    if (missing.isEmpty()) {
      return metadata.read(view -> view.stripes().members(entry.handle())).stream()
          .filter(member -> !member.hasOwner())
          .flatMap(member -> explainReplicas(member).stream())
          .findFirst()
          .map(wait -> about(entry, "chunk " + wait.chunk() + " of its stripe is ", wait));
    }
    ErasureScheme scheme = stripe.scheme();
    String state =
        "its "
            + scheme
            + " stripe is degraded ("
            + (scheme.width() - missing.size())
            + " of "
            + scheme.width()
            + "); ";
    if (missing.size() > scheme.parity()) {
      return Optional.of(openEnded(entry.handle(), state + "a rebuild needs " + scheme.data()));
    }
    ChunkEntry lost = missing.contains(entry) ? entry : missing.getFirst();
    long now = clock.nanos();
    return Optional.of(about(entry, state, nextStep(lost, scheduler.facts(lost, now), "", now)));
  }

  private static Wait about(ChunkEntry entry, String prefix, Wait wait) {
    return new Wait(entry.handle(), prefix + wait.what(), wait.holder(), wait.untilNanos());
  }

  private Optional<Wait> explainReplicas(ChunkEntry entry) {
    ChunkHandle chunk = entry.handle();
    Map<ServerId, ReplicaReport> reports = replicas.of(chunk);
    if (health.isHealthy(entry, reports) || metadata.isDeleted(entry)) {
      return Optional.empty();
    }
    long now = clock.nanos();
    ReplicaCount count = health.count(entry, reports, now);
    Facts facts = scheduler.facts(entry, now);
    List<ServerId> intact =
        facts.members().stream()
            .filter(
                replica -> replica.health() == Health.GOOD || replica.health() == Health.DRAINING)
            .map(replica -> replica.member().server())
            .toList();
    int good = Math.min(count.good(), intact.size());
    if (good < count.goal()) {
      String state = "under-replicated (" + good + " of " + count.goal() + "); ";
      return Optional.of(
          intact.size() < count.goal()
              ? nextStep(entry, facts, state, now)
              : openEnded(chunk, state + "waiting for replica reports"));
    }
    List<ServerId> draining =
        intact.stream().filter(server -> servers.status(server).isDraining()).toList();
    if (intact.size() - draining.size() < count.goal()) {
      String state = "waiting to move off draining " + draining.getFirst() + "; ";
      return Optional.of(nextStep(entry, facts, state, now));
    }
    return count.limitedByServers()
        ? Optional.of(openEnded(chunk, describeLimit(count)))
        : Optional.empty();
  }

  private static String describeLimit(ReplicaCount count) {
    return "replication "
        + count.requested()
        + " is limited to "
        + count.goal()
        + " by the number of chunkservers: add some, or use 'leasefs setrep "
        + count.goal()
        + "'";
  }

  private Wait nextStep(ChunkEntry entry, Facts facts, String state, long now) {
    ChunkHandle chunk = entry.handle();
    Optional<ServerId> target = first(facts.learners(), Health.GOOD);
    if (target.isPresent()) {
      return new Wait(chunk, state + "copying to " + target.get(), target, -1);
    }
    Optional<ServerId> down = first(facts.members(), Health.AWAY);
    if (down.isPresent() && scheduler.addition(facts).isEmpty()) {
      return new Wait(
          chunk,
          state + down.get() + " is down; repair starts unless it returns in time",
          down,
          watcher.nanosUntilLost(down.get(), now));
    }
    Optional<ServerId> repairing = first(facts.members(), Health.REPAIRING);
    if (repairing.isPresent() && metadata.stripe(chunk).isPresent()) {
      return new Wait(
          chunk, state + "repairing corrupt blocks on " + repairing.get(), repairing, -1);
    }
    Set<ServerId> excluded = metadata.read(view -> view.stripes().excludedServers(entry));
    if (!excluded.isEmpty()) {
      String next =
          !placer.candidatesFor(entry, _ -> true).isEmpty()
              ? "repair is queued"
              : "each member needs its own chunkserver: start or add one, free space, undo a drain,"
                  + " or use 'leasefs ec clear'";
      return openEnded(chunk, state + next);
    }
    Optional<ServerId> corrupt = repairing.or(() -> first(facts.members(), Health.CORRUPT));
    if (corrupt.isPresent()) {
      return new Wait(
          chunk,
          state + "repairing corrupt blocks on " + corrupt.get() + " from the other replicas",
          corrupt,
          -1);
    }
    Set<ServerId> occupied = replicas.of(chunk).keySet();
    String next =
        !placer.candidatesFor(entry, server -> !occupied.contains(server)).isEmpty()
            ? "repair is queued"
            : "no other chunkserver can take a replica: start or add one, free space, undo a drain,"
                + " or lower the replication with 'leasefs setrep'";
    return openEnded(chunk, state + next);
  }

  private static Optional<ServerId> first(List<Copy> replicas, Health health) {
    return replicas.stream()
        .filter(replica -> replica.health() == health)
        .map(replica -> replica.member().server())
        .findFirst();
  }

  /** A wait for no server in particular, whose end is not known. */
  public static Wait openEnded(ChunkHandle chunk, String what) {
    return new Wait(chunk, what, Optional.empty(), -1);
  }
}
