package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.Removal;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.reconfig.FailureReports;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Frees a server for a new replica when writes are blocked and every server already has an old one.
 * It chooses the replica, and the {@link RemovalGate} decides whether that may go.
 *
 * <p>A lost replica can be refilled on its own server when no other has room. The source must be a
 * certain member that has promised. If the lost replica has no data at all, an uncertain source is
 * enough once all members have answered.
 */
public final class BlockedWrites {
  private final ChunkBackoff exclusions = new ChunkBackoff();
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaHealth health;
  private final ReplicaFacts facts;
  private final RemovalGate gate;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final FailureReports failures;

  public BlockedWrites(
      TermContext context,
      ReplicaHealth health,
      ReplicaFacts facts,
      RemovalGate gate,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests,
      FailureReports failures) {
    this.failures = failures;
    this.requests = requests;
    this.driver = driver;
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.health = health;
    this.facts = facts;
    this.gate = gate;
  }

  /**
   * A member to overwrite: one whose replica is missing, unrecoverable or too far behind. Never one
   * that only waits for disk space or block repair.
   */
  Optional<Member> toReplace(ChunkEntry entry, Set<ServerId> withRoom) {
    if (entry.pending().isEmpty() || !needsRoom(entry)) {
      return Optional.empty();
    }
    return entry.active().members().stream()
        .filter(member -> withRoom.contains(member.server()))
        .filter(
            member -> servers.status(member.server()).isResponsive() && !entry.isReplaced(member))
        // A reopening that waits for a missing or damaged replica is abandoned instead.
        .filter(member -> !entry.isSealed() || driver.needsCopy(entry.handle(), member))
        .filter(member ->
            driver.isLost(entry.handle(), member)
                || isUnrecoverable(entry, member)
                || isOutdated(entry, member))
        .filter(member ->
            gate.isProven(new Removal.OfReplica(RemovalReason.MEMBER_BLOCKS_WRITES, entry, member)))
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
        .filter(member ->
            facts.hasFailedDisk(member.server(), member.disk()) && !health.isUsable(entry, member))
        .findFirst();
  }

  /**
   * Whether the member never started the active version and cannot catch up, as after a restore.
   * Although it is certain, it can never be the recovery source.
   */
  private boolean isOutdated(ChunkEntry entry, Member member) {
    return driver
        .moving(entry.handle())
        .filter(reconfiguration -> reconfiguration.needsCopy(member))
        .flatMap(reconfiguration -> reconfiguration.answerOf(member.server()))
        .filter(answer -> answer.accepted() < entry.active().version())
        .isPresent();
  }

  private boolean isUnrecoverable(ChunkEntry entry, Member member) {
    return replicas
        .find(entry.handle(), member.server())
        .filter(report ->
            (report.condemned() || facts.hasFailedDisk(member.server(), report.disk()))
                && ReplicaFacts.isMember(entry, member.server(), report.replica()))
        .isPresent();
  }

  /** Drops a bad member of an open chunk; its primary would notice only at the next write. */
  void exclude(ChunkEntry entry, Member bad, long now) {
    long usable =
        entry.active().members().stream().filter(member -> health.isUsable(entry, member)).count();
    if (usable >= driver.settings(entry).minReplicas()) {
      reconfigureWithout(entry, bad, now);
    }
  }

  void reconfigureWithout(ChunkEntry entry, Member bad, long now) {
    if (exclusions.tryAttempt(entry.handle(), now)) {
      requests.want(
          entry.handle(),
          ReconfigurationReason.MEMBER_FAILED,
          ReconfigurationKind.KEEP_OPEN,
          Set.of(bad.server()));
    }
  }

  /** The chunk has no bad member, so the next one is excluded without delay. */
  void resetExclusions(ChunkHandle chunk) {
    exclusions.reset(chunk);
  }

  /** Deletes one orphan replica so that its server can take a new one. */
  void makeRoom(ChunkEntry entry, Set<ServerId> without) {
    if (!needsRoom(entry)) {
      return;
    }
    for (Map.Entry<ServerId, ReplicaReport> one : replicas.of(entry.handle()).entrySet()) {
      ServerId server = one.getKey();
      if (!without.contains(server)
          && servers.status(server).mayTakeReplica()
          && facts.isOutside(entry, server, one.getValue())
          && gate.delete(RemovalReason.ORPHAN_BLOCKS_WRITES, entry, server, one.getValue())) {
        return;
      }
    }
  }

  /**
   * Gives up a stuck reopening if an orphan has the logged seal. Such an orphan may occupy the only
   * server for a copy, or be the last whole replica, and it is readmitted or replaced only while
   * the chunk is at rest.
   */
  void abandonReopeningForOrphan(ChunkEntry entry) {
    boolean stuck =
        entry.learners().isEmpty()
            && driver
                .moving(entry.handle())
                .filter(reconfiguration -> !reconfiguration.search().expectsPromises())
                .isPresent();
    if (stuck && hasWholeOrphan(entry)) {
      driver.abandonReopening(entry);
    }
  }

  private boolean hasWholeOrphan(ChunkEntry entry) {
    return replicas.of(entry.handle()).entrySet().stream()
        .anyMatch(one ->
            servers.status(one.getKey()).isResponsive()
                && facts.isOutside(entry, one.getKey(), one.getValue())
                && ReplicaFacts.isWhole(entry, one.getValue()));
  }

  /**
   * Frees a server when intact orphans of a sealed chunk occupy every possible target. The
   * collector keeps them until the chunk is repaired, so repair would never start.
   */
  void deleteSpareOrphan(ChunkEntry entry, Set<ServerId> withRoom) {
    if (!entry.learners().isEmpty()) {
      return;
    }
    facts.intactOrphans(entry).stream()
        .filter(withRoom::contains)
        .findFirst()
        .ifPresent(server ->
            gate.delete(
                RemovalReason.SPARE_ORPHAN,
                entry,
                server,
                replicas.find(entry.handle(), server).orElseThrow()));
  }

  /**
   * Whether an orphan on a learner's server prevents the copy; a replica at the active version is
   * never overwritten. Deletes it if writes are blocked, and otherwise leaves it to the collector.
   */
  boolean clearObstacle(ChunkEntry entry, ServerId server, ReplicaReport report) {
    boolean obstacle =
        facts.isOutside(entry, server, report)
            && facts.accepted(server, report) >= entry.active().version();
    if (obstacle && needsRoom(entry)) {
      gate.delete(RemovalReason.ORPHAN_BLOCKS_COPY, entry, server, report);
    }
    return obstacle;
  }

  /** Whether writes are blocked for lack of a replica, and there is a member to copy from. */
  private boolean needsRoom(ChunkEntry entry) {
    boolean blocked =
        entry.pending().isPresent()
            ? driver.lacksReplicas(entry)
            : writableMembers(entry) < driver.settings(entry).minReplicas();
    return blocked
        && entry.active().members().stream().anyMatch(member -> health.isUsable(entry, member));
  }

  /** The number of members that the primary can write to. */
  private int writableMembers(ChunkEntry entry) {
    Set<ServerId> blamed = failures.blamed(entry);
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
}
