package io.leasefs.master.replication;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tells learners (replicas being copied) where to copy from, and promotes them when they finish.
 */
public final class LearnerTracker {
  /** When each learner was first seen or last made progress. */
  private final Map<ChunkHandle, Map<Learner, Long>> progress = new HashMap<>();

  private final ChunkBackoff joins = new ChunkBackoff();
  private final long copyTimeoutNanos;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final CopyPolicy copyPolicy;
  private final ReplicaFacts replicaFacts;
  private final Origins origins;
  private final ReplicaHealth health;
  private final MembershipLog membership;
  private final BlockedWrites blockedWrites;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final CopySources sources = new CopySources(this::site);

  public LearnerTracker(
      TermContext context,
      Outbox outbox,
      CopyPolicy copyPolicy,
      ReplicaFacts replicaFacts,
      Origins origins,
      ReplicaHealth health,
      MembershipLog membership,
      BlockedWrites blockedWrites,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests) {
    this.requests = requests;
    this.driver = driver;
    this.copyTimeoutNanos = context.settings().repairDelays().copyNanos();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.outbox = outbox;
    this.copyPolicy = copyPolicy;
    this.replicaFacts = replicaFacts;
    this.origins = origins;
    this.health = health;
    this.membership = membership;
    this.blockedWrites = blockedWrites;
  }

  /** Updates the copy commands. A learner joins an open chunk only if {@code mayReconfigure}. */
  void check(ChunkEntry entry, boolean mayReconfigure, long now) {
    ChunkHandle chunk = entry.handle();
    if (entry.learners().isEmpty()) {
      forget(chunk);
      return;
    }
    Map<Learner, Long> latest = new HashMap<>();
    for (Learner learner : entry.learners()) {
      latest.put(
          learner,
          servers.isCopying(chunk, learner.member()) ? now : now - idleNanos(entry, learner, now));
    }
    progress.put(chunk, latest);
    Map<ServerId, Command> commands = new TreeMap<>();
    if (!metadata.isDeleted(entry)) {
      for (Learner learner : entry.learners()) {
        advance(entry, learner, mayReconfigure, now)
            .ifPresent(copy -> commands.put(learner.member().server(), prioritize(entry, copy)));
      }
    }
    sources.retain(chunk, commands.keySet());
    outbox.replace(chunk, Outbox.Slot.COPY, commands);
  }

  /**
   * Withdraws the commands for the learners of a server's earlier incarnation, without waiting for
   * the next check. If it had lost such a replica, it would create it again without its promises.
   */
  public void serverRestarted(ServerId server) {
    progress.keySet().forEach(chunk -> outbox.drop(server, chunk, Outbox.Slot.COPY));
  }

  /** Whether the learner can still become a member. */
  boolean isViable(ChunkEntry entry, Learner learner, long now) {
    Server server = servers.find(learner.member().server());
    return server != null
        && !health.shouldBypass(server.id())
        && isSameIncarnation(learner)
        && server.diskUsable(learner.member().disk())
        && idleNanos(entry, learner, now) < copyTimeoutNanos
        && !isUseless(entry, learner)
        && !driver.needsCopy(entry.handle(), learner.member());
  }

  void forget(ChunkHandle chunk) {
    progress.remove(chunk);
    joins.reset(chunk);
    sources.retain(chunk, Set.of());
  }

  private CopyCommand prioritize(ChunkEntry entry, CopyCommand copy) {
    return health.isEndangered(entry)
        ? copy.withPriority(Copies.Priority.URGENT)
        : copyPolicy.inBackground(copy);
  }

  /** Promotes the learner if it is ready; returns the copy that it should be running, if any. */
  private Optional<CopyCommand> advance(
      ChunkEntry entry, Learner learner, boolean mayReconfigure, long now) {
    if (!isSameIncarnation(learner)) {
      return Optional.empty();
    }
    ServerId server = learner.member().server();
    ChunkHandle chunk = entry.handle();
    Optional<ReplicaReport> report = replicas.find(chunk, server);
    boolean isLearnerReplica =
        report.isPresent() && report.get().replica().equals(learner.member().replica());
    if (isLearnerReplica && holdsLoggedSeal(entry, report.get())) {
      membership.promote(chunk, learner, entry.seal().orElseThrow());
      return Optional.empty();
    }
    if (mayReconfigure
        && !entry.isSealed()
        && entry.pending().isEmpty()
        && driver.settings(entry).caughtUp().contains(learner.member().replica())
        && joins.tryAttempt(chunk, now)) {
      requests.want(chunk, ReconfigurationReason.MEMBER_JOINS, ReconfigurationKind.KEEP_OPEN);
    }
    List<Member> damaged = health.partialSources(entry);
    if (!damaged.isEmpty()) {
      return ReplicationPlanner.source(damaged, idleNanos(entry, learner, now))
          .map(source ->
              copy(entry, learner.member(), source, Optional.empty(), /* partial= */ true));
    }
    if (needsRebuild(entry)) {
      return rebuild(entry, learner.member());
    }
    if (report.isPresent()
        && !isLearnerReplica
        && blockedWrites.clearObstacle(entry, server, report.get())) {
      return Optional.empty();
    }
    return source(entry, server, idleNanos(entry, learner, now))
        .map(source ->
            copy(entry, learner.member(), source, Optional.empty(), /* partial= */ false));
  }

