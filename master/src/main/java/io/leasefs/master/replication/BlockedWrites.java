package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Frees a server for a new replica when writes are blocked and every server already has an old one.
 * Only this class and {@link OccupiedTargets} discard replicas of a chunk with too few good
 * members.
 */
final class BlockedWrites {
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Reconfigurator reconfigurator;
  private final ReplicaHealth health;
  private final ReplicaFacts facts;
  private final ReplicaDeleter deleter;

  BlockedWrites(
      ServerView servers,
      ReplicaMap replicas,
      Reconfigurator reconfigurator,
      ReplicaHealth health,
      ReplicaFacts facts,
      ReplicaDeleter deleter) {
    this.servers = servers;
    this.replicas = replicas;
    this.reconfigurator = reconfigurator;
    this.health = health;
    this.facts = facts;
    this.deleter = deleter;
  }

  /**
   * A member to overwrite: one whose replica is missing, unrecoverable or too far behind. Never one
   * that only waits for disk space or block repair.
   */
  Optional<Member> toReplace(ChunkEntry entry, Set<ServerId> withRoom) {
    if (entry.pending().isEmpty()) {
      return Optional.empty();
    }
    boolean mayDelete = needsRoom(entry);
    return entry.active().members().stream()
        .filter(member -> withRoom.contains(member.server()))
        .filter(
            member -> servers.status(member.server()).isResponsive() && !entry.isReplaced(member))
        // A reopening that waits for a missing or damaged replica is abandoned instead.
        .filter(
            member ->
                !entry.isSealed() || reconfigurator.driver().needsCopy(entry.handle(), member))
        .filter(
            member ->
                mayDelete
                    ? reconfigurator.driver().isLost(entry.handle(), member)
                        || isUnrecoverable(entry, member)
                        || isOutdated(entry, member)
                    : canRefill(entry, member) || isDispensable(entry, member.server()))
        .findFirst();
  }

  /**
   * A member of an open chunk whose disk has failed. Only a reconfiguration can replace it on the
   * same server, and nothing else starts one while no client writes.
   */
  Optional<Member> onFailedDisk(ChunkEntry entry) {
    List<Member> members = entry.active().members();
    if (entry.isSealed()
        || entry.pending().isPresent()
        || !entry.learners().isEmpty()
        || members.stream().filter(member -> health.isUsable(entry, member)).count() != 1) {
      return Optional.empty();
    }
    return members.stream()
        .filter(
            member ->
                hasFailedDisk(member.server(), member.disk()) && !health.isUsable(entry, member))
        .findFirst();
  }

  boolean hasFailedDisk(ServerId id, DiskId disk) {
    var server = servers.find(id);
    return server != null && !server.diskUsable(disk);
  }

  /**
   * Whether the member on this server is unrecoverable or on a failed disk, and has no record that
   * the waiting seed lacks. An uncertain seed is then enough to replace it.
   */
  private boolean isDispensable(ChunkEntry entry, ServerId server) {
    ReplicaReport report = replicas.find(entry.handle(), server).orElse(null);
    return report != null
        && ReplicaFacts.isMember(entry, server, report.replica())
        && (report.condemned() || hasFailedDisk(server, report.disk()))
        && waitingSeed(entry, server)
            .filter(seed -> seed.accepted() == report.accepted())
            .filter(seed -> seed.lastSerial() >= report.lastSerial())
            .isPresent();
  }

  /**
   * Whether a waiting seed, even an uncertain one, makes this orphan useless. An orphan is never a
   * seed, and would be collected as soon as the chunk had recovered. After a restore, however, one
   * that has the active version may have become a member since the backup.
   */
  private boolean isSuperseded(ChunkEntry entry, ServerId server, ReplicaReport orphan) {
    boolean stale = facts.accepted(server, orphan) < entry.active().version();
    return (stale || !reconfigurator.restored().isRestored(entry))
        && waitingSeed(entry, server)
            .filter(seed -> !entry.isSealed() || seed.lastSerial() >= entry.committedSerial())
            .isPresent();
  }

  /** The promise of a seed that lacks only replicas, and can be copied to the target. */
  private Optional<SealAnswer> waitingSeed(ChunkEntry entry, ServerId target) {
    return reconfigurator
        .driver()
        .moving(entry.handle())
        .flatMap(one -> one.waitingSeed(seed -> !seed.equals(target) && isUsable(entry, seed)));
  }

  private boolean isUsable(ChunkEntry entry, ServerId server) {
    return entry.active().memberAt(server).filter(one -> health.isUsable(entry, one)).isPresent();
  }

  private boolean canRefill(ChunkEntry entry, Member member) {
    return reconfigurator
        .driver()
        .moving(entry.handle())
        .filter(reconfiguration -> reconfiguration.canRefill(member, servers))
        .isPresent();
  }

  /**
   * Whether the member never started the active version and cannot catch up, as after a restore.
   * Although it is certain, it can never be the recovery source.
   */
  private boolean isOutdated(ChunkEntry entry, Member member) {
    return reconfigurator
        .driver()
        .moving(entry.handle())
        .filter(reconfiguration -> reconfiguration.needsCopy(member))
        .flatMap(reconfiguration -> reconfiguration.answerOf(member.server()))
        .filter(answer -> answer.accepted() < entry.active().version())
        .isPresent();
  }

