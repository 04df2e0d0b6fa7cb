package io.leasefs.master.gc;

import static io.leasefs.master.gc.Verdict.PROVEN;
import static io.leasefs.master.gc.Verdict.REFUSED;
import static io.leasefs.master.gc.Verdict.WAIT;
import static io.leasefs.master.gc.Verdict.refuseUnless;
import static io.leasefs.master.gc.Verdict.waitUnless;

import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.Removal.OfReplica;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks what would remain after a removal. It uses only the log and the servers' reports, and none
 * of the conclusions of the component that asks.
 *
 * <p>A member is intact if its server is responsive and has confirmed the logged version and seal.
 * A stripe is complete if none of its chunks is missing. Where two replicas are required below, one
 * is enough at a replication factor of 1.
 *
 * <ul>
 *   <li>A member that is replaced, moved or in excess must leave as many intact members as the
 *       replication factor, or as the cluster has servers for. If an excess member's chunk is in a
 *       stripe, the stripe must also be complete.
 *   <li>A member without the seal must leave two intact members.
 *   <li>A damaged member must leave one intact member. If that is the only one left of several, and
 *       the damaged replica has the logged seal or may be on a failed disk, the intact member must
 *       first verify every block.
 *   <li>An orphan that has blocks of the logged seal must leave two intact members, or a complete
 *       stripe.
 *   <li>An outdated or irreparable orphan must leave a member with the logged seal, verified as for
 *       a damaged member. An open chunk needs two intact members, or one if the orphan is
 *       irreparable.
 *   <li>A replica that occupies the only server for a repair must leave one member that has
 *       verified every block within the last 5 s, or one intact member and another intact orphan.
 *   <li>A replica that blocks the writes to a chunk may go if the primary or the seed has
 *       everything that the replica could contribute.
 *   <li>A member of a stripe that is rebuilt on its own server must leave enough other members to
 *       rebuild it.
 *   <li>If no replica is whole, a member on a dead server that an operator has given up must leave
 *       two replicas with the blocks that are left.
 *   <li>The replicas that a new stripe replaces may go once every member of the stripe is stored on
 *       a responsive server.
 *   <li>A stripe may go once each of its chunks that a file still has is fully replicated.
 *   <li>A replica of a chunk that is not in the log may go if the chunk was purged, or if its
 *       reservation or quarantine has ended.
 * </ul>
 */
public final class RemovalProofs {
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaFacts facts;
  private final ReplicaVerifier verifier;
  private final ReplicaDeleter deleter;
  private final RecoverySources sources;

  public RemovalProofs(
      TermContext context,
      ReplicaFacts facts,
      ReplicaVerifier verifier,
      ReplicaDeleter deleter,
      RecoverySources sources) {
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.facts = facts;
    this.verifier = verifier;
    this.deleter = deleter;
    this.sources = sources;
  }

  Verdict judge(Removal removal) {
    return switch (removal) {
      case OfReplica one -> ofReplica(one);
      case Removal.OfUnknownChunk one -> ofUnknownChunk(one);
      case Removal.ForStripe stripe -> refuseUnless(stripe.kept().stream().allMatch(this::isHeld));
      case Removal.OfStripe stripe -> ofStripe(stripe);
    };
  }

  private Verdict ofReplica(OfReplica one) {
    ChunkEntry entry = one.entry();
    return switch (one.reason()) {
      case FAILED_COPY, UNNEEDED_COPY ->
          refuseUnless(entry.learner(one.server(), one.replica()).isPresent());
      case DAMAGED -> ofDamagedMember(one);
      case INCOMPLETE -> leaves(one, ControlSettings.minReplicas(wanted(entry)));
      case REPLACED, MOVED -> leaves(one, wanted(entry));
      case EXCESS -> facts.reliesOnDegradedStripe(one.chunk()) ? WAIT : leaves(one, wanted(entry));
      case INCOMPLETE_BLOCKS_REPAIR, EXCESS_BLOCKS_REBUILD -> leavesVerifiedMember(one);
      case REPLACED_IN_PART -> leavesSameBlocks(one);
      case MEMBER_BLOCKS_WRITES -> waitUnless(sources.canReplace(one, report(one)));
      case REBUILT_IN_PLACE ->
          refuseUnless(facts.spareMembers(one.chunk()) >= 0 && !isIntactMember(one));
      case FORMER_REPLICA, OBSOLETE_REPLICA -> ofOrphan(one, report -> isUnneeded(one, report));
      case SPARE_ORPHAN -> ofOrphan(one, _ -> leavesMemberAndOrphan(one));
      case ORPHAN_BLOCKS_REPAIR -> ofOrphan(one, _ -> leavesVerifiedMember(one));
      case ORPHAN_BLOCKS_WRITES, ORPHAN_BLOCKS_COPY ->
          ofOrphan(one, report -> makesRoomForWrites(one, report));
      case OPERATOR -> refuseUnless(!ReplicaFacts.isCounted(entry, one.server(), one.replica()));
      case ENCODED, STRIPE_DISSOLVED, STRIPE_UNUSED -> REFUSED;
      case PURGED, ABANDONED, QUARANTINE_EXPIRED, UNKNOWN_BLOCKS_DRAIN -> REFUSED;
    };
  }

