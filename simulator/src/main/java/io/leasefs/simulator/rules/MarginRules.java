package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * I29: the master gives up an intact replica only if two others remain, or its stripe is complete.
 * To free a server for a repair it may keep fewer, but must first verify the replica that stays.
 */
final class MarginRules {
  static final String NAME = "I29.margin";
  static final String VERIFIED = "I29.verified";

  private final EventLoop loop;
  private final ClusterView cluster;
  private final Redundancy redundancy;
  private final VerificationRules verifications;
  private final Set<ReplicaName> learners = new HashSet<>();
  private boolean judgesDamagedMembers;

  MarginRules(
      EventLoop loop, ClusterView cluster, Redundancy redundancy, VerificationRules verifications) {
    this.loop = loop;
    this.cluster = cluster;
    this.redundancy = redundancy;
    this.verifications = verifications;
  }

  /**
   * Judges the first command to delete a replica.
   *
   * @param deleted the replicas for which there was such a command before
   */
  void ordered(
      ReplicaName name, ReplicaReport report, StateView view, Predicate<ReplicaName> deleted) {
    ChunkEntry entry = view.chunk(name.chunk()).orElseThrow();
    if (!loop.evaluates(NAME, isWhole(report, entry))) {
      return;
    }
    Predicate<Member> leftOut = one -> name.equals(ReplicaName.of(one, entry.handle()));
    Optional<Stripe> stripe = view.stripes().of(name.chunk());
    if (stripe.filter(one -> !one.dissolving()).isPresent()) {
      if (isDegraded(view, name)) {
        loop.violated(NAME, name + " is deleted, although its stripe lacks a member");
      }
      return;
    }
    long least = Math.min(stripe.isPresent() ? 1 : 2, wanted(view, entry));
    if (!redundancy.keeps(view, entry, least - formerReplicas(entry, name, deleted), leftOut)) {
      requireVerified(name + " is deleted", redundancy.remaining(view, entry, leftOut), entry);
    }
  }

  /** A damaged member with the logged seal may have the blocks that the last other one lacks. */
  void judgeDamagedMembers() {
    judgesDamagedMembers = true;
  }

  /** Sees each operation that was applied, with the state directly after it. */
  void applied(Operation operation, StateView view) {
    switch (operation) {
      case Operation.OrderReplica order ->
          view.chunk(order.chunk())
              .flatMap(entry -> entry.learnerAt(order.place().server()))
              .ifPresent(one -> learners.add(ReplicaName.of(one.member(), order.chunk())));
      case Operation.JoinReplica join ->
          learners.remove(new ReplicaName(join.server(), join.chunk(), join.replica()));
      case Operation.Activate activate ->
          activate
              .members()
              .forEach(one -> learners.remove(ReplicaName.of(one.member(), activate.chunk())));
      case Operation.RemoveReplica removal -> removed(removal, view);
      default -> {}
    }
  }

  /** A replica that became a member after the backup is a learner again. */
  void logReplaced(ReplicatedState saved) {
    learners.clear();
    for (ChunkEntry entry : saved.read(ClusterView::chunksIn)) {
      entry.learners().forEach(one -> learners.add(ReplicaName.of(one.member(), entry.handle())));
    }
  }

  /** Judges the removal of a member. Its replica is deleted later, or replaced by a copy. */
  private void removed(Operation.RemoveReplica removal, StateView view) {
    ReplicaName name = new ReplicaName(removal.server(), removal.chunk(), removal.replica());
    ChunkEntry entry = view.chunk(name.chunk()).orElse(null);
    if (learners.remove(name)
        || entry == null
        || !entry.isSealed()
        || !givesMargin(name, entry, view)
        || isMoved(view, name.server())) {
      return;
    }
    Optional<Stripe> stripe = view.stripes().of(name.chunk());
    boolean givesUpMargin =
        stripe.isPresent()
            ? !stripe.get().dissolving() && !hasNewerCopy(entry, name) && isDegraded(view, name)
            : !redundancy.keeps(view, entry, Math.min(2, wanted(view, entry)), _ -> false);
    if (givesUpMargin) {
      requireVerified(name + " is removed", redundancy.remaining(view, entry, _ -> false), entry);
    }
  }

  /** Judges a data chunk whose stripe has been removed. */
  void uncoded(StateView view, ChunkEntry entry) {
    if (!redundancy.keeps(view, entry, Math.min(2, wanted(view, entry)), _ -> false)) {
      loop.violated(NAME, "a stripe is removed, although this chunk needs it: " + entry);
    }
  }

  private void requireVerified(String what, List<Member> remaining, ChunkEntry entry) {
    if (!loop.evaluates(VERIFIED, !remaining.isEmpty())) {
      loop.violated(NAME, what + ", although no other member is left: " + entry);
    } else if (remaining.stream()
        .noneMatch(one -> verifications.isVerified(ReplicaName.of(one, entry.handle())))) {
      loop.violated(VERIFIED, what + " without a verification of what remains: " + entry);
    }
  }

  /** The master may have heard of damage that a restart or a returning disk has since undone. */
  private boolean givesMargin(ReplicaName name, ChunkEntry entry, StateView view) {
    ReplicaReport report = cluster.reportOf(name.server(), name.chunk());
    return report != null
        && report.replica().equals(name.replica())
        && !cluster.hasFailed(name.server(), report.disk())
        && (report.state() != ReplicaState.DAMAGED
            || (judgesDamagedMembers
                && report.seal().equals(entry.seal())
                && view.stripes().of(name.chunk()).isEmpty()))
        && redundancy.isSettled(view, name.server());
  }

  /** A moved replica is replaced by a new copy, which was checked against the seal. */
  private static boolean isMoved(StateView view, ServerId server) {
    return view.rebalance().isPresent()
        || view.server(server).filter(ServerEntry::draining).isPresent();
  }

  /** The log does not show a short rebalance, nor a move that corrects the racks of a stripe. */
  private static boolean hasNewerCopy(ChunkEntry entry, ReplicaName name) {
    return entry.active().members().stream()
        .anyMatch(member -> member.replica().value() > name.replica().value());
  }

  private boolean isDegraded(StateView view, ReplicaName without) {
    for (ChunkEntry one : view.stripes().members(without.chunk())) {
      if (!redundancy.keeps(view, one, 1, at -> without.equals(ReplicaName.of(at, one.handle())))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Counts the other replicas outside the log that have the logged seal. After the restore of a
   * backup, one of them can be on the server of a member that it has replaced.
   */
  private long formerReplicas(
      ChunkEntry entry, ReplicaName except, Predicate<ReplicaName> deleted) {
    ChunkHandle chunk = entry.handle();
    List<ReplicaName> members =
        entry.active().members().stream().map(one -> ReplicaName.of(one, chunk)).toList();
    return cluster.servers.entrySet().stream()
        .filter(one -> !one.getKey().equals(except.server()))
        .flatMap(one -> ReplicaProbe.find(one.getValue(), chunk).stream())
        .filter(copy -> !members.contains(ReplicaName.of(copy.core().self(), chunk)))
        .filter(copy -> copy.core().report().seal().equals(entry.seal()))
        .filter(copy -> !deleted.test(ReplicaName.of(copy.core().self(), chunk)))
        .count();
  }

  private static boolean isWhole(ReplicaReport report, ChunkEntry entry) {
    return report.state() == ReplicaState.SEALED && report.seal().equals(entry.seal());
  }

  private static int wanted(StateView view, ChunkEntry entry) {
    return view.stripes().liveFile(entry).map(FileEntry::replication).orElse(0);
  }
}