  private CopyCommand copy(
      ChunkEntry entry,
      Member learner,
      Member source,
      Optional<Erasure.Rebuild> rebuild,
      boolean partial) {
    return new CopyCommand(
        origins.specOf(entry),
        learner,
        entry.active().version(),
        source,
        servers.address(source.server()),
        entry.seal(),
        Optional.empty(),
        rebuild,
        Copies.Priority.NORMAL,
        partial);
  }

  private boolean needsRebuild(ChunkEntry entry) {
    return metadata.stripe(entry.handle()).isPresent()
        && entry.active().members().stream()
            .noneMatch(
                member -> health.isUsable(entry, member) && !health.shouldBypass(member.server()));
  }

  /**
   * An older server deletes its corrupt replica first, so the command needs enough sources that are
   * known to be intact.
   */
  private Optional<CopyCommand> rebuild(ChunkEntry entry, Member learner) {
    Stripe stripe = metadata.stripe(entry.handle()).orElse(null);
    if (stripe == null || replicaFacts.spareMembers(entry.handle()) < 0) {
      return Optional.empty();
    }
    return servers
        .reconstruction(entry.handle())
        .map(from ->
            new Erasure.Rebuild(
                from, /* encodes= */ false, entry.active().firstSerial(), stripe.id().value()))
        .map(rebuild -> copy(entry, learner, learner, Optional.of(rebuild), /* partial= */ false));
  }

  /**
   * The best source first, then each usable member in turn while the copy makes no progress. A
   * running copy ignores a command with another source. An open chunk's best source is its primary.
   */
  private Optional<Member> source(ChunkEntry entry, ServerId target, long idleNanos) {
    List<Member> usable = new ArrayList<>();
    for (Member member : entry.active().members()) {
      if (!member.server().equals(target) && health.isUsable(entry, member)) {
        boolean primary = entry.active().primary().equals(Optional.of(member.server()));
        usable.add(primary ? 0 : usable.size(), member);
      }
    }
    if (!usable.stream().allMatch(member -> health.shouldBypass(member.server()))) {
      usable.removeIf(member -> health.shouldBypass(member.server()));
    }
    return ReplicationPlanner.source(
        entry.isSealed() ? sources.order(entry.handle(), target, usable) : usable, idleNanos);
  }

  private CopySources.Site site(ServerId id) {
    Server server = Objects.requireNonNull(servers.find(id));
    return new CopySources.Site(
        server.endpoints().internal().host(), server.rack(), servers.status(server).isSlow());
  }

  /**
   * Whether the copy must start again: it is damaged, it predates the current seal, or another
   * replica on its server prevents it.
   */
  private boolean isUseless(ChunkEntry entry, Learner learner) {
    Optional<ReplicaReport> report = replicas.find(entry.handle(), learner.member().server());
    if (report.isEmpty()) {
      return false;
    }
    long version = entry.active().version();
    if (!report.get().replica().equals(learner.member().replica())) {
      return report.get().accepted() >= version
          && !needsRebuild(entry)
          && !makesWayForLearner(entry, learner.member().server(), report.get());
    }
    boolean early = !holdsLoggedSeal(entry, report.get()) || report.get().accepted() < version;
    boolean sealed = entry.seal().isPresent() && entry.pending().isEmpty();
    return sealed ? early : report.get().state() == ReplicaState.DAMAGED;
  }

  /** A member is deleted for its replacement, unless it has turned out to be intact. */
  private boolean makesWayForLearner(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return ReplicaFacts.isMember(entry, server, report.replica())
        && (entry.pending().isPresent() || !replicaFacts.isIntactMember(entry, server, report));
  }

  /** A copy that lacks blocks counts only while no better one can be made. */
  private boolean holdsLoggedSeal(ChunkEntry entry, ReplicaReport report) {
    if (report.state() == ReplicaState.DAMAGED) {
      return report.mendable()
          && report.seal().equals(entry.seal())
          && !health.partialSources(entry).isEmpty();
    }
    return report.state() == ReplicaState.SEALED && ReplicaFacts.isWhole(entry, report);
  }

  private boolean isSameIncarnation(Learner learner) {
    return servers
        .incarnation(learner.member().server())
        .equals(Optional.of(learner.incarnation()));
  }

  private long idleNanos(ChunkEntry entry, Learner learner, long now) {
    return now - progress.getOrDefault(entry.handle(), Map.of()).getOrDefault(learner, now);
  }
}
