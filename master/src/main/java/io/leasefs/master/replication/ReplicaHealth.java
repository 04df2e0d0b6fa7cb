package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.SealTracker;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Determines the health of a chunk's members by comparing their reports with the log. */
public final class ReplicaHealth {
  /** Beyond this, as after the loss of a disk, the oldest grace periods end early. */
  private static final int MAX_TIMED_CHUNKS = 50_000;

  /** Since when each member has failed to confirm this version or its seal. */
  private record Unconfirmed(long version, boolean sealed, Map<Member, Long> since) {}

  private final LinkedHashMap<ChunkHandle, Unconfirmed> unconfirmed = new LinkedHashMap<>();
  private final ChunkSet overdue = new ChunkSet();
  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaFacts replicaFacts;
  private final ServerWatcher watcher;
  private final BlockRepair blockRepair;
  private final RestoredChunks restored;
  private final SealTracker seals;
  private final ReconfigurationDriver driver;

  public ReplicaHealth(
      TermContext context,
      ReplicaFacts replicaFacts,
      ServerWatcher watcher,
      BlockRepair blockRepair,
      RestoredChunks restored,
      SealTracker seals,
      ReconfigurationDriver driver) {
    this.driver = driver;
    this.seals = seals;
    this.restored = restored;
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.replicaFacts = replicaFacts;
    this.watcher = watcher;
    this.blockRepair = blockRepair;
  }

  /**
   * Whether the chunk is sealed with exactly the right replicas, so only an event can change it.
   */
  public boolean isHealthy(ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    List<Member> members = entry.active().members();
    if (isActive(entry) || reports.size() != members.size() || members.size() != requested(entry)) {
      return false;
    }
    for (Member member : members) {
      ReplicaReport report = reports.get(member.server());
      if (report == null
          || !report.replica().equals(member.replica())
          || !ReplicaFacts.isWhole(entry, report)
          || report.lengthBytes() != entry.seal().orElseThrow().lengthBytes()
          || (report.accepted() > entry.active().version() && !isAbandoned(entry, report))
          || (report.accepted() < entry.active().version()
              && replicas.accepted(entry.handle(), member) < entry.active().version())
          || servers.isLeaving(entry, member)) {
        return false;
      }
    }
    return true;
  }

  /** Whether this log has begun the replica's version, which a chunk at rest has then given up. */
  private static boolean isAbandoned(ChunkEntry entry, ReplicaReport report) {
    return report.accepted() <= entry.lastVersion()
        && Ordinal.generation(report.accepted()) == Ordinal.generation(entry.lastVersion());
  }

  /** Whether the chunk is open, changing or being copied. */
  static boolean isActive(ChunkEntry entry) {
    return !entry.isSealed() || entry.pending().isPresent() || !entry.learners().isEmpty();
  }

  /** The file's replication factor, limited by the number of servers; zero if the file is gone. */
  public int goal(ChunkEntry entry) {
    return attainable(entry, requested(entry));
  }

  private int requested(ChunkEntry entry) {
    return metadata.file(entry).map(FileEntry::replication).orElse(0);
  }

  /** Uses the current number of servers, since an outdated limit would remove a needed replica. */
  private int attainable(ChunkEntry entry, int requested) {
    long staying =
        entry.active().members().stream()
            .filter(one -> !servers.status(one.server()).isDraining())
            .count();
    if (staying >= requested) {
      return requested;
    }
    int draining = servers.drainingCount();
    return Math.min(
        requested,
        ReplicationPlanner.highestReplication(
            servers.all().size(), draining, settings.replication()));
  }

