package io.leasefs.master.restore;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.AdoptReplicas;
import io.leasefs.master.log.Operation.DisownReplicas;
import io.leasefs.master.log.Operation.RestoreOperation;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides how the record of a restored chunk is brought into line with its replicas, which may have
 * been changed, moved or deleted after the backup (protocol, section 3). Pure.
 */
final class RestorePlanner {
  /**
   * What is known of a chunk whose record is from before the generation was raised.
   *
   * @param reports the replicas on live servers
   * @param absent the servers of members that have no session
   * @param replaceable whether newer content may be adopted: no client has changed the file since
   *     the restore
   */
  record Facts(
      ChunkEntry entry,
      Map<ServerId, ReplicaReport> reports,
      Set<ServerId> absent,
      boolean replaceable,
      int minReplicas,
      long wallMillis) {}

  private record Replica(Member member, ReplicaReport report) {}

  private static final Comparator<ReplicaReport> AGE =
      Comparator.comparingLong(ReplicaReport::accepted)
          .thenComparingLong(ReplicaReport::committedSerial)
          .thenComparing(report -> report.seal().isPresent());

  private final Facts facts;
  private final ChunkEntry entry;
  private final List<Replica> replicas = new ArrayList<>();

  private RestorePlanner(Facts facts) {
    this.facts = facts;
    this.entry = facts.entry();
    facts
        .reports()
        .forEach((server, report) ->
            replicas.add(new Replica(new Member(server, report.disk(), report.replica()), report)));
    replicas.sort(Comparator.comparing(replica -> replica.member().server()));
  }

  /** The operation that the chunk needs, if any. */
  static Optional<RestoreOperation> plan(Facts facts) {
    RestorePlanner planner = new RestorePlanner(facts);
    return planner
        .adoptNewerContent()
        .or(facts.entry().isSealed() ? planner::keepSeal : planner::checkOpen);
  }

  /**
   * Whether the replicas of this version still have the logged seal. Nothing was written in it
   * then, so the chunk's snapshots and clones are intact.
   */
  static boolean isAbandoned(ChunkEntry entry, long version, Collection<ReplicaReport> reports) {
    List<ReplicaReport> started =
        reports.stream()
            .filter(
                report -> report.accepted() == version && report.state() != ReplicaState.DAMAGED)
            .toList();
    return entry.isSealed()
        && !entry.isOfAnotherFile(version)
        && !started.isEmpty()
        && started.stream().allMatch(report -> report.seal().equals(entry.seal()));
  }

  /** The part of {@link #plan} that adopts a newer version or seal. */
  static Optional<AdoptReplicas> newerContent(Facts facts) {
    return new RestorePlanner(facts).adoptNewerContent().map(AdoptReplicas.class::cast);
  }

  /** Whether a replica has what the record describes, if only with corrupt blocks. */
  static boolean hasContent(Facts facts) {
    RestorePlanner planner = new RestorePlanner(facts);
    ChunkEntry entry = facts.entry();
    return facts.reports().values().stream()
        .anyMatch(report ->
            entry.isSealed()
                ? report.seal().equals(entry.seal())
                    || (!entry.isLost()
                        && report.state() == ReplicaState.OPEN
                        && report.accepted() == entry.active().version())
                : planner.isUsable(report));
  }

  private Optional<RestoreOperation> adoptNewerContent() {
    List<Replica> usable = where(replica -> isUsable(replica.report()));
    if (!facts.replaceable() || usable.isEmpty()) {
      return Optional.empty();
    }
    ReplicaReport newest = usable.stream().map(Replica::report).max(AGE).orElseThrow();
    boolean newerVersion = newest.accepted() > entry.active().version();
    List<Replica> current =
        usable.stream().filter(one -> one.report().accepted() == newest.accepted()).toList();
    if (isSettled(newest)) {
      // A member may have the seal and lack only the notice that it is committed.
      List<Replica> holders =
          current.stream().filter(one -> one.report().lastSerial() == newest.lastSerial()).toList();
      return newerVersion || !entry.isSealed() || entry.isLost()
          ? adopt(newest, newest.seal(), holders)
          : Optional.empty();
    }
    if ((!newerVersion && !entry.isLost()) || hasForeignReplica()) {
      return Optional.empty();
    }
    if (isAbandoned(entry, newest.accepted(), facts.reports().values())) {
      return Optional.empty();
    }
    // Replicas of older versions cannot be the recovery source, but they can be caught up.
    return adopt(
        newest, Optional.empty(), current.size() >= facts.minReplicas() ? current : usable);
  }