  // ---------------------------------------------------------------- members

  private Verdict ofDamagedMember(OfReplica one) {
    return needsVerification(one) ? leavesVerifiedMember(one) : leaves(one, 1);
  }

  private Verdict leaves(OfReplica one, int count) {
    return hasMembers(one.entry(), others(one), count);
  }

  /** Waits while the count is reached only with members that may be intact. */
  private Verdict hasMembers(ChunkEntry entry, List<Member> members, int count) {
    if (intact(entry, members).size() >= count) {
      return PROVEN;
    }
    return members.stream().filter(member -> mayBeIntact(entry, member)).count() >= count
        ? WAIT
        : REFUSED;
  }

  /**
   * A single replica may have corrupt blocks that nobody has read yet, so it verifies all of them
   * first. The chunk is checked again when the result arrives.
   */
  private Verdict leavesVerifiedMember(OfReplica one) {
    ChunkEntry entry = one.entry();
    Verdict remains = entry.seal().isPresent() ? leaves(one, 1) : REFUSED;
    if (remains != PROVEN) {
      return remains;
    }
    Member staying = intact(entry, others(one)).getFirst();
    long bytes = entry.seal().orElseThrow().lengthBytes();
    return waitUnless(isVerified(staying, one.chunk(), bytes));
  }

  /**
   * Whether a damaged replica that may have the logged seal would leave a single member. It may be
   * intact on a disk that has failed, and then has the blocks that the other one has lost
   * unnoticed.
   */
  private boolean needsVerification(OfReplica one) {
    ChunkEntry entry = one.entry();
    return entry.seal().isPresent()
        && report(one)
            .map(held -> held.seal().equals(entry.seal()))
            .orElseGet(() -> hasFailedDisk(one.server()))
        && intact(entry, others(one)).size() == 1
        && wanted(entry) > 1;
  }

  /** A server does not report the packed replicas of such a disk. */
  private boolean hasFailedDisk(ServerId id) {
    var server = servers.find(id);
    return server != null && server.disks().stream().anyMatch(DiskReport::failed);
  }

  /** The member's server is dead, and enough others hold the blocks that are left of the chunk. */
  private Verdict leavesSameBlocks(OfReplica one) {
    long holders =
        others(one).stream()
            .flatMap(member -> replicas.reportOf(one.entry().handle(), member).stream())
            .filter(report -> ReplicaFacts.hasBlocks(one.entry(), report))
            .count();
    return refuseUnless(
        !servers.status(one.server()).countsTowardsRedundancy()
            && holders >= ControlSettings.minReplicas(wanted(one.entry())));
  }

  /**
   * The replicas that a chunk must keep: as many as its file asks for, if the cluster has that many
   * servers. Draining servers count only as far as they are needed for two replicas.
   */
  private int wanted(ChunkEntry entry) {
    int requested = metadata.file(entry).map(FileEntry::replication).orElse(1);
    int all = servers.all().size();
    return Math.clamp(Math.max(all - servers.drainingCount(), Math.min(all, 2)), 1, requested);
  }

  // ---------------------------------------------------------------- orphans

  private Verdict ofOrphan(OfReplica one, Function<ReplicaReport, Verdict> proof) {
    return report(one)
        .filter(report -> facts.isOutside(one.entry(), one.server(), report))
        .map(proof)
        .orElse(REFUSED);
  }

  /** The rule for an orphan that is in nobody's way. */
  private Verdict isUnneeded(OfReplica one, ReplicaReport orphan) {
    ChunkEntry entry = one.entry();
    // The chunk relies on a replaced member again if its learner is removed.
    if (entry.pending().isPresent() || isIntactMember(one)) {
      return WAIT;
    }
    // A later version of a sealed chunk is an abandoned reopening, in which nothing was written.
    if (facts.accepted(one.server(), orphan) > entry.active().version()
        && !facts.isHeldWhole(entry)) {
      return WAIT;
    }
    int intact = intact(entry, others(one)).size();
    int margin = sources.minReplicas(entry);
    if (ReplicaFacts.hasBlocks(entry, orphan)) {
      return waitUnless(intact >= margin && !facts.reliesOnDegradedStripe(one.chunk()));
    }
    if (needsVerification(one)) {
      return leavesVerifiedMember(one);
    }
    // An irreparable replica may go as soon as a replacement can be copied.
    boolean irreparable = orphan.state() == ReplicaState.DAMAGED && !orphan.mendable();
    return waitUnless(intact >= (irreparable ? 1 : margin) || facts.isHeldWhole(entry));
  }

