package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.RemovalReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which replicas of a chunk to add or remove. Pure. Each removal must also pass the {@link
 * io.leasefs.master.gc.RemovalGate}.
 */
public final class ReplicationPlanner {
  /** Longer than a chunkserver's back-off after a failed copy, so that every source is tried. */
  private static final long SOURCE_TURN_NANOS = 15_000_000_000L;

  /**
   * Draining never lowers a replication target below this, even if the cluster's default is lower.
   */
  private static final int DRAIN_FLOOR = 3;

  /** The condition of one replica. */
  public enum Health {
    GOOD,
    /** Good, but on a draining server or being moved. */
    DRAINING,
    /** Its server is down and may return. */
    AWAY,
    /** Its server has been down for too long. */
    LOST,
    /** Has corrupt blocks, which are being fetched from other replicas. */
    REPAIRING,
    /**
     * Block repair is overdue. It may hold the only good copy of other blocks, so it is removed
     * only after it has been replaced.
     */
    CORRUPT,
    /** Missing or untrustworthy. */
    DAMAGED,
    /** Has not confirmed data that it should have; the rest may be intact. */
    BEHIND;

    /** Whether the replica cannot be expected to become good again. */
    boolean needsReplacement() {
      return switch (this) {
        case GOOD, DRAINING, AWAY, REPAIRING -> false;
        case LOST, CORRUPT, DAMAGED, BEHIND -> true;
      };
    }
  }

  /** A replica, its condition, and whether its server is being drained. */
  public record Copy(Member member, Health health, boolean drained) {
    public Copy(Member member, Health health) {
      this(member, health, /* drained= */ false);
    }
  }

  /**
   * The state of a chunk.
   *
   * @param goal replicas wanted
   * @param least fewest replicas that allow writes
   * @param moving whether a reconfiguration is pending
   * @param members if there are too many, the last good one is removed
   * @param takers servers that could store a new replica, including those of current members
   * @param spareMembers how many more members its stripe can lose; negative if it cannot be rebuilt
   */
  public record Facts(
      ChunkHandle chunk,
      int goal,
      int least,
      boolean sealed,
      boolean moving,
      List<Copy> members,
      List<Copy> learners,
      Set<ServerId> takers,
      int spareMembers) {}

  /** One action. */
  public sealed interface Step {
    ChunkHandle chunk();
  }

  /**
   * Add a replica.
   *
   * @param good the number of replicas to copy from; fewer is more urgent, and with none the chunk
   *     is rebuilt
   * @param without servers that already have a member or learner
   */
  public record AddCopy(ChunkHandle chunk, int good, Set<ServerId> without) implements Step {}

  /** Remove a replica from the log; it is then deleted as an orphan. */
  public record DropCopy(ChunkHandle chunk, Member member, RemovalReason reason) implements Step {}

  /** Start a new version of an open chunk without this member. */
  public record LeaveOut(ChunkHandle chunk, Member member) implements Step {}

  /** Steps for one chunk, at most one of each kind. */
  public List<Step> plan(Facts facts) {
    List<Step> steps = new ArrayList<>();
    int staying = count(facts.members(), Health.GOOD);
    int draining = count(facts.members(), Health.DRAINING);
    int away = count(facts.members(), Health.AWAY) + count(facts.members(), Health.REPAIRING);
    int copying = count(facts.learners(), Health.GOOD);
    int good = staying + draining;
    // Wait for briefly absent replicas, unless writes are already blocked.
    int expected = staying + copying + (good + copying >= facts.least() ? away : 0);
    if (good > 0 && expected < facts.goal()) {
      steps.add(new AddCopy(facts.chunk(), good, servers(facts)));
    }
    // A stripe waits for a briefly absent member too, unless it could survive no further loss.
    if (good + copying == 0
        && facts.spareMembers() >= 0
        && (away == 0 || facts.spareMembers() == 0)) {
      steps.add(new AddCopy(facts.chunk(), 0, servers(facts)));
    }
    if (isCopiedInPart(facts)) {
      keepIntactBlocks(facts, steps);
    }
    for (Copy learner : facts.learners()) {
      if (learner.health() != Health.GOOD && learner.health() != Health.AWAY) {
        steps.add(new DropCopy(facts.chunk(), learner.member(), RemovalReason.FAILED_COPY));
        return steps;
      }
      if (!facts.moving() && staying >= facts.goal()) {
        steps.add(new DropCopy(facts.chunk(), learner.member(), RemovalReason.UNNEEDED_COPY));
        return steps;
      }
    }
    if (facts.sealed() && !facts.moving()) {
      dropMember(facts, staying, good, copying, steps);
    }
    if (!facts.sealed() && !facts.moving()) {
      leaveOut(facts, staying, good, steps);
    }
    return steps;
  }

  /**
   * The highest replication factor that a cluster works towards: one replica on each server. Dead
   * servers count until they are drained or removed. Draining servers count as far as they are
   * needed for three replicas, or for the default if that is higher, so that such a drain waits.
   */
  static int highestReplication(int servers, int draining, int defaultReplication) {
    return Math.max(
        servers - draining, Math.min(servers, Math.max(DRAIN_FLOOR, defaultReplication)));
  }

