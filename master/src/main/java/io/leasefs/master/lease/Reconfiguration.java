package io.leasefs.master.lease;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.MemberFailure;
import io.leasefs.common.api.Heartbeat.RecoverCommand;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.SealCommand;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Activate;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans one reconfiguration of one chunk, from Begin to Activate (protocol, section 4).
 *
 * <h2>How it works</h2>
 *
 * The logged state of the reconfiguration is passed in; this class stores only the replicas'
 * replies to the current leader. {@link #plan} is called after every event and at the deadline that
 * it returns. It gives the commands that the servers should have received by now, which the caller
 * retransmits, and the next log entry to propose. Lost messages and leader changes therefore need
 * no special handling.
 *
 * <h2>Choosing the seed</h2>
 *
 * The seed is the replica whose history the others adopt. An acknowledgement requires every member,
 * so any one certain member has all acknowledged data and can be the seed. The reconfiguration
 * therefore does not wait for members that have failed. It does wait for those that are only slow,
 * because dropping one would add a copy to the load. A seed that reaches no other member, although
 * the master can, is skipped in the next version. That is safe even if it has accepted a higher
 * version, which was never activated. If no member is certain, the reconfiguration waits for every
 * member of the active configuration, because a silent one may have kept its power. It continues
 * without dead members if they cannot have more acknowledged data, or an operator has given them
 * up. It never starts a version below a serial that any member knows to be committed.
 *
 * <h2>Members that need a full copy</h2>
 *
 * A member cannot catch up from the seed's journal if the records it lacks have already been
 * trimmed from it. Neither side has failed, so the seed is kept and the member is not waited for.
 * The member is left out of this and later versions with that seed ({@link #needsCopy}). If too few
 * members remain, the reconfiguration stays in the seal phase, with no seed logged, until repair
 * has created a replica that can take part ({@link #loneSeed}).
 *
 * <p>Times are nanoseconds on the master's clock. No I/O; control loop only.
 */
public final class Reconfiguration {
  /**
   * How long to wait for members that were reported as failed, once the reconfiguration could
   * proceed without them.
   */
  public static final long PATIENCE_NANOS = 100_000_000;

  /**
   * How long to wait for the promise of a working member that the reconfiguration does not need.
   */
  public static final long SLOW_MEMBER_NANOS = 15_000_000_000L;

  /** How long working targets may take to catch up. Clients do not count this time. */
  public static final long SLOW_RECOVERY_NANOS = 120_000_000_000L;

  /** How long uncertain members that have all acknowledged data still wait for a dead one. */
  public static final long DEAD_MEMBER_NANOS = 30_000_000_000L;

  private static final long STALLED_NANOS = 5_000_000_000L;

  /** A seed that reaches no member for this long, although the master can, may be partitioned. */
  private static final long ISOLATED_SEED_NANOS = 2_000_000_000L;

  /** The master's current view of the chunkservers. */
  public interface Servers {
    /** The session of the registered incarnation, unless it has ended. */
    Optional<SessionId> session(ServerId server);

    /** The registered incarnation; empty if its session has ended. */
    Optional<Long> incarnation(ServerId server);

    /** What the server may be used for. */
    ServerStatus status(ServerId server);

    /** Empty if it is unknown. */
    default String rack(ServerId server) {
      return "";
    }

    /** The number of chunk leases that the server holds. */
    int leases(ServerId server);

    /** The address at which other chunkservers reach the server. */
    ServerAddress address(ServerId server);
  }

  /**
   * The chunk's settings that the reconfiguration needs.
   *
   * @param minReplicas the minimum number of members
   * @param goal the replication factor, which is also the maximum number of members
   * @param fenceFloor the smallest fencing token that the file's frames may carry
   * @param caughtUp the learners that may join
   */
  public record Settings(int minReplicas, int goal, long fenceFloor, Set<ReplicaId> caughtUp) {}

  /**
   * The next step of the reconfiguration.
   *
   * @param proposal the next log entry, if one is due
   * @param commands the command that each server should have received by now
   * @param waiting what the reconfiguration is waiting for, if anything
   */
  public record Plan(
      Optional<Operation> proposal, Map<ServerId, Command> commands, Optional<Waiting> waiting) {}

  /**
   * What a reconfiguration is waiting for.
   *
   * @param what a description for operators
   * @param untilNanos the latest time to plan again; {@link Long#MAX_VALUE} if only an event can
   *     unblock the reconfiguration
   */
  public record Waiting(String what, Optional<ServerId> whom, long untilNanos) {}

  private record Reply(ServerId server, SealAnswer answer, long incarnation) {}

  private record Started(VersionStarted start, long incarnation) {}

  private record ReplicaKey(ServerId server, ReplicaId replica) {
    static ReplicaKey of(Member member) {
      return new ReplicaKey(member.server(), member.replica());
    }
  }

  /** Records that this seed's journal does not reach back to a replica's last serial. */
  private record Gap(ServerId seed, long lastSerial) {}

  private final long version;
  private final long begunNanos;
  private final Map<ServerId, Reply> answers = new TreeMap<>();
  private final Map<ServerId, Started> starts = new TreeMap<>();
  private final Set<ServerId> blamed = new TreeSet<>();

  /** Replicas that cannot catch up from a seed's journal. Carried over to the next version. */
  private final Map<ReplicaKey, Gap> gaps = new LinkedHashMap<>();

  /** Targets that this version's seed has reported as unreachable. */
  private final Set<ServerId> unreachableTargets = new TreeSet<>();

  /** Servers that have reported their replica as corrupt or failed during this version. */
  private final Set<ServerId> damaged = new TreeSet<>();

  /** An operator's choices for the next primary. Not logged: a new leader chooses freely. */
  private Set<ServerId> preferred = Set.of();

  private ChainOrder.Links links = (_, _) -> false;

  private Predicate<ServerId> givenUp = _ -> false;

  private List<ServerId> awaitedDead = List.of();

  /** When uncertain members first waited for a dead one. Carried over to the next version. */
  private @Nullable Long deadSince;

  /** The logged or best candidate seed, as of the last plan. */
  private @Nullable ServerId currentSeed;

  private @Nullable ServerId loneSeed;

  /** As of the last plan, a recovery source qualifies but too few replicas can join it. */
  private boolean lacksReplicas;

  private boolean expectsPromises;

  /**
   * Whether an earlier leader began the recovery. Targets that reported to it do not report again.
   */
  private boolean inherited;

  /**
   * How often each member, as the seed of this reconfiguration, has reached no target. Seeds after
   * the first such one get the full time, in case all are slow.
   */
  private final Multiset<ServerId> failedSeeds = TreeMultiset.create();

  private @Nullable Long usableSince;
  private @Nullable Long enoughSince;
  private @Nullable Long recoveringSince;

  /**
   * Starts tracking a pending reconfiguration.
   *
   * @param blamed members that have been reported as failed
   */
  public Reconfiguration(long version, Set<ServerId> blamed, long now) {
    this.version = version;
    this.begunNanos = now;
    this.blamed.addAll(blamed);
  }

  /** Continues a reconfiguration in a new version, keeping what is known about its members. */
  public Reconfiguration(long version, Reconfiguration before, long now) {
    this(version, before.blamed, now);
    gaps.putAll(before.gaps);
    preferred = before.preferred;
    deadSince = before.deadSince;
    failedSeeds.addAll(before.failedSeeds);
  }

  public long version() {
    return version;
  }

  /** When this leader began to track the reconfiguration. */
  public long begunNanos() {
    return begunNanos;
  }

  /** Members that were reported as failed and are waited for only briefly. */
  public Set<ServerId> blamed() {
    return Set.copyOf(blamed);
  }

  /** Records a report that this member is unreachable. */
  public void blame(ServerId server) {
    blamed.add(server);
  }

  /** Makes one of these servers the primary, if one of them starts the version. */
  public void prefer(Set<ServerId> successors) {
    preferred = successors;
  }

  /** Keeps the failed links out of the new chain. */
  public void avoid(ChainOrder.Links known) {
    links = known;
  }

  /** Accepts the loss of the writes that only these servers have, while they are dead. */
  public void giveUp(Predicate<ServerId> dispensable) {
    givenUp = dispensable;
  }

  /** The dead members that must return or be given up before a seed is chosen, by the last plan. */
  public List<ServerId> awaitedDead() {
    return awaitedDead;
  }

  /** Records a replica's promise. Returns false if it is for another version. */
  public boolean sealed(ServerId server, long incarnation, SealAnswer answer) {
    if (answer.version() != version || answer.promised() > version) {
      return false;
    }
    answers.put(server, new Reply(server, answer, incarnation));
    ReplicaKey key = new ReplicaKey(server, answer.replica());
    Gap gap = gaps.get(key);
    if (gap != null && answer.lastSerial() > gap.lastSerial()) {
      gaps.remove(key); // it has advanced, so it may be able to catch up now
    }
    return true;
  }

  /**
   * Discards the DAMAGED reply of a replica that has recovered from a full disk, so that it is
   * asked again. Returns false if there was no such reply.
   */
  public boolean repaired(ServerId server, ReplicaId replica) {
    Reply reply = answers.get(server);
    boolean wasDamaged =
        reply != null
            && reply.answer.replica().equals(replica)
            && reply.answer.certainty() == Certainty.DAMAGED;
    if (wasDamaged) {
      answers.remove(server);
    }
    return wasDamaged;
  }

  /** Records that a replica has failed, perhaps after its promise. It is then not merely slow. */
  public void damaged(ServerId server) {
    damaged.add(server);
  }

  /** Records that this version's seed cannot bring the target up to date. */
  public void targetFailed(ServerId seed, Member target, MemberFailure failure) {
    switch (failure) {
      case UNREACHABLE -> unreachableTargets.add(target.server());
      case NEEDS_COPY -> {
        Reply reply = answers.get(target.server());
        long last = reply == null ? -1 : reply.answer.lastSerial();
        gaps.put(ReplicaKey.of(target), new Gap(seed, last));
      }
    }
  }

  /**
   * Whether a seed has reported that this replica cannot catch up from its journal. The report is
   * discarded when the replica advances, and ignored while another server is the seed.
   */
  public boolean needsCopy(Member member) {
    Gap gap = gaps.get(ReplicaKey.of(member));
    return gap != null && (currentSeed == null || currentSeed.equals(gap.seed()));
  }

  private boolean canFollow(Member member, ServerId seed) {
    Gap gap = gaps.get(ReplicaKey.of(member));
    return gap == null || !gap.seed().equals(seed);
  }

  /**
   * The member that would be the seed if there were enough other replicas, as of the last plan. It
   * has promised this version, and has all acknowledged data that can be recovered. Empty if there
   * are enough replicas or a seed is already logged. An uncertain member counts only once another
   * has failed to catch up from it, because only a full copy helps then.
   */
  public Optional<ServerId> loneSeed() {
    return Optional.ofNullable(loneSeed);
  }

  /**
   * Records that a replica has made the version start durable. False if it is for another version.
   */
  public boolean started(ServerId server, long incarnation, VersionStarted start) {
    if (start.version() != version) {
      return false;
    }
    starts.put(server, new Started(start, incarnation));
    return true;
  }

  /** Whether the last plan found a replica that qualifies as the recovery source. */
  public boolean hasSeed() {
    return currentSeed != null;
  }

  /** Whether the last plan still lacked a reachable member's reply to the seal command. */
  public boolean expectsPromises() {
    return expectsPromises;
  }

  /** The server's latest reply to this version's seal command. */
  public Optional<SealAnswer> answerOf(ServerId server) {
    return Optional.ofNullable(answers.get(server)).map(Reply::answer);
  }

  /** Plans the next step. This version must be pending in {@code chunk}. */
  public Plan plan(ChunkEntry chunk, Servers servers, Settings settings, long now) {
    Pending pending = chunk.pending().orElseThrow();
    loneSeed = null;
    awaitedDead = List.of();
    lacksReplicas = false;
    expectsPromises = false;
    currentSeed = pending.seed().map(Seed::server).orElse(null);
    return pending.seed().isEmpty()
        ? sealing(chunk, pending, servers, settings, now)
        : pending.step() == ChunkEntry.Step.BEGUN
            ? seedNamedByBegin(chunk, pending, servers, settings, now)
            : recovering(chunk, pending, servers, settings, now);
  }

  // Seal phase: collect promises and choose the seed.

  private Plan sealing(
      ChunkEntry chunk, Pending pending, Servers servers, Settings settings, long now) {
    Map<ServerId, Command> commands = sealCommands(chunk, servers);
    List<Reply> certain = new ArrayList<>();
    List<Reply> uncertain = new ArrayList<>();
    List<ServerId> silent = new ArrayList<>();
    List<ServerId> awaited = new ArrayList<>();
    long committed = 0;
    long cutOffCommitted = 0;
    for (Member member : chunk.active().members()) {
      if (chunk.isReplaced(member)) {
        continue; // it has already reported that it has no usable replica
      }
      Reply reply = currentReply(member, servers);
      if (reply == null) {
        silent.add(member.server());
        // Even if it was reported as failed: the fault may lie with the server that reported it.
        if (servers.status(member.server()).isResponsive()) {
          awaited.add(member.server());
        }
        continue;
      }
      if (reply.answer.certainty() == Certainty.UNCERTAIN && isCutOff(member.server(), servers)) {
        silent.add(member.server());
        cutOffCommitted = Math.max(cutOffCommitted, reply.answer.committedSerial());
        continue;
      }
      committed = Math.max(committed, reply.answer.committedSerial());
      switch (reply.answer.certainty()) {
        case CERTAIN -> certain.add(reply);
        case UNCERTAIN -> uncertain.add(reply);
        case DAMAGED, UNKNOWN_CHUNK -> {
          // Never treated as empty, and never the seed.
        }
      }
    }
    expectsPromises = !awaited.isEmpty();
    if (certain.isEmpty() && canRecoverWithout(silent, chunk, uncertain, committed, servers)) {
      if (deadSince == null) {
        deadSince = now;
      }
      boolean losesNothing =
          now - deadSince >= DEAD_MEMBER_NANOS
              && haveAllAcknowledged(chunk, uncertain)
              && anyHas(uncertain, cutOffCommitted);
      silent.removeIf(server -> losesNothing || givenUp.test(server));
      awaitedDead = toGiveUp(silent, uncertain, servers);
    }
    boolean useUncertain = certain.isEmpty() && silent.isEmpty();
    if (!useUncertain) {
      committed = Math.max(committed, cutOffCommitted);
      // Every member has stored the logged seal or version start. One that claims to be certain but
      // has less has lost data without noticing.
      committed = Math.max(committed, chunk.committedSerial());
    }
    List<Reply> usable = new ArrayList<>();
    for (Reply candidate : useUncertain ? uncertain : certain) {
      boolean started = useUncertain || candidate.answer.accepted() >= chunk.active().version();
      if (started && candidate.answer.lastSerial() >= committed) {
        usable.add(candidate);
      }
    }
    if (usable.isEmpty()) {
      return waiting(
          commands,
          awaitedDead.isEmpty()
              ? noUsableSeed(certain, uncertain, silent, committed)
              : deadMemberWait(awaitedDead.getFirst()));
    }
    if (!useUncertain && !usable.stream().allMatch(one -> isUnreachable(one.server, servers))) {
      usable.removeIf(one -> isUnreachable(one.server, servers));
    }
    if (usableSince == null) {
      usableSince = now;
    }
    Reply best = best(usable, useUncertain);
    currentSeed = best.server;
    awaited.addAll(awaitedLearners(chunk, servers, settings));
    List<Participant> eligible = eligibleParticipants(chunk, best.server, servers, settings);
    if (eligible.size() < settings.minReplicas()) {
      boolean needsCopy = chunk.active().members().stream().anyMatch(this::needsCopy);
      loneSeed = useUncertain && !needsCopy ? null : best.server;
      lacksReplicas = true;
      return waiting(
          commands,
          new Waiting(
              "more replicas: only "
                  + eligible.size()
                  + " of at least "
                  + settings.minReplicas()
                  + " are reachable",
              first(silent),
              Long.MAX_VALUE));
    }
    long until = usableSince + patience(awaited, servers);
    if (!awaited.isEmpty() && now < until) {
      return waiting(
          commands, new Waiting("members to confirm version " + version, first(awaited), until));
    }
    return proposal(
        commands,
        recover(
            chunk, new Seed(best.server, best.incarnation), eligible, pending, servers, settings));
  }

  /**
   * The members that an operator is asked to give up. One that is already draining may have been
   * given up under an earlier leader. An unreachable seed is then named with it, so that one leader
   * gets both decisions. That seed is still tried before its writes are given up.
   */
  private List<ServerId> toGiveUp(List<ServerId> silent, List<Reply> uncertain, Servers servers) {
    List<ServerId> named = new ArrayList<>(silent);
    ServerId seed = best(uncertain, true).server;
    if (silent.stream().anyMatch(server -> isDraining(server, servers))
        && isUnreachable(seed, servers)
        && !givenUp.test(seed)
        && uncertain.stream().anyMatch(one -> !isUnreachable(one.server, servers))) {
      named.add(seed);
    }
    return List.copyOf(named);
  }

  /**
   * Whether the member answers the master, but can neither be reached by its peers nor, as the
   * seed, reach them. Its data is then as unavailable as that of a dead member.
   */
  private boolean isCutOff(ServerId server, Servers servers) {
    return failedSeeds.contains(server) && isUnreachable(server, servers);
  }

  /**
   * Whether all silent members are dead or cut off, and an uncertain one has what is known to be
   * stored.
   */
  private boolean canRecoverWithout(
      List<ServerId> silent,
      ChunkEntry chunk,
      List<Reply> uncertain,
      long committed,
      Servers servers) {
    // The start of a version can be lost together with unsynced appends before it.
    long stored = chunk.isSealed() ? Math.max(committed, chunk.committedSerial()) : committed;
    return !silent.isEmpty()
        && silent.stream()
            .allMatch(server -> servers.incarnation(server).isEmpty() || isCutOff(server, servers))
        && anyHas(uncertain, stored);
  }

  private static boolean anyHas(List<Reply> replies, long serial) {
    return replies.stream().anyMatch(reply -> reply.answer.lastSerial() >= serial);
  }

  /**
   * Nothing is acknowledged after the logged seal of a chunk that is being reopened. Every member
   * of a synced chunk has fsynced what was acknowledged, but two must be left, because corruption
   * at the end of one journal looks like a torn write. An empty replica may have been created
   * again.
   */
  private static boolean haveAllAcknowledged(ChunkEntry chunk, List<Reply> uncertain) {
    long started =
        uncertain.stream()
            .filter(reply -> reply.answer.accepted() >= chunk.active().version())
            .filter(reply -> reply.answer.lastSerial() >= Math.max(1, chunk.committedSerial()))
            .count();
    return chunk.isSealed()
        ? started >= 1
        : chunk.spec().durability() == Durability.SYNCED && started >= 2;
  }

  private static Waiting deadMemberWait(ServerId server) {
    return new Waiting(
        server
            + ", which is down or unreachable and may have writes that the other replicas lost in a"
            + " power cut: bring it back, or give those writes up with 'leasefs node drain "
            + server
            + "'",
        Optional.of(server),
        Long.MAX_VALUE);
  }

  private Reply best(List<Reply> usable, boolean uncertain) {
    Reply best = usable.get(0);
    for (Reply candidate : usable) {
      boolean worse = !uncertain && isWorse(candidate, best);
      boolean better = !uncertain && isWorse(best, candidate);
      if (better || (!worse && isAhead(candidate.answer, best.answer))) {
        best = candidate;
      }
    }
    return best;
  }

  private static Waiting noUsableSeed(
      List<Reply> certain, List<Reply> uncertain, List<ServerId> silent, long committed) {
    String what;
    if (!certain.isEmpty()) {
      what = "a replica with everything committed (serial " + committed + ")";
    } else if (!uncertain.isEmpty()) {
      what =
          silent.isEmpty()
              ? "a replica with everything committed (serial " + committed + ")"
              : "every member to answer: the replicas reached so far lost power and may"
                  + " lack acknowledged bytes";
    } else {
      what = "an undamaged member to answer";
    }
    return new Waiting(what, first(silent), Long.MAX_VALUE);
  }

  /**
   * Whether the first has failed more often as the seed, or else only it was reported as failed.
   */
  private boolean isWorse(Reply one, Reply other) {
    if (failedSeeds.count(one.server) != failedSeeds.count(other.server)) {
      return failedSeeds.count(one.server) > failedSeeds.count(other.server);
    }
    return blamed.contains(one.server) && !blamed.contains(other.server);
  }

  private static boolean isAhead(SealAnswer one, SealAnswer other) {
    return one.accepted() != other.accepted()
        ? one.accepted() > other.accepted()
        : one.lastSerial() > other.lastSerial();
  }

  /** Chooses the seed's targets, up to the replication factor. Draining servers are chosen last. */
  private RecoverReconfiguration recover(
      ChunkEntry chunk,
      Seed seed,
      List<Participant> eligible,
      Pending pending,
      Servers servers,
      Settings settings) {
    List<Participant> targets = new ArrayList<>();
    List<Participant> draining = new ArrayList<>();
    for (Participant participant : eligible) {
      ServerId server = participant.member().server();
      if (!server.equals(seed.server())) {
        (isDraining(server, servers) ? draining : targets).add(participant);
      }
    }
    // If the goal exceeds the number of servers, the limit below never removes a draining member.
    // Repair reports it as failed instead, once the cluster can do without it.
    long staying =
        targets.stream().filter(one -> chunk.active().members().contains(one.member())).count();
    if (staying >= settings.minReplicas()) {
      draining.removeIf(one -> blamed.contains(one.member().server()));
    }
    targets.addAll(draining);
    // A learner may fail to catch up, so the draining member that it replaces takes part too.
    long learners =
        targets.stream().filter(one -> !chunk.active().members().contains(one.member())).count();
    int maxTargets = maxMembers(settings) - 1 + (int) Math.min(learners, draining.size());
    return new RecoverReconfiguration(
        chunk.handle(),
        pending.version(),
        seed,
        List.copyOf(targets.subList(0, Math.min(maxTargets, targets.size()))));
  }

  private static int maxMembers(Settings settings) {
    return Math.max(settings.goal(), settings.minReplicas());
  }

  private Plan seedNamedByBegin(
      ChunkEntry chunk, Pending pending, Servers servers, Settings settings, long now) {
    Seed seed = pending.seed().orElseThrow();
    if (lostSeed(chunk, seed, servers)) {
      return proposal(Map.of(), nextVersion(chunk, pending));
    }
    Map<ServerId, Command> commands = sealCommands(chunk, servers);
    List<Participant> eligible = eligibleParticipants(chunk, seed.server(), servers, settings);
    boolean seedSealed =
        eligible.stream()
            .anyMatch(participant -> participant.member().server().equals(seed.server()));
    List<ServerId> awaited = new ArrayList<>();
    for (Member member : chunk.active().members()) {
      ServerId server = member.server();
      if (currentReply(member, servers) == null
          && !chunk.isReplaced(member)
          && servers.status(server).isResponsive()) {
        awaited.add(server);
      }
    }
    awaited.addAll(awaitedLearners(chunk, servers, settings));
    if (seedSealed && usableSince == null) {
      usableSince = now;
    }
    long until = usableSince == null ? Long.MAX_VALUE : usableSince + patience(awaited, servers);
    if (!seedSealed
        || eligible.size() < settings.minReplicas()
        || (!awaited.isEmpty() && now < until)) {
      return waiting(
          commands, new Waiting("members to confirm version " + version, first(awaited), until));
    }
    return proposal(commands, recover(chunk, seed, eligible, pending, servers, settings));
  }

  private long patience(List<ServerId> awaited, Servers servers) {
    boolean onlySlow =
        awaited.stream().anyMatch(server -> !blamed.contains(server) && works(server, servers));
    long slow = recoveringSince == null ? SLOW_MEMBER_NANOS : SLOW_RECOVERY_NANOS;
    return onlySlow ? slow : PATIENCE_NANOS;
  }

  private boolean works(ServerId server, Servers servers) {
    return !inherited
        && !damaged.contains(server)
        && !unreachableTargets.contains(server)
        && !servers.status(server).isStalled();
  }

  /** Members and learners that have promised this version and can catch up from the seed. */
  private List<Participant> eligibleParticipants(
      ChunkEntry chunk, ServerId seed, Servers servers, Settings settings) {
    List<Participant> eligible = new ArrayList<>();
    for (Member member : chunk.active().members()) {
      Reply reply = currentReply(member, servers);
      if (reply != null
          && canFollow(member, seed)
          && (reply.answer.certainty() == Certainty.CERTAIN
              || reply.answer.certainty() == Certainty.UNCERTAIN)) {
        eligible.add(new Participant(member, reply.incarnation));
      }
    }
    for (Learner learner : chunk.learners()) {
      Reply reply = currentReply(learner.member(), servers);
      if (reply != null
          && canFollow(learner.member(), seed)
          && settings.caughtUp().contains(learner.member().replica())
          && reply.answer.certainty() != Certainty.DAMAGED
          && reply.answer.certainty() != Certainty.UNKNOWN_CHUNK) {
        eligible.add(new Participant(learner.member(), reply.incarnation));
      }
    }
    eligible.removeIf(
        one ->
            !one.member().server().equals(seed) && isUnreachable(one.member().server(), servers));
    return eligible;
  }

  /** Such a server answers the master, but no seed could send it the new version. */
  private static boolean isUnreachable(ServerId server, Servers servers) {
    return servers.status(server).isUnreachable();
  }

  /** Caught-up learners that have not promised yet; they are waited for like members. */
  private List<ServerId> awaitedLearners(ChunkEntry chunk, Servers servers, Settings settings) {
    List<ServerId> awaited = new ArrayList<>();
    for (Learner learner : chunk.learners()) {
      ServerId server = learner.member().server();
      if (settings.caughtUp().contains(learner.member().replica())
          && currentReply(learner.member(), servers) == null
          && servers.status(server).isResponsive()
          && !blamed.contains(server)) {
        awaited.add(server);
      }
    }
    return awaited;
  }

  /** Asks every replica that has not replied, because even a late one may still be needed. */
  private Map<ServerId, Command> sealCommands(ChunkEntry chunk, Servers servers) {
    Map<ServerId, Command> commands = new LinkedHashMap<>();
    for (Member member : chunk.active().members()) {
      if (chunk.isReplaced(member)) {
        continue;
      }
      Optional<Configuration> initialConfiguration =
          chunk.mayBeCreated(member) ? Optional.of(chunk.active()) : Optional.empty();
      // Creating the replica may have failed on a full disk, so keep asking until it succeeds.
      if (currentReply(member, servers) == null
          || (initialConfiguration.isPresent() && hasNothing(member, servers))) {
        commands.put(
            member.server(), new SealCommand(chunk.spec(), member, version, initialConfiguration));
      }
    }
    for (Learner learner : chunk.learners()) {
      // The seal command may arrive before the learner's replica exists, so keep asking.
      if (currentReply(learner.member(), servers) == null
          || hasNothing(learner.member(), servers)) {
        commands.put(
            learner.member().server(),
            new SealCommand(chunk.spec(), learner.member(), version, Optional.empty()));
      }
    }
    return commands;
  }

  // Recovery phase: bring the targets up to date, then activate or seal.

  private Plan recovering(
      ChunkEntry chunk, Pending pending, Servers servers, Settings settings, long now) {
    if (recoveringSince == null) {
      recoveringSince = now;
      inherited = answers.isEmpty();
    }
    Seed seed = pending.seed().orElseThrow();
    if (lostSeed(chunk, seed, servers)) {
      return proposal(Map.of(), nextVersion(chunk, pending));
    }
    List<Participant> all = new ArrayList<>();
    memberAt(chunk, seed.server())
        .ifPresent(member -> all.add(new Participant(member, seed.incarnation())));
    all.addAll(pending.targets());
    List<Participant> started = new ArrayList<>();
    List<ServerId> awaited = new ArrayList<>();
    int possible = 0;
    List<Target> targets = new ArrayList<>();
    for (Participant participant : all) {
      ServerId server = participant.member().server();
      boolean same = servers.incarnation(server).equals(Optional.of(participant.incarnation()));
      if (same && hasStarted(participant)) {
        started.add(participant);
        possible++;
      } else if (!canFollow(participant.member(), seed.server())) {
        continue; // needs a full copy, so it is left out of this version
      } else if (same && servers.status(server).isResponsive()) {
        awaited.add(server);
        possible++;
      }
      if (same && !server.equals(seed.server())) {
        targets.add(new Target(participant.member(), servers.address(server)));
      }
    }
    Map<ServerId, Command> commands = new LinkedHashMap<>();
    if (!awaited.isEmpty()) {
      commands.put(
          seed.server(),
          new RecoverCommand(
              chunk.spec(),
              version,
              targets,
              pending.seal(),
              pending.reason() == ReconfigurationReason.REOPEN,
              settings.fenceFloor()));
    }
    if (possible < settings.minReplicas()) {
      return proposal(Map.of(), nextVersion(chunk, pending));
    }
    if (started.size() < settings.minReplicas()) {
      boolean alone = started.stream().allMatch(one -> one.member().server().equals(seed.server()));
      boolean isolated = alone && hasOtherSeed(chunk, seed, awaited);
      boolean onlySlow =
          works(seed.server(), servers)
              && started.size() + awaited.stream().filter(server -> works(server, servers)).count()
                  >= settings.minReplicas();
      boolean reachesNone = unreachableTargets.containsAll(awaited);
      long limit =
          recoveringSince
              + (onlySlow
                  ? SLOW_RECOVERY_NANOS
                  : isolated || reachesNone ? ISOLATED_SEED_NANOS : STALLED_NANOS);
      boolean cutOff = isolated && failedSeeds.isEmpty() && reachesNone;
      if (cutOff || now >= limit) {
        if (alone) {
          failedSeeds.add(seed.server());
        }
        if (isolated) {
          blamed.clear(); // the reports against the others came from the partitioned seed
          blamed.add(seed.server());
        } else {
          blamed.addAll(awaited);
        }
        return proposal(Map.of(), nextVersion(chunk, pending));
      }
      return waiting(
          commands,
          new Waiting("replicas to catch up with " + seed.server(), first(awaited), limit));
    }
    if (enoughSince == null) {
      enoughSince = now;
    }
    if (started.size() >= maxMembers(settings)) {
      awaited.removeIf(server -> isDraining(server, servers));
    }
    for (Participant participant : pending.targets()) {
      if (started.size() > maxMembers(settings)
          && isDraining(participant.member().server(), servers)) {
        started.remove(participant);
      }
    }
    awaited.removeAll(unreachableTargets); // still retried, but not waited for
    if (!awaited.isEmpty() && damaged.contains(seed.server())) {
      // The targets cannot catch up from this seed. They are dropped only if there is no other.
      return hasIntactMember(chunk, servers)
          ? proposal(Map.of(), nextVersion(chunk, pending))
          : finish(chunk, pending, started, commands, servers, settings);
    }
    if (!awaited.isEmpty() && now < enoughSince + patience(awaited, servers)) {
      return waiting(
          commands,
          new Waiting(
              "replicas to catch up with " + seed.server(),
              first(awaited),
              enoughSince + patience(awaited, servers)));
    }
    return finish(chunk, pending, started, commands, servers, settings);
  }

  /** Whether a reachable member has promised as certain and has not failed since. */
  private boolean hasIntactMember(ChunkEntry chunk, Servers servers) {
    for (Member member : chunk.active().members()) {
      Reply reply = currentReply(member, servers);
      if (reply != null
          && reply.answer.certainty() == Certainty.CERTAIN
          && !damaged.contains(member.server())
          && servers.status(member.server()).mayServeAsSource()) {
        return true;
      }
    }
    return false;
  }

  /** Whether a reachable member could replace the seed, and neither was reported as failed. */
  private boolean hasOtherSeed(ChunkEntry chunk, Seed seed, List<ServerId> awaited) {
    return !blamed.contains(seed.server())
        && chunk.active().members().stream()
            .map(Member::server)
            .anyMatch(
                member ->
                    !member.equals(seed.server())
                        && awaited.contains(member)
                        && !blamed.contains(member));
  }

  private Plan finish(
      ChunkEntry chunk,
      Pending pending,
      List<Participant> started,
      Map<ServerId, Command> commands,
      Servers servers,
      Settings settings) {
    VersionStarted start = startOf(started.get(0));
    for (Participant participant : started) {
      if (startOf(participant).firstSerial() != start.firstSerial()) {
        // Impossible with one seed in one incarnation; never activate such a version.
        throw new IllegalStateException(
            "version starts differ chunk=" + chunk.handle() + " " + start + " " + participant);
      }
    }
    if (start.seal().isPresent() && pending.reason() != ReconfigurationReason.REOPEN) {
      return seal(chunk, start, start.seal().get(), started, commands, settings);
    }
    List<Participant> members =
        new PrimaryChoice(chunk, servers, preferred, links).chain(started, settings.minReplicas());
    if (members.isEmpty()) {
      return waiting(
          commands,
          new Waiting("a member that may become primary", Optional.empty(), Long.MAX_VALUE));
    }
    ServerId chosen = members.getFirst().member().server();
    SessionId session = servers.session(chosen).orElseThrow();
    if (!canGrantTo(chunk, session)) {
      return awaitLeaseEnd(chunk, commands);
    }
    return proposal(
        commands,
        new Activate(
            chunk.handle(),
            version,
            session,
            members,
            start.firstSerial(),
            settings.minReplicas()));
  }

  private Plan seal(
      ChunkEntry chunk,
      VersionStarted start,
      ChunkSeal seal,
      List<Participant> started,
      Map<ServerId, Command> commands,
      Settings settings) {
    boolean overwrites = false;
    for (Reply reply : answers.values()) {
      overwrites |= reply.answer.overwritesAboveCommitted();
    }
    // The history comes from the seed. Without its reply, this leader cannot rule out uncommitted
    // overwrites, so it also waits for the lease to end.
    if ((overwrites || !answers.containsKey(start.seed())) && chunk.lease().isPresent()) {
      return awaitLeaseEnd(chunk, commands);
    }
    return proposal(
        commands,
        new SealChunk(
            chunk.handle(),
            version,
            seal,
            started,
            start.firstSerial(),
            settings.minReplicas(),
            0));
  }

  /**
   * Waits for the old lease to end, revoking it first if necessary. It is still unrevoked if the
   * primary is alive but replied too late to take part, and would otherwise be renewed forever.
   */
  private static Plan awaitLeaseEnd(ChunkEntry chunk, Map<ServerId, Command> commands) {
    ChunkEntry.Lease lease = chunk.lease().orElseThrow();
    return lease.revoked()
        ? waiting(commands, leaseWait(chunk))
        : proposal(
            commands,
            new RevokeLease(new LeaseId(chunk.handle(), lease.version(), lease.session())));
  }

  /** Whether the chunk has no logged lease that conflicts with a grant to this session. */
  private static boolean canGrantTo(ChunkEntry chunk, SessionId session) {
    return chunk.lease().isEmpty()
        || (chunk.lease().get().session().equals(session) && !chunk.lease().get().revoked());
  }

  private static Waiting leaseWait(ChunkEntry chunk) {
    return new Waiting(
        "the lease of version " + chunk.lease().orElseThrow().version() + " to end",
        Optional.of(chunk.lease().orElseThrow().server()),
        Long.MAX_VALUE);
  }

  private static boolean isDraining(ServerId server, Servers servers) {
    return servers.status(server).isDraining();
  }

  /** Whether the logged seed has re-registered, is unreachable or has proved unusable. */
  private boolean lostSeed(ChunkEntry chunk, Seed seed, Servers servers) {
    if (!servers.incarnation(seed.server()).equals(Optional.of(seed.incarnation()))
        || !servers.status(seed.server()).mayServeAsSource()) {
      return true;
    }
    Reply reply = answers.get(seed.server());
    if (reply == null || reply.incarnation != seed.incarnation()) {
      return false;
    }
    return switch (reply.answer.certainty()) {
      case CERTAIN -> false;
      case UNCERTAIN -> anyCertain(chunk, servers);
      case DAMAGED, UNKNOWN_CHUNK -> true;
    };
  }

  /**
   * Whether the member needs a full copy: its current incarnation has reported that it has no valid
   * replica, or it cannot catch up from the seed's journal ({@link #needsCopy}).
   */
  public boolean lacks(Member member, Servers servers) {
    if (needsCopy(member)) {
      return true;
    }
    Reply reply = currentReply(member, servers);
    return reply != null
        && switch (reply.answer.certainty()) {
          case CERTAIN, UNCERTAIN -> false;
          case DAMAGED, UNKNOWN_CHUNK -> true;
        };
  }

  /**
   * Whether the member's replica is useless to a reconfiguration whose seed has all acknowledged
   * data. That is so if its current incarnation does not have the chunk, or lost records in a power
   * failure and needs a full copy. A DAMAGED replica does not count, because it may be intact on a
   * full disk.
   */
  public boolean isLost(Member member, Servers servers) {
    Reply reply = currentReply(member, servers);
    return reply != null
        && (reply.answer.certainty() == Certainty.UNKNOWN_CHUNK
            || (reply.answer.certainty() == Certainty.UNCERTAIN && needsCopy(member)));
  }

  /**
   * Whether the reconfiguration waits for more replicas and this member has no data at all. Copying
   * to it destroys nothing, so an uncertain source is enough.
   */
  public boolean canRefill(Member member, Servers servers) {
    return lacksReplicas && hasNothing(member, servers);
  }

  public boolean lacksReplicas() {
    return lacksReplicas;
  }

  /** The promise of the best seed, certain or not, while too few replicas can join it. */
  public Optional<SealAnswer> waitingSeed(Predicate<ServerId> usable) {
    return lacksReplicas && currentSeed != null && usable.test(currentSeed)
        ? answerOf(currentSeed)
        : Optional.empty();
  }

  private boolean hasNothing(Member member, Servers servers) {
    Reply reply = currentReply(member, servers);
    return reply != null && reply.answer.certainty() == Certainty.UNKNOWN_CHUNK;
  }

  private boolean anyCertain(ChunkEntry chunk, Servers servers) {
    for (Member member : chunk.active().members()) {
      Reply reply = currentReply(member, servers);
      if (reply != null && reply.answer.certainty() == Certainty.CERTAIN) {
        return true;
      }
    }
    return false;
  }

  private BeginReconfiguration nextVersion(ChunkEntry chunk, Pending pending) {
    return new BeginReconfiguration(
        chunk.handle(),
        chunk.lastVersion() + 1,
        pending.reason(),
        false,
        pending.seal(),
        Optional.empty());
  }

  // Helpers.

  /** The reply from this exact replica in its server's current incarnation, or null. */
  private @Nullable Reply currentReply(Member member, Servers servers) {
    Reply reply = answers.get(member.server());
    return reply != null
            && reply.answer.replica().equals(member.replica())
            && servers.incarnation(member.server()).equals(Optional.of(reply.incarnation))
        ? reply
        : null;
  }

  private boolean hasStarted(Participant participant) {
    Started started = starts.get(participant.member().server());
    return started != null
        && started.incarnation == participant.incarnation()
        && started.start.replica().equals(participant.member().replica());
  }

  private VersionStarted startOf(Participant participant) {
    Started started = starts.get(participant.member().server());
    if (started == null) {
      throw new IllegalStateException("has not started: " + participant);
    }
    return started.start;
  }

  private static Optional<Member> memberAt(ChunkEntry chunk, ServerId server) {
    return chunk.active().memberAt(server);
  }

  private static Optional<ServerId> first(List<ServerId> servers) {
    return servers.isEmpty() ? Optional.empty() : Optional.of(servers.get(0));
  }

  private static Plan waiting(Map<ServerId, Command> commands, Waiting waiting) {
    return new Plan(Optional.empty(), commands, Optional.of(waiting));
  }

  private static Plan proposal(Map<ServerId, Command> commands, Operation operation) {
    return new Plan(Optional.of(operation), commands, Optional.empty());
  }
}
