package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.placement.BalancePlan.Move;
import io.leasefs.master.replication.ReplicationPlanner.Copy;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The moves in progress. A move is an ordinary copy during which the source counts as draining, so
 * {@link ReplicationPlanner} removes the source only once the goal is met without it. A move that
 * is forgotten leaves at most an excess replica.
 */
public final class ReplicaMoves {
  private final Map<ChunkHandle, Move> moves = new TreeMap<>();
  private final StateReads metadata;
  private final MembershipLog membership;
  private final CopyBudget budget;

  public ReplicaMoves(StateReads metadata, MembershipLog membership, CopyBudget budget) {
    this.metadata = metadata;
    this.membership = membership;
    this.budget = budget;
  }

  boolean isEmpty() {
    return moves.isEmpty();
  }

  boolean isBusy(ChunkHandle chunk) {
    return moves.containsKey(chunk) || membership.isBusy(chunk);
  }

  /**
   * Whether a change of another member is being logged, which a move could not take into account.
   */
  boolean isStripeBusy(ChunkHandle chunk) {
    return metadata
        .stripe(chunk)
        .filter(stripe -> stripe.members().stream().anyMatch(membership::isBusy))
        .isPresent();
  }

  boolean canStart(Move move) {
    return !membership.isFull() && budget.isHalfFree(move.source(), move.target());
  }

  void start(ChunkEntry entry, Move move, Operation.Placement target) {
    moves.put(entry.handle(), move);
    membership.addLearner(entry, target);
    budget.charge(entry, Optional.of(move.target()));
  }

  /** Marks the source among the members as draining, while the target is good. */
  void markSource(ChunkEntry entry, List<Copy> members, List<Copy> learners) {
    Move move = moves.get(entry.handle());
    if (move != null
        && entry.isSealed()
        && Stream.concat(members.stream(), learners.stream())
            .anyMatch(replica -> isGoodAt(replica, move.target()))) {
      members.replaceAll(replica ->
          isGoodAt(replica, move.source()) ? new Copy(replica.member(), Health.DRAINING) : replica);
    }
  }

  /** Forgets the moves that are over, and returns those that succeeded. */
  List<Move> takeFinished(Predicate<ChunkEntry> hasExcess) {
    List<Move> succeeded = new ArrayList<>();
    moves
        .entrySet()
        .removeIf(each -> {
          ChunkEntry entry = metadata.chunk(each.getKey());
          Move move = each.getValue();
          if (entry == null) {
            budget.release(each.getKey());
            return true;
          }
          boolean copied = entry.active().memberAt(move.target()).isPresent();
          boolean removed = entry.active().memberAt(move.source()).isEmpty();
          boolean proceeds =
              copied
                  ? !removed && hasExcess.test(entry)
                  : entry.learnerAt(move.target()).isPresent();
          if (membership.isBusy(entry.handle()) || (proceeds && entry.isSealed())) {
            return false;
          }
          if (copied && removed) {
            succeeded.add(move);
          }
          budget.charge(entry, Optional.empty());
          return true;
        });
    return succeeded;
  }

  /** By how much the logged bytes of each server will still change. */
  Map<ServerId, Long> pendingBytes(StateView view) {
    Map<ServerId, Long> pending = new HashMap<>();
    moves.forEach((chunk, move) ->
        view.chunk(chunk)
            .ifPresent(entry -> {
              if (entry.active().memberAt(move.source()).isPresent()) {
                pending.merge(move.source(), -move.bytes(), Long::sum);
              }
              if (entry.active().memberAt(move.target()).isEmpty()
                  && entry.learnerAt(move.target()).isEmpty()) {
                pending.merge(move.target(), move.bytes(), Long::sum);
              }
            }));
    return pending;
  }

  private static boolean isGoodAt(Copy replica, ServerId server) {
    return replica.health() == Health.GOOD && replica.member().server().equals(server);
  }
}