  /** Rotates through the sources while a copy makes no progress. */
  public static Optional<Member> source(List<Member> bestFirst, long idleNanos) {
    long turn = idleNanos / SOURCE_TURN_NANOS;
    return bestFirst.isEmpty()
        ? Optional.empty()
        : Optional.of(bestFirst.get(Math.floorMod(turn, bestFirst.size())));
  }

  /**
   * Replicates what is left of a chunk that has no intact replica. Any member may have a block that
   * the others lack, so only one on a dead server that an operator has drained is removed.
   */
  private static void keepIntactBlocks(Facts facts, List<Step> steps) {
    int sources = count(facts.members(), Health.CORRUPT);
    if (partialReplicas(facts) >= facts.goal()) {
      replacedInPart(facts).stream()
          .filter(Copy::drained)
          .findFirst()
          .ifPresent(copy ->
              steps.add(
                  new DropCopy(facts.chunk(), copy.member(), RemovalReason.REPLACED_IN_PART)));
    } else if (sources > 0 && count(facts.members(), Health.REPAIRING) == 0) {
      steps.add(new AddCopy(facts.chunk(), sources, servers(facts)));
    }
  }

  /** The members on dead servers that are kept only for blocks that all other replicas lack. */
  static List<Copy> replacedInPart(Facts facts) {
    return isCopiedInPart(facts) && partialReplicas(facts) >= facts.goal()
        ? facts.members().stream().filter(copy -> copy.health() == Health.LOST).toList()
        : List.of();
  }

  private static boolean isCopiedInPart(Facts facts) {
    return count(facts.members(), Health.GOOD) + count(facts.members(), Health.DRAINING) == 0
        && facts.spareMembers() < 0
        && facts.sealed()
        && !facts.moving()
        && facts.learners().isEmpty();
  }

  private static int partialReplicas(Facts facts) {
    List<Copy> staying = facts.members().stream().filter(copy -> !copy.drained()).toList();
    return count(staying, Health.CORRUPT) + count(staying, Health.REPAIRING);
  }

  private static void dropMember(
      Facts facts, int staying, int good, int copying, List<Step> steps) {
    boolean roomElsewhere = !servers(facts).containsAll(facts.takers());
    for (Copy member : facts.members()) {
      // Prefer to replace a damaged replica before removing it, since most of it may be intact. If
      // only its own server has room, remove it first, one replica at a time.
      boolean replaced = staying >= facts.goal();
      boolean makesRoom = !roomElsewhere && facts.takers().contains(member.member().server());
      if (member.health() == Health.DAMAGED
          && good >= 1
          && copying == 0
          && (replaced || makesRoom)) {
        steps.add(new DropCopy(facts.chunk(), member.member(), RemovalReason.DAMAGED));
        return;
      }
      if (member.health() == Health.BEHIND && good >= facts.least() && copying == 0) {
        steps.add(new DropCopy(facts.chunk(), member.member(), RemovalReason.INCOMPLETE));
        return;
      }
    }
    if (staying < facts.goal()) {
      return;
    }
    for (Copy member : facts.members()) {
      if (member.health() == Health.LOST
          || member.health() == Health.BEHIND
          || member.health() == Health.CORRUPT
          || member.health() == Health.DRAINING) {
        RemovalReason reason =
            member.health() == Health.DRAINING ? RemovalReason.MOVED : RemovalReason.REPLACED;
        steps.add(new DropCopy(facts.chunk(), member.member(), reason));
        return;
      }
    }
    if (staying > facts.goal()) {
      Copy last = null;
      for (Copy member : facts.members()) {
        if (member.health() == Health.GOOD) {
          last = member;
        }
      }
      if (last != null) {
        steps.add(new DropCopy(facts.chunk(), last.member(), RemovalReason.EXCESS));
      }
    }
  }

  private static void leaveOut(Facts facts, int staying, int good, List<Step> steps) {
    for (Copy member : facts.members()) {
      boolean bad =
          member.health() == Health.DAMAGED
              || member.health() == Health.CORRUPT
              || member.health() == Health.BEHIND;
      boolean spare = member.health() == Health.DRAINING && staying >= facts.goal();
      if (spare || (bad && good >= facts.least())) {
        steps.add(new LeaveOut(facts.chunk(), member.member()));
        return;
      }
    }
  }

  private static int count(List<Copy> replicas, Health health) {
    int count = 0;
    for (Copy replica : replicas) {
      if (replica.health() == health) {
        count++;
      }
    }
    return count;
  }

  private static Set<ServerId> servers(Facts facts) {
    Set<ServerId> servers = new TreeSet<>();
    facts.members().forEach(replica -> servers.add(replica.member().server()));
    facts.learners().forEach(replica -> servers.add(replica.member().server()));
    return servers;
  }
}
