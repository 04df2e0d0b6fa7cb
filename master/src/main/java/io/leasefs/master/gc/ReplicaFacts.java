package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Compares reported replicas with a chunk's log record. */
public final class ReplicaFacts {
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;

  public ReplicaFacts(StateReads metadata, ServerView servers, ReplicaMap replicas) {
    this.metadata = metadata;
    this.servers = servers;
    this.replicas = replicas;
  }

  /** Whether the replica is an orphan that neither the log nor any change relies on. */
  public boolean isOutside(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return !isCounted(entry, server, report.replica())
        && report.promised() <= entry.lastVersion()
        && !Quarantine.isAhead(
            highest(server, report), entry.active().version(), entry.lastVersion());
  }

  /** Whether the replica is a learner, or a member that no learner is replacing. */
  static boolean isCounted(ChunkEntry entry, ServerId server, ReplicaId replica) {
    return entry.learnerAt(server).isPresent()
        ? entry.learner(server, replica).isPresent()
        : isMember(entry, server, replica);
  }

  public static boolean isMember(ChunkEntry entry, ServerId server, ReplicaId replica) {
    Optional<Member> member = entry.active().memberAt(server);
    return member.isPresent()
        && (member.get().replica().equals(replica) || replica.equals(ReplicaReport.UNKNOWN));
  }

  /** Whether the replica holds the logged seal and is undamaged. */
  public static boolean isWhole(ChunkEntry entry, ReplicaReport report) {
    return entry.seal().isPresent()
        && report.state() != ReplicaState.DAMAGED
        && report.seal().equals(entry.seal());
  }

  /** Whether the replica holds the logged seal, and at most some of its blocks are corrupt. */
  static boolean hasBlocks(ChunkEntry entry, ReplicaReport report) {
    return entry.seal().isPresent()
        && (report.state() != ReplicaState.DAMAGED || report.mendable())
        && report.seal().equals(entry.seal());
  }

  /**
   * Whether the replica is a member with the logged seal and version. Such a member may have a
   * learner that was meant to replace it, for example if its disk has returned after a failure.
   */
  public boolean isIntactMember(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return isMember(entry, server, report.replica())
        && isWhole(entry, report)
        && accepted(server, report) >= entry.active().version();
  }

  /** Whether the replica's content differs from the record because log entries were lost. */
  public static boolean hasDiverged(ChunkEntry entry, ReplicaReport report) {
    return report.accepted() > entry.active().version()
        && Ordinal.generation(report.accepted()) < Ordinal.generation(entry.lastVersion())
        && !isWhole(entry, report);
  }

  /** Whether a reachable member holds the whole sealed chunk. */
  public boolean isHeldWhole(ChunkEntry entry) {
    return entry.active().members().stream().anyMatch(member -> holdsSeal(entry, member));
  }

  /** The members of the chunk's stripe that no reachable server holds whole. */
  public List<ChunkEntry> missingFromStripe(ChunkHandle chunk) {
    return metadata.read(view -> view.stripes().members(chunk)).stream()
        .filter(member -> !isHeldWhole(member))
        .toList();
  }

  /**
   * How many more members the chunk's stripe can lose; negative if it has lost too many, or the
   * chunk is not coded.
   */
  public int spareMembers(ChunkHandle chunk) {
    return metadata
        .stripe(chunk)
        .map(stripe -> stripe.scheme().parity() - missingFromStripe(chunk).size())
        .orElse(-1);
  }

  /**
   * Whether the chunk relies on a stripe that lacks a member, so that no intact replica of it is
   * surplus.
   */
  public boolean reliesOnDegradedStripe(ChunkHandle chunk) {
    return metadata.stripe(chunk).filter(stripe -> !stripe.dissolving()).isPresent()
        && !missingFromStripe(chunk).isEmpty();
  }

  private boolean holdsSeal(ChunkEntry entry, Member member) {
    return servers.status(member.server()).isResponsive()
        && replicas
            .reportOf(entry.handle(), member)
            .filter(report -> isWhole(entry, report))
            .filter(report -> !hasFailedDisk(member.server(), report.disk()))
            .isPresent();
  }

  /** Whether the member's server reports a different or damaged replica. */
  public boolean isReportedBad(ChunkEntry entry, Member member) {
    return replicas
        .find(entry.handle(), member.server())
        .filter(report ->
            !report.replica().equals(member.replica()) || report.state() == ReplicaState.DAMAGED)
        .isPresent();
  }

  /**
   * Whether a responsive server has confirmed that the member is undamaged, and has the active
   * version and the seal, if there is one.
   */
  boolean isConfirmed(ChunkEntry entry, Member member) {
    long accepted = replicas.accepted(entry.handle(), member);
    long active = entry.active().version();
    return entry.isSealed()
        ? accepted >= active && holdsSeal(entry, member)
        : accepted == active
            && !isReportedBad(entry, member)
            && servers.status(member.server()).isResponsive();
  }

  /** The responsive servers that have an intact orphan of the sealed chunk. */
  public List<ServerId> intactOrphans(ChunkEntry entry) {
    return replicas.of(entry.handle()).entrySet().stream()
        .filter(one -> isIntactOrphan(entry, one.getKey(), one.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean isIntactOrphan(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return servers.status(server).isResponsive()
        && !hasFailedDisk(server, report.disk())
        && isOutside(entry, server, report)
        && (entry.pending().isEmpty() || accepted(server, report) <= entry.active().version())
        && isWhole(entry, report);
  }

  public boolean hasFailedDisk(ServerId id, DiskId disk) {
    var server = servers.find(id);
    return server != null && !server.diskUsable(disk);
  }

  /** The replica's version, including those started since its report. */
  public long accepted(ServerId server, ReplicaReport report) {
    Member replica = new Member(server, report.disk(), report.replica());
    return replicas.accepted(report.spec().handle(), replica);
  }

  /** The highest version that the replica has started or promised. */
  long highest(ServerId server, ReplicaReport report) {
    return Math.max(accepted(server, report), report.promised());
  }
}
