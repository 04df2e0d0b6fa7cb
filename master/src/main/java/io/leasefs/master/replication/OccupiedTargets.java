package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds a second replica for a sealed chunk when every possible target already stores one that the
 * cluster cannot use. Such replicas are otherwise kept until the chunk has two good ones.
 *
 * <p>A former replica is readmitted if possible. Otherwise one replica is discarded, which the
 * {@link RemovalGate} admits once the remaining member has verified all its blocks.
 */
public final class OccupiedTargets {
  private final StateReads metadata;
  private final ReplicaMap replicas;
  private final ReplicaFacts facts;
  private final ReplicaHealth health;

  private final Readmission readmission;
  private final MembershipLog membership;
  private final RemovalGate gate;
  private final ReplicaDeleter deleter;

  public OccupiedTargets(
      TermContext context,
      ReplicaFacts facts,
      ReplicaHealth health,
      Readmission readmission,
      MembershipLog membership,
      RemovalGate gate,
      ReplicaDeleter deleter) {
    this.metadata = context.metadata();
    this.replicas = context.replicas();
    this.facts = facts;
    this.health = health;

    this.readmission = readmission;
    this.membership = membership;
    this.gate = gate;
    this.deleter = deleter;
  }

  /** Takes the next step for a chunk whose repair has found no target. */
  void resolve(ChunkEntry entry, Predicate<ServerId> hasRoom, long now) {

    Map<ServerId, ReplicaReport> reports = replicas.of(entry.handle());
    if (!hasOneMemberLeft(entry, now)
        || reports.keySet().stream().anyMatch(id -> deleter.isDeleting(id, entry.handle()))
        || readmission.reconsider(entry, reports)) {
      return;
    }
    for (Map.Entry<ServerId, ReplicaReport> one : reports.entrySet()) {
      if (facts.isOutside(entry, one.getKey(), one.getValue()) && hasRoom.test(one.getKey())) {
        gate.delete(RemovalReason.ORPHAN_BLOCKS_REPAIR, entry, one.getKey(), one.getValue());
        return;
      }
    }
    for (Member member : entry.active().members()) {
      if (health.of(entry, member, now) == Health.BEHIND && hasRoom.test(member.server())) {
        membership.remove(entry, member, RemovalReason.INCOMPLETE_BLOCKS_REPAIR);
        return;
      }
    }
  }

  /**
   * Takes the next step for a lost member of a stripe that has found no target. The other members
   * keep their excess replicas until it is rebuilt, and those may occupy every free server. One is
   * removed once the replica that stays has been verified.
   */
  void freeServerInStripe(ChunkEntry lost, Predicate<ServerId> isNeeded) {
    List<ChunkEntry> stripe = metadata.read(view -> view.stripes().members(lost.handle()));
    if (stripe.stream().anyMatch(one -> membership.isBusy(one.handle()))) {
      return;
    }
    for (ChunkEntry other : stripe) {
      List<Member> usable =
          other.active().members().stream().filter(one -> health.isUsable(other, one)).toList();
      if (usable.size() < 2 || health.goal(other) > 1 || ReplicaHealth.isActive(other)) {
        continue;
      }
      for (Member excess : usable.reversed()) {
        if (isNeeded.test(excess.server())) {
          membership.remove(other, excess, RemovalReason.EXCESS_BLOCKS_REBUILD);
          return;
        }
      }
    }
  }

  /** Whether a chunk at rest has one usable member, and no other can be expected to recover. */
  private boolean hasOneMemberLeft(ChunkEntry entry, long now) {
    if (ReplicaHealth.isActive(entry) || health.goal(entry) < 2) {
      return false;
    }
    List<Member> left =
        entry.active().members().stream()
            .filter(member -> !health.of(entry, member, now).needsReplacement())
            .toList();
    return left.size() == 1 && health.isUsable(entry, left.getFirst());
  }
}
