package io.leasefs.master.replication;

import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.placement.PlacementPolicy.Candidate;
import io.leasefs.master.replication.ReplicationPlanner.Copy;
import io.leasefs.master.replication.ReplicationPlanner.Facts;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.ChunkEntry;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.ReplicaPlacer;
import java.util.List;
import java.util.Optional;

/** Tells an operator why a chunk has fewer replicas than it should. */
final class RepairExplainer {
  private final LeaderContext context;
  private final RepairScheduler scheduler;
  private final ServerWatcher servers;
  private final ReplicaPlacer placer;

  RepairExplainer(
      LeaderContext context,
      RepairScheduler scheduler,
      ServerWatcher servers,
      ReplicaPlacer placer) {
    this.context = context;
    this.scheduler = scheduler;
    this.servers = servers;
    this.placer = placer;
  }

  Optional<Wait> explain(ChunkEntry entry) {
    long now = context.clock.nanos();
    ChunkHandle chunk = entry.handle();
    Facts facts = scheduler.facts(entry, now);
    long good = facts.members().stream().filter(copy -> copy.health() == Health.GOOD).count();
    if (good >= facts.goal() || context.isDeleted(entry)) {
      return Optional.empty();
    }
    String draining =
        first(facts.members(), Health.DRAINING).isPresent()
            ? ", not counting draining servers"
            : "";
    String state = "under-replicated (" + good + " of " + facts.goal() + draining + "); ";
    Optional<ServerId> target = first(facts.learners(), Health.GOOD);
    if (target.isPresent()) {
      return Optional.of(new Wait(chunk, state + "copying to " + target.get(), target, -1));
    }
    Optional<ServerId> down = first(facts.members(), Health.AWAY);
    if (down.isPresent() && scheduler.addition(facts).isEmpty()) {
      return Optional.of(
          new Wait(
              chunk,
              state + down.get() + " is down; repair starts unless it returns in time",
              down,
              servers.nanosUntilLost(down.get(), now)));
    }
    Optional<ServerId> corrupt =
        first(facts.members(), Health.REPAIRING).or(() -> first(facts.members(), Health.CORRUPT));
    if (corrupt.isPresent()) {
      return Optional.of(
          new Wait(
              chunk,
              state + "repairing corrupt blocks on " + corrupt.get() + " from the other replicas",
              corrupt,
              -1));
    }
    List<Candidate> candidates = placer.candidates(context.replicas.of(chunk).keySet());
    String next =
        placer.choose(entry, candidates).isPresent()
            ? "repair is queued"
            : "no other chunkserver can take a replica: add one, free space, or undo a drain";
    return Optional.of(new Wait(chunk, state + next, Optional.empty(), -1));
  }

  private static Optional<ServerId> first(List<Copy> replicas, Health health) {
    return replicas.stream()
        .filter(copy -> copy.health() == health)
        .map(copy -> copy.member().server())
        .findFirst();
  }
}
