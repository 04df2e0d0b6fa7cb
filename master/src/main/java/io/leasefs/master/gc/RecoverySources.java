package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.Removal.OfReplica;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import java.util.List;
import java.util.Optional;

/**
 * The proofs for a chunk that is being written, and so has no seal to compare replicas with. A
 * replica may go only if the member from which the chunk will recover has everything of value.
 */
public final class RecoverySources {
  private final ServerView servers;
  private final ReplicaFacts facts;
  private final RestoredChunks restored;
  private final ReconfigurationDriver driver;

  public RecoverySources(
      ServerView servers,
      ReplicaFacts facts,
      RestoredChunks restored,
      ReconfigurationDriver driver) {
    this.driver = driver;
    this.restored = restored;
    this.servers = servers;
    this.facts = facts;
  }

  int minReplicas(ChunkEntry entry) {
    return driver.settings(entry).minReplicas();
  }

  /** Whether a copy may overwrite this member. */
  boolean canReplace(OfReplica member, Optional<ReplicaReport> report) {
    return hasAuthoritativeReplica(member)
        || isEmpty(member)
        || report.filter(one -> isDispensable(member, one)).isPresent();
  }

  /** Whether this orphan, or this member that is being replaced, may be deleted. */
  boolean canDelete(OfReplica one, ReplicaReport report) {
    boolean member = ReplicaFacts.isMember(one.entry(), one.server(), report.replica());
    return !ReplicaFacts.isWhole(one.entry(), report)
        && (hasAuthoritativeReplica(one)
            || (member ? isDispensable(one, report) : isSuperseded(one, report)));
  }

  /**
   * Whether another member is reachable and undamaged, and certainly has all acknowledged data.
   *
   * <p>Without a pending reconfiguration that is the primary, since nothing is acknowledged without
   * its append. With one, it is the lone recovery source: it belongs to the active version and has
   * promised the pending one, so nothing more can be acknowledged without it.
   *
   * <p>An orphan then holds nothing of value. It is not readmitted once its deletion is ordered,
   * and a late delete cannot hit a newer replica, because replica ids are not reused.
   */
  private boolean hasAuthoritativeReplica(OfReplica one) {
    ChunkEntry entry = one.entry();
    Optional<Member> authority =
        entry.pending().isPresent()
            ? driver.loneSeed(entry)
            : entry
                .lease()
                .filter(lease -> !lease.revoked() && lease.version() == entry.active().version())
                .flatMap(lease -> entry.active().memberAt(lease.server()));
    return authority.filter(member -> isSource(one, member.server())).isPresent();
  }

  /** Copying to a member that has no data destroys nothing, so an uncertain source is enough. */
  private boolean isEmpty(OfReplica one) {
    Member member = one.entry().active().memberAt(one.server()).orElseThrow();
    return driver
        .moving(one.chunk())
        .filter(reconfiguration -> reconfiguration.canRefill(member, servers))
        .isPresent();
  }

  /**
   * Whether the member is unrecoverable or on a failed disk, and has no record that the waiting
   * seed lacks. An uncertain seed is then enough to replace it.
   */
  private boolean isDispensable(OfReplica one, ReplicaReport report) {
    return ReplicaFacts.isMember(one.entry(), one.server(), report.replica())
        && (report.condemned() || facts.hasFailedDisk(one.server(), report.disk()))
        && waitingSeed(one)
            .filter(seed -> seed.accepted() == report.accepted())
            .filter(seed -> seed.lastSerial() >= report.lastSerial())
            .isPresent();
  }

  /**
   * Whether a waiting seed, even an uncertain one, makes this orphan useless. An orphan is never a
   * seed, and would be collected as soon as the chunk had recovered. After a restore, however, one
   * that has the active version may have become a member since the backup.
   */
  private boolean isSuperseded(OfReplica one, ReplicaReport orphan) {
    ChunkEntry entry = one.entry();
    boolean stale = facts.accepted(one.server(), orphan) < entry.active().version();
    return (stale || !restored.isRestored(entry))
        && waitingSeed(one)
            .filter(seed -> !entry.isSealed() || seed.lastSerial() >= entry.committedSerial())
            .isPresent();
  }

  /** The promise of a seed that lacks only replicas. */
  private Optional<SealAnswer> waitingSeed(OfReplica one) {
    return driver
        .moving(one.chunk())
        .flatMap(reconfiguration -> reconfiguration.waitingSeed(seed -> isSource(one, seed)));
  }

  /** The other members that are reachable, and not known to be damaged. */
  List<Member> of(OfReplica one) {
    return one.entry().active().members().stream()
        .filter(member -> isSource(one, member.server()))
        .toList();
  }

  private boolean isSource(OfReplica one, ServerId server) {
    ChunkEntry entry = one.entry();
    return !server.equals(one.server())
        && servers.status(server).isResponsive()
        && entry
            .active()
            .memberAt(server)
            .filter(member -> !entry.isReplaced(member) && !facts.isReportedBad(entry, member))
            .isPresent();
  }
}