  private boolean isUnrecoverable(ChunkEntry entry, Member member) {
    return replicas
        .find(entry.handle(), member.server())
        .filter(
            report ->
                report.condemned()
                    && ReplicaFacts.isMember(entry, member.server(), report.replica()))
        .isPresent();
  }

  /** Deletes one orphan replica so that its server can take a new one. */
  void makeRoom(ChunkEntry entry, Set<ServerId> without) {
    boolean mayDelete = needsRoom(entry);
    for (Map.Entry<ServerId, ReplicaReport> one : replicas.of(entry.handle()).entrySet()) {
      ServerId server = one.getKey();
      ReplicaReport report = one.getValue();
      if (!without.contains(server)
          && (mayDelete || isSuperseded(entry, server, report))
          && servers.status(server).mayTakeReplica()
          && facts.isOutside(entry, server, report)
          && !ReplicaFacts.isWhole(entry, report)) {
        deleter.delete(server, report);
        return;
      }
    }
  }

  /**
   * Frees a server when intact orphans of a sealed chunk occupy every possible target. The
   * collector keeps them until the chunk is repaired, so repair would never start. A member and
   * another intact orphan always remain.
   */
  void deleteSpareOrphan(ChunkEntry entry, Set<ServerId> withRoom) {
    if (!entry.learners().isEmpty() || !facts.isHeldWhole(entry)) {
      return;
    }
    List<Map.Entry<ServerId, ReplicaReport>> intact =
        replicas.of(entry.handle()).entrySet().stream()
            .filter(one -> isIntactOrphan(entry, one.getKey(), one.getValue()))
            .toList();
    if (intact.size() >= 2
        && intact.stream().noneMatch(one -> deleter.isDeleting(one.getKey(), entry.handle()))) {
      intact.stream()
          .filter(one -> withRoom.contains(one.getKey()))
          .findFirst()
          .ifPresent(one -> deleter.delete(one.getKey(), one.getValue()));
    }
  }

  private boolean isIntactOrphan(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return servers.status(server).isResponsive()
        && facts.isOutside(entry, server, report)
        && (entry.pending().isEmpty() || facts.accepted(server, report) <= entry.active().version())
        && ReplicaFacts.isWhole(entry, report);
  }

  /**
   * Whether an orphan on a learner's server prevents the copy; a replica at the active version is
   * never overwritten. Deletes it if writes are blocked, and otherwise leaves it to the collector.
   */
  boolean clearObstacle(ChunkEntry entry, ServerId server, ReplicaReport report) {
    boolean obstacle =
        facts.isOutside(entry, server, report)
            && facts.accepted(server, report) >= entry.active().version();
    if (obstacle
        && (needsRoom(entry) || isDispensable(entry, server))
        && !ReplicaFacts.isWhole(entry, report)) {
      deleter.delete(server, report);
    }
    return obstacle;
  }

  /** Whether writes are blocked for lack of a replica, and discarding an old one is safe. */
  private boolean needsRoom(ChunkEntry entry) {
    boolean blocked =
        entry.pending().isPresent()
            ? reconfigurator.driver().waitsForReplicas(entry)
            : writableMembers(entry) < reconfigurator.driver().settings(entry).minReplicas();
    return blocked
        && hasAuthoritativeReplica(entry)
        && entry.active().members().stream().anyMatch(member -> health.isUsable(entry, member));
  }

  /** The number of members that the primary can write to. */
  private int writableMembers(ChunkEntry entry) {
    Set<ServerId> blamed = reconfigurator.failures().blamed(entry);
    int writableMembers = 0;
    for (Member member : entry.active().members()) {
      if (servers.status(member.server()).isResponsive()
          && !blamed.contains(member.server())
          && !facts.isReportedBad(entry, member)) {
        writableMembers++;
      }
    }
    return writableMembers;
  }

  /**
   * Whether a reachable, undamaged member certainly has all acknowledged data.
   *
   * <p>Without a pending reconfiguration that is the primary, since nothing is acknowledged without
   * its append. With one, it is the lone recovery source: it belongs to the active version and has
   * promised the pending one, so nothing more can be acknowledged without it.
   *
   * <p>An orphan then holds nothing of value. It is not readmitted once its deletion is ordered,
   * and a late delete cannot hit a newer replica, because replica ids are not reused.
   */
  private boolean hasAuthoritativeReplica(ChunkEntry entry) {
    Optional<Member> authority =
        entry.pending().isPresent()
            ? reconfigurator.driver().loneSeed(entry)
            : entry
                .lease()
                .filter(lease -> !lease.revoked() && lease.version() == entry.active().version())
                .flatMap(lease -> entry.active().memberAt(lease.server()));
    return authority.isPresent()
        && servers.status(authority.get().server()).isResponsive()
        && !facts.isReportedBad(entry, authority.get());
  }
}