  /**
   * A replica of the active version may have blocks that the recovery source has lost unnoticed, so
   * that source is verified first.
   */
  private Verdict makesRoomForWrites(OfReplica one, ReplicaReport report) {
    if (!sources.canDelete(one, report)) {
      return WAIT;
    }
    if (report.lengthBytes() == 0
        || facts.accepted(one.server(), report) < one.entry().active().version()) {
      return PROVEN;
    }
    return waitUnless(
        sources.of(one).stream()
            .anyMatch(source -> isVerified(source, one.chunk(), report.lengthBytes())));
  }

  private boolean isVerified(Member member, ChunkHandle chunk, long bytes) {
    return verifier.verify(member.server(), chunk, member.replica(), bytes, /* urgent= */ true)
        == ReplicaVerifier.Result.INTACT;
  }

  /** Only one orphan is deleted at a time, so that two do not justify each other's deletion. */
  private Verdict leavesMemberAndOrphan(OfReplica one) {
    ChunkEntry entry = one.entry();
    List<ServerId> orphans = facts.intactOrphans(entry);
    return waitUnless(
        !intact(entry, others(one)).isEmpty()
            && orphans.stream().anyMatch(server -> !server.equals(one.server()))
            && orphans.stream().noneMatch(server -> deleter.isDeleting(server, one.chunk())));
  }

  // ---------------------------------------------------------------- chunks that the log lacks

  private Verdict ofUnknownChunk(Removal.OfUnknownChunk one) {
    return metadata.read(view -> {
      boolean absent = view.chunk(one.chunk()).isEmpty();
      return switch (one.reason()) {
        case PURGED, OPERATOR -> refuseUnless(absent);
        case ABANDONED -> refuseUnless(absent && !isReserved(view, one));
        case QUARANTINE_EXPIRED, UNKNOWN_BLOCKS_DRAIN ->
            waitUnless(absent && !isReserved(view, one) && knowsHistory(view, one.chunk()));
        default -> REFUSED;
      };
    });
  }

  /** A small chunk is stored before it is logged. */
  private static boolean isReserved(StateView view, Removal.OfUnknownChunk one) {
    return switch (view.reservation(one.chunk(), one.server())) {
      case ACTIVE -> true;
      case ENDED, NONE -> false;
    };
  }

  /** Whether the log would list the chunk if a file had it. */
  private static boolean knowsHistory(StateView view, ChunkHandle chunk) {
    return Quarantine.ofUnknown(chunk, view.generation()) == QuarantineReason.UNKNOWN
        && chunk.value() <= view.lastApplied();
  }

  // ---------------------------------------------------------------- stripes

  private boolean isHeld(AddStripe.Replica kept) {
    return servers.status(kept.member().server()).isResponsive()
        && replicas
            .find(kept.chunk(), kept.member().server())
            .filter(report -> report.replica().equals(kept.member().replica()))
            .filter(report -> report.state() == ReplicaState.SEALED)
            .flatMap(ReplicaReport::seal)
            .equals(Optional.of(kept.seal()));
  }

  /** Every data chunk that a file has must be fully replicated. */
  private Verdict ofStripe(Removal.OfStripe removal) {
    List<ChunkEntry> live =
        metadata.read(view ->
            view.stripes().members(removal.chunk()).stream()
                .filter(member -> view.stripes().liveFile(member).isPresent())
                .toList());
    if (!live.isEmpty() && !removal.stripe().dissolving()) {
      return REFUSED;
    }
    return live.stream()
        .map(entry -> hasMembers(entry, entry.active().members(), wanted(entry)))
        .max(Verdict::compareTo)
        .orElse(PROVEN);
  }

  // ---------------------------------------------------------------- what remains

  private static List<Member> others(OfReplica one) {
    return one.entry().active().members().stream()
        .filter(member -> !member.server().equals(one.server()))
        .toList();
  }

  /** Those members that a responsive server has confirmed, and that nothing is about to delete. */
  private List<Member> intact(ChunkEntry entry, List<Member> members) {
    return members.stream()
        .filter(member -> facts.isConfirmed(entry, member))
        .filter(member -> !entry.isReplaced(member))
        .filter(member -> !deleter.isDeleting(member.server(), entry.handle()))
        .toList();
  }

  private boolean mayBeIntact(ChunkEntry entry, Member member) {
    return servers.status(member.server()).countsTowardsRedundancy()
        && !entry.isReplaced(member)
        && replicas
            .reportOf(entry.handle(), member)
            .filter(one -> one.state() == ReplicaState.DAMAGED)
            .isEmpty();
  }

  private boolean isIntactMember(OfReplica one) {
    return report(one)
        .filter(report -> facts.isIntactMember(one.entry(), one.server(), report))
        .isPresent();
  }

  private Optional<ReplicaReport> report(OfReplica one) {
    return replicas.find(one.chunk(), one.server());
  }
}
