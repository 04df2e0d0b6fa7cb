package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.RackSizes;
import io.leasefs.master.placement.SpaceNeed;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicationPlanner.Copy;
import io.leasefs.master.replication.ReplicationPlanner.Facts;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Describes a chunk in the terms that {@link ReplicationPlanner} decides on. */
public final class RepairFacts {
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaFacts replicaFacts;
  private final ReplicaPlacer placer;
  private final ReplicaHealth health;
  private final LearnerTracker learners;
  private final MembershipLog membership;
  private final Misplacement misplacement;

  public RepairFacts(
      TermContext context,
      ReplicaFacts replicaFacts,
      ReplicaPlacer placer,
      ReplicaHealth health,
      LearnerTracker learners,
      MembershipLog membership,
      Misplacement misplacement) {
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.replicaFacts = replicaFacts;
    this.placer = placer;
    this.health = health;
    this.learners = learners;
    this.membership = membership;
    this.misplacement = misplacement;
  }

  Facts of(ChunkEntry entry, ReplicaMoves moves, long now) {
    List<Copy> members = new ArrayList<>();
    for (Member member : entry.active().members()) {
      members.add(
          new Copy(
              member, health.of(entry, member, now), servers.status(member.server()).isDraining()));
    }
    List<Copy> copying = new ArrayList<>();
    for (Learner learner : entry.learners()) {
      copying.add(
          new Copy(
              learner.member(),
              learners.isViable(entry, learner, now) ? Health.GOOD : Health.LOST));
    }
    // Listing servers is costly, and the planner needs them only to dispose of a damaged member.
    boolean damaged = members.stream().anyMatch(copy -> copy.health() == Health.DAMAGED);
    int goal = Math.max(1, health.goal(entry));
    moves.markSource(entry, members, copying);
    if (entry.isSealed() && members.size() > goal) {
      sortForRemoval(entry, goal, members);
    }
    return new Facts(
        entry.handle(),
        needsAnotherRack(entry, moves, goal, members, copying, now) ? goal + 1 : goal,
        ControlSettings.minReplicas(goal),
        entry.isSealed(),
        entry.pending().isPresent(),
        members,
        copying,
        damaged ? takers(entry) : Set.of(),
        replicaFacts.spareMembers(entry.handle()));
  }

  /**
   * A misplaced chunk gets one more replica on a better rack, and then loses its excess. Members of
   * a stripe move one at a time, so that each move is an improvement.
   */
  private boolean needsAnotherRack(
      ChunkEntry entry,
      ReplicaMoves moves,
      int goal,
      List<Copy> members,
      List<Copy> copying,
      long now) {
    if (members.size() != goal
        || !members.stream().allMatch(RepairFacts::isGood)
        || misplacement.rackToLeave(entry).isEmpty()) {
      return false;
    }
    if (!copying.isEmpty()) {
      return copying.stream()
          .filter(RepairFacts::isGood)
          .map(this::rack)
          .anyMatch(misplacement.betterRacks(entry));
    }
    return misplacement.group(entry).stream()
            .allMatch(one -> isAtRest(one) && !moves.isBusy(one.handle()))
        && misplacement.hasTarget(entry, now);
  }

  private boolean isAtRest(ChunkEntry entry) {
    List<Member> members = entry.active().members();
    return !ReplicaHealth.isActive(entry)
        && members.size() == health.goal(entry)
        && members.stream().allMatch(member -> health.isUsable(entry, member));
  }

  /**
   * Puts last a member that is unconfirmed, else one on the rack that has most of the chunk and its
   * stripe for its size, else a readmitted one, else the fullest. A member that was away may have
   * unknown bad blocks, so a stripe keeps the newest one of each member on any rack.
   */
  private void sortForRemoval(ChunkEntry entry, int goal, List<Copy> members) {
    record Rank(
        Copy copy,
        boolean unconfirmed,
        boolean superseded,
        int onRack,
        boolean readmitted,
        double load) {}
    boolean coded = metadata.stripe(entry.handle()).isPresent() && health.goal(entry) == 1;
    List<String> racks = new ArrayList<>(misplacement.racksOfOtherMembers(entry));
    members.stream().filter(RepairFacts::isGood).map(this::rack).forEach(racks::add);
    RackSizes sizes = placer.rackSizes(entry);
    List<Rank> ranks = new ArrayList<>();
    for (Copy copy : members) {
      ServerId server = copy.member().server();
      // The log appends a readmitted replica, so it follows the one that replaced it.
      boolean readmitted = hasNewer(members.subList(0, ranks.size()), copy);
      ranks.add(
          new Rank(
              copy,
              !health.isUsable(entry, copy.member()),
              coded && hasNewer(members, copy),
              sizes.crowding(rack(copy), Collections.frequency(racks, rack(copy)), goal),
              readmitted,
              placer.load(server, -membership.leavingBytes(server))));
    }
    ranks.sort(
        Comparator.comparing(Rank::unconfirmed)
            .thenComparing(Rank::superseded)
            .thenComparingInt(Rank::onRack)
            .thenComparing(Rank::readmitted)
            .thenComparingDouble(Rank::load));
    members.clear();
    ranks.forEach(rank -> members.add(rank.copy()));
  }

  private static boolean hasNewer(List<Copy> others, Copy copy) {
    return others.stream()
        .anyMatch(other -> other.member().replica().value() > copy.member().replica().value());
  }

  private String rack(Copy copy) {
    return placer.rack(copy.member().server());
  }

  /**
   * The chunk's own servers that have room, and at least one other if there is one. Leaves out
   * those where an orphan must be deleted first.
   */
  private Set<ServerId> takers(ChunkEntry entry) {
    if (entry.active().members().stream().noneMatch(member -> canSend(entry, member))) {
      return Set.of(); // no replica makes room for a copy that cannot be made
    }
    Set<ServerId> occupied = occupied(entry);
    Set<ServerId> takers = servers(placer.sample(occupied.size() + 1, SpaceNeed.NONE));
    occupied.stream().filter(server -> placer.candidate(server).isPresent()).forEach(takers::add);
    replicas
        .of(entry.handle())
        .forEach((server, report) -> {
          // A replica that only a full disk has stopped is intact, and must not make room for a
          // copy. One on a failed disk may never resume.
          boolean resumes =
              report.state() == Heartbeat.ReplicaState.DAMAGED
                  && !report.condemned()
                  && !report.mendable()
                  && !replicaFacts.hasFailedDisk(server, report.disk());
          if (resumes || entry.active().memberAt(server).isEmpty()) {
            takers.remove(server);
          }
        });
    return takers;
  }

  private boolean canSend(ChunkEntry entry, Member member) {
    return health.isUsable(entry, member) && !servers.status(member.server()).isUnreachable();
  }

  /** The servers that have a replica of the chunk, according to the log or to their reports. */
  Set<ServerId> occupied(ChunkEntry entry) {
    Set<ServerId> occupied = new TreeSet<>(ServerWatcher.loggedServers(entry));
    occupied.addAll(replicas.of(entry.handle()).keySet());
    return occupied;
  }

  static Set<ServerId> servers(List<Candidate> candidates) {
    Set<ServerId> servers = new HashSet<>();
    candidates.forEach(candidate -> servers.add(candidate.server()));
    return servers;
  }

  private static boolean isGood(Copy copy) {
    return copy.health() == Health.GOOD;
  }
}