  /**
   * Starts and stops the grace periods of members whose reports are behind the log.
   *
   * @return another chunk, if its grace period has ended early to make room
   */
  Optional<ChunkHandle> observe(ChunkEntry entry, Map<ServerId, ReplicaReport> reports, long now) {
    Map<Member, Long> since = new HashMap<>();
    for (Member member : entry.active().members()) {
      Optional<ReplicaReport> memberReport =
          Optional.ofNullable(reports.get(member.server()))
              .filter(report -> report.replica().equals(member.replica()));
      if (servers.status(member.server()).isAlive() && lacks(entry, member, memberReport)) {
        since.put(member, timers(entry).getOrDefault(member, now));
      }
    }
    if (since.isEmpty() || !entry.isSealed()) {
      overdue.remove(entry.handle());
    }
    if (since.isEmpty()) {
      unconfirmed.remove(entry.handle());
    } else if (!overdue.contains(entry.handle())) {
      unconfirmed.put(
          entry.handle(), new Unconfirmed(entry.active().version(), entry.isSealed(), since));
      if (unconfirmed.size() > MAX_TIMED_CHUNKS) {
        Map.Entry<ChunkHandle, Unconfirmed> oldest = unconfirmed.pollFirstEntry();
        overdue.add(oldest.getKey());
        // The next check of an open chunk starts a new grace period.
        return oldest.getValue().sealed() ? Optional.of(oldest.getKey()) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /** Whether a member had not confirmed the logged version or seal at the last check. */
  boolean awaitsConfirmation(ChunkHandle chunk) {
    return unconfirmed.containsKey(chunk);
  }

  /** Whether the chunk has as many good members as it should, and no other replicas or changes. */
  boolean isComplete(ChunkEntry entry, ReplicaCount count, long now) {
    List<Member> members = entry.active().members();
    return entry.pending().isEmpty()
        && entry.learners().isEmpty()
        && members.size() == count.goal()
        && count.stale() == 0
        && !restored.isRestored(entry)
        && !awaitsConfirmation(entry.handle())
        && members.stream().allMatch(member -> of(entry, member, now) == Health.GOOD);
  }

  /**
   * Repeats the commit point to members that have been behind for more than a moment. After the
   * grace period, only a member that can still confirm the seal gets it. The chunk may have no
   * other source for a copy, and may not have been checked during that period.
   */
  void remindLagging(ChunkEntry entry, long now) {
    for (Member member : entry.active().members()) {
      long lag = lagNanos(entry, member, now);
      if (lag >= settings.terms().heartbeatNanos()
          && replicas
              .reportOf(entry.handle(), member)
              .filter(report -> lag <= settings.terms().ttlNanos() || canConfirmSeal(entry, report))
              .isPresent()) {
        seals.settleAgain(entry, member.server());
      }
    }
  }

  /** Whether the replica has every record, but has yet to commit the seal or to checksum it. */
  private static boolean canConfirmSeal(ChunkEntry entry, ReplicaReport report) {
    return entry.isSealed()
        && report.state() != ReplicaState.DAMAGED
        && report.accepted() >= entry.active().version()
        && report.lastSerial() >= entry.committedSerial()
        && report.seal().map(ChunkSeal::serial).orElse(-1L) < entry.seal().orElseThrow().serial();
  }

  void forget(ChunkHandle chunk) {
    unconfirmed.remove(chunk);
    overdue.remove(chunk);
  }

  public Health of(ChunkEntry entry, Member member, long now) {
    ServerId server = member.server();
    if (!servers.status(server).countsTowardsRedundancy()) {
      return watcher.nanosUntilLost(server, now) == 0 ? Health.LOST : Health.AWAY;
    }
    if (entry.pending().isPresent() && (shouldBypass(server) || blocksByStopping(entry, server))) {
      return Health.AWAY; // the reconfiguration leaves it out
    }
    Optional<ReplicaReport> any = replicas.find(entry.handle(), server);
    if (entry.isReplaced(member)
        || any.filter(report -> report.replica().equals(ReplicaReport.UNKNOWN)).isPresent()) {
      return Health.DAMAGED;
    }
    Optional<ReplicaReport> memberReport =
        any.filter(report -> report.replica().equals(member.replica()));
    boolean damaged =
        memberReport.isPresent()
            ? memberReport.get().state() == ReplicaState.DAMAGED
                || driver.needsCopy(entry.handle(), member)
            : driver.lacks(entry.handle(), member);
    if (damaged) {
      if (!blockRepair.isRepairable(entry, member)) {
        return Health.DAMAGED;
      }
      return blockRepair.isInProgress(entry, member, now) ? Health.REPAIRING : Health.CORRUPT;
    }
    if (lacks(entry, member, memberReport)
        && lagNanos(entry, member, now) > settings.terms().ttlNanos()) {
      // A replica that has the version start may only have missed the commit of its seal.
      boolean started = replicas.accepted(entry.handle(), member) >= entry.active().version();
      return memberReport.isPresent() && started ? Health.BEHIND : Health.DAMAGED;
    }
    return servers.isLeaving(entry, member) ? Health.DRAINING : Health.GOOD;
  }

  /** Whether the member is reachable and confirmed to be good, with no grace period. */
  public boolean isUsable(ChunkEntry entry, Member member) {
    Health health = of(entry, member, clock.nanos());
    return (health == Health.GOOD || health == Health.DRAINING)
        && servers.status(member.server()).mayServeAsSource()
        && !lacks(entry, member, replicas.reportOf(entry.handle(), member));
  }

  /** The number of usable members that are not on a draining server. */
  long lastingMembers(ChunkEntry entry) {
    return entry.active().members().stream()
        .filter(member -> isUsable(entry, member) && !servers.status(member.server()).isDraining())
        .count();
  }

  /** Whether no member is good or can be expected to recover. */
  boolean needsAllReplaced(ChunkEntry entry) {
    long now = clock.nanos();
    return entry.active().members().stream()
        .allMatch(one -> of(entry, one, now).needsReplacement());
  }

  /** The corrupt members of a sealed chunk, if it can be neither copied nor rebuilt as a whole. */
  List<Member> partialSources(ChunkEntry entry) {
    List<Member> members = entry.active().members();
    if (!entry.isSealed()
        || entry.pending().isPresent()
        || members.stream().anyMatch(member -> isUsable(entry, member))
        || replicaFacts.spareMembers(entry.handle()) >= 0) {
      return List.of();
    }
    return members.stream().filter(member -> blockRepair.isRepairable(entry, member)).toList();
  }

  /** Whether the chunk has lost so much redundancy that one more failure would destroy it. */
  boolean isEndangered(ChunkEntry entry) {
    long usable = entry.active().members().stream().filter(one -> isUsable(entry, one)).count();
    return usable < Math.clamp(goal(entry), 1, 2) && replicaFacts.spareMembers(entry.handle()) <= 0;
  }

  ReplicaCount count(ChunkEntry entry, Map<ServerId, ReplicaReport> reports, long now) {
    int good = 0;
    int damaged = 0;
    int repairable = 0;
    for (Member member : entry.active().members()) {
      ReplicaReport report = reports.get(member.server());
      boolean live = servers.status(member.server()).countsTowardsRedundancy();
      if (report == null || !report.replica().equals(member.replica())) {
        good +=
            live && (!entry.isSealed() || (report == null && isReportDue(entry, member, now)))
                ? 1
                : 0;
      } else if (report.state() == ReplicaState.DAMAGED) {
        // On a failed disk, it is missing rather than corrupt: it may return intact.
        if (!replicaFacts.hasFailedDisk(member.server(), report.disk())) {
          damaged++;
          repairable += report.mendable() ? 1 : 0;
        }
      } else if (live
          && !ReplicaFacts.hasDiverged(entry, report)
          && !hasLostRecords(entry, member, report, now)) {
        good++;
      }
    }
    if (driver.lacksSource(entry)) {
      good = 0;
    }
    int stale = 0;
    for (ServerId server : reports.keySet()) {
      if (entry.active().memberAt(server).isEmpty() && entry.learnerAt(server).isEmpty()) {
        stale++;
      }
    }
    // A stripe protects its members until it is removed, also while they are replicated again.
    boolean reconstructible = replicaFacts.spareMembers(entry.handle()) >= 0;
    int requested = reconstructible ? 1 : requested(entry);
    return new ReplicaCount(
        requested, attainable(entry, requested), good, damaged, repairable, stale, reconstructible);
  }

  /**
   * Whether the member can never confirm the logged seal. It has a grace period, unless a reopening
   * has asked it.
   */
  private boolean hasLostRecords(ChunkEntry entry, Member member, ReplicaReport report, long now) {
    return entry.isSealed()
        && !ReplicaFacts.isWhole(entry, report)
        && !canConfirmSeal(entry, report)
        && (lagNanos(entry, member, now) > settings.terms().ttlNanos()
            || driver.lacksLoggedRecords(entry, member));
  }

  /** A new replica may be logged up to a heartbeat before its server reports it. */
  private boolean isReportDue(ChunkEntry entry, Member member, long now) {
    long created = member.replica().value();
    return created > term.startOrdinal()
        && servers.session(member.server()).filter(session -> created > session.value()).isPresent()
        && lagNanos(entry, member, now) < settings.terms().evidenceNanos();
  }

  /**
   * Whether the member has not confirmed the logged version or seal, as after a disk replacement or
   * power loss. In version 1 of an open chunk, a member may still be waiting for the first write.
   */
  private boolean lacks(ChunkEntry entry, Member member, Optional<ReplicaReport> memberReport) {
    Server known = servers.find(member.server());
    if (known == null || !known.reportedInFull()) {
      return false;
    }
    if (entry.seal().isPresent() && memberReport.isEmpty()) {
      return true;
    }
    if (entry.pending().isPresent()) {
      return false; // the reconfiguration itself asks each member
    }
    if (entry.seal().isPresent()
        && !memberReport.flatMap(ReplicaReport::seal).equals(entry.seal())) {
      return true;
    }
    // The seal may predate the logged version, which a member needs to be a recovery source.
    long version = entry.active().version();
    return version > 1
        ? replicas.accepted(entry.handle(), member) < version
        : memberReport.isEmpty() && missedCreation(entry, member);
  }

  /** Whether another member has a replica, and a write no longer creates one for this member. */
  private boolean missedCreation(ChunkEntry entry, Member member) {
    Optional<Long> incarnation = servers.incarnation(member.server());
    return entry.initialMembers().stream()
            .filter(initial -> initial.member().equals(member))
            .anyMatch(initial -> incarnation.filter(now -> now > initial.incarnation()).isPresent())
        && entry.active().members().stream()
            .anyMatch(other -> replicas.reportOf(entry.handle(), other).isPresent());
  }

  /** A chunk with too few replicas left need not wait for a stopped server's session to end. */
  private boolean blocksByStopping(ChunkEntry entry, ServerId id) {
    var server = servers.find(id);
    return server != null
        && server.stoppedMillis().isPresent()
        && servers.status(id).isFailing()
        && driver.loneSeed(entry).isPresent();
  }

  /** Whether peers cannot reach the server, so that a copy should go to another one. */
  boolean shouldBypass(ServerId server) {
    return servers.status(server).isUnreachable() && placementAvoidsUnreachableServers();
  }

  /** With fewer reachable servers, a copy that is given up would only start there again. */
  private boolean placementAvoidsUnreachableServers() {
    return servers.countUpTo(2, ServerStatus::canStoreWrites) == 2;
  }

  private long lagNanos(ChunkEntry entry, Member member, long now) {
    if (overdue.contains(entry.handle())) {
      return Long.MAX_VALUE;
    }
    return now - timers(entry).getOrDefault(member, now);
  }

  private Map<Member, Long> timers(ChunkEntry entry) {
    Unconfirmed known = unconfirmed.get(entry.handle());
    return known != null
            && known.version() == entry.active().version()
            && known.sealed() == entry.isSealed()
        ? known.since()
        : Map.of();
  }
}