  /** Replaces members that no longer hold the logged seal by replicas that do. */
  private Optional<RestoreOperation> keepSeal() {
    List<Replica> whole = where(this::holdsSeal);
    long wholeMembers = whole.stream().filter(this::isMember).count();
    boolean moved = wholeMembers < facts.minReplicas() && whole.size() > wholeMembers;
    if (!moved && where(one -> isMember(one) && hasDiverged(one.report())).isEmpty()) {
      return Optional.empty();
    }
    List<Replica> kept =
        where(one -> holdsSeal(one) || (isMember(one) && !hasDiverged(one.report())));
    if (kept.isEmpty()) {
      return Optional.of(new DisownReplicas(entry.handle()));
    }
    List<Member> members = new ArrayList<>(members(kept));
    entry.active().members().stream().filter(this::isAbsent).forEach(members::add);
    return Optional.of(
        new AdoptReplicas(
            entry.handle(),
            entry.active().version(),
            entry.committedSerial(),
            entry.seal().orElseThrow().lengthBytes(),
            entry.seal(),
            members,
            facts.wallMillis()));
  }

  /** Abandons an open chunk that no reconfiguration could seal. */
  private Optional<RestoreOperation> checkOpen() {
    boolean hasMember = !where(one -> isMember(one) && !isAhead(one.report())).isEmpty();
    // A change begins only if the chunk had a member, so wait for absent members to return.
    boolean lost =
        entry.pending().isPresent()
            ? !hasMember && facts.absent().isEmpty()
            : !hasMember || hasForeignReplica();
    return lost ? Optional.of(new DisownReplicas(entry.handle())) : Optional.empty();
  }

  private Optional<RestoreOperation> adopt(
      ReplicaReport newest, Optional<ChunkSeal> seal, List<Replica> members) {
    return Optional.of(
        new AdoptReplicas(
            entry.handle(),
            newest.accepted(),
            newest.committedSerial(),
            newest.lengthBytes(),
            seal,
            members(members),
            facts.wallMillis()));
  }

  /** Whether the replica holds this file's data as of the backup or later. */
  private boolean isUsable(ReplicaReport report) {
    return (report.state() == ReplicaState.OPEN || report.state() == ReplicaState.SEALED)
        && report.accepted() >= entry.active().version()
        && isOld(report.accepted())
        && !isForeign(report);
  }

  private boolean holdsSeal(Replica replica) {
    return replica.report().state() == ReplicaState.SEALED
        && !hasDiverged(replica.report())
        && replica.report().seal().equals(entry.seal());
  }

  /** Whether the replica has, or may have, content that the chunk's record must not describe. */
  private boolean hasDiverged(ReplicaReport report) {
    return isAhead(report) && (isForeign(report) || !report.seal().equals(entry.seal()));
  }

  private boolean hasForeignReplica() {
    return !where(one -> isForeign(one.report())).isEmpty();
  }

  private boolean isForeign(ReplicaReport report) {
    return isAhead(report) && entry.isOfAnotherFile(report.accepted());
  }

  private boolean isAhead(ReplicaReport report) {
    return report.accepted() > entry.active().version() && isOld(report.accepted());
  }

  private boolean isOld(long version) {
    return Ordinal.generation(version) < Ordinal.generation(entry.lastVersion());
  }

  private static boolean isSettled(ReplicaReport report) {
    return report.seal().isPresent() && report.lastSerial() == report.committedSerial();
  }

  private boolean isMember(Replica replica) {
    return entry
        .active()
        .memberAt(replica.member().server())
        .filter(member -> member.replica().equals(replica.member().replica()))
        .isPresent();
  }

  private boolean isAbsent(Member member) {
    return facts.absent().contains(member.server());
  }

  private List<Replica> where(Predicate<Replica> test) {
    return replicas.stream().filter(test).toList();
  }

  private static List<Member> members(List<Replica> replicas) {
    return replicas.stream().map(Replica::member).toList();
  }
}
