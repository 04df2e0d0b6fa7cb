package io.leasefs.master.replication;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicationPlanner.AddCopy;
import io.leasefs.master.replication.ReplicationPlanner.Copy;
import io.leasefs.master.replication.ReplicationPlanner.DropCopy;
import io.leasefs.master.replication.ReplicationPlanner.Facts;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.replication.ReplicationPlanner.LeaveOut;
import io.leasefs.master.replication.ReplicationPlanner.Step;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Rebuilds lost replicas and removes excess ones, as {@link ReplicationPlanner} decides. Copies
 * start in priority order, each as soon as an earlier one frees its share of the {@link
 * CopyBudget}.
 */
public final class RepairScheduler {
  private static final int DISPATCH_SLICE = 64;

  /** Bounds the work of one request. A drain gives up any number. */
  private static final int MAX_GIVEN_UP = 2_000;

  private final ReplicationPlanner planner = new ReplicationPlanner();
  private final RepairQueue ready = new RepairQueue();

  /** Chunks whose possible targets were all busy, under one of them, so they block no others. */
  private final Map<ServerId, RepairQueue> parked = new TreeMap<>();

  /** Chunks whose only source was busy. */
  private final Map<ServerId, RepairQueue> parkedAtSource = new TreeMap<>();

  private final CopyBudget budget;

  /** Counts only urgent copies, which must not wait for those that are throttled. */
  private final CopyBudget urgentBudget;

  /** Chunks that keep a member on a dead server only for the blocks that all others lack. */
  private final ChunkSet replacedInPart = new ChunkSet();

  private final ReplicaMoves moves;
  private final Clock clock;
  private final StateReads metadata;
  private final ReplicaMap replicas;
  private final ReplicaPlacer placer;
  private final ReplicaHealth health;
  private final RepairFacts repairFacts;
  private final MembershipLog membership;
  private final BlockedWrites blockedWrites;
  private final OccupiedTargets occupiedTargets;
  private final Misplacement misplacement;
  private final ServerWatcher watcher;
  private final CheckQueue queue;
  private final RestoredChunks restored;

  public RepairScheduler(
      TermContext context,
      ReplicaPlacer placer,
      ReplicaHealth health,
      RepairFacts repairFacts,
      MembershipLog membership,
      BlockedWrites blockedWrites,
      OccupiedTargets occupiedTargets,
      Misplacement misplacement,
      ServerWatcher watcher,
      CheckQueue queue,
      RestoredChunks restored) {
    this.restored = restored;
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.replicas = context.replicas();
    this.placer = placer;
    this.health = health;
    this.repairFacts = repairFacts;
    this.membership = membership;
    this.blockedWrites = blockedWrites;
    this.occupiedTargets = occupiedTargets;
    this.misplacement = misplacement;
    this.watcher = watcher;
    this.queue = queue;
    this.budget = new CopyBudget(watcher::targetCount, this::onlySource);
    this.urgentBudget = new CopyBudget(watcher::targetCount, this::onlySource);
    this.moves = new ReplicaMoves(metadata, membership, budget);
  }

  public ReplicaMoves moves() {
    return moves;
  }

  /** Whether repairs are waiting for a busy server. */
  boolean hasBacklog() {
    return !ready.isEmpty() || !parked.isEmpty() || !parkedAtSource.isEmpty();
  }

  /** Plans one chunk: removals happen now, additions are queued. */
  void check(ChunkEntry entry, long now) {
    ChunkHandle chunk = entry.handle();
    ready.remove(chunk);
    if (membership.isBusy(chunk)) {
      return;
    }
    charge(entry, Optional.empty());
    if (!restored.reconcile(entry) || metadata.isDeleted(entry)) {
      return;
    }
    blockedWrites.abandonReopeningForOrphan(entry);
    Facts facts = facts(entry, now);
    if (facts.members().stream().noneMatch(copy -> isBad(copy.health()))) {
      blockedWrites.resetExclusions(chunk);
    }
    replacedInPart.set(chunk, !ReplicationPlanner.replacedInPart(facts).isEmpty());
    for (Step step : planner.plan(facts)) {
      switch (step) {
        case AddCopy add -> ready.add(chunk, priority(entry, facts, add));

        case DropCopy drop -> membership.remove(entry, drop.member(), drop.reason());
        case LeaveOut out -> blockedWrites.exclude(entry, out.member(), now);
      }
    }
  }

  /**
   * Starts queued copies; returns whether more could start at once.
   *
   * @param maxOrdinary limits the copies of chunks that neither are endangered nor block writes
   */
  boolean dispatch(long now, int maxOrdinary) {
    unpark();
    int ordinary = 0;
    for (Slice slice = new Slice(clock, DISPATCH_SLICE); slice.take(); ) {
      if (ready.isEmpty()) {
        unpark();
      }
      if (ready.isEmpty() || allTargetsAreBusy(ready.hasUrgent())) {
        return false;
      }
      if (!ready.hasUrgent() && ++ordinary > maxOrdinary) {
        break;
      }
      ChunkEntry entry = metadata.chunk(ready.removeFirst());
      if (entry != null && mayStart(entry)) {
        // Plan again: the chunk may have waited for a long time.
        Facts facts = facts(entry, now);
        addition(facts).ifPresent(add -> start(entry, add, priority(entry, facts, add)));
      }
    }
    return true;
  }

  private boolean mayStart(ChunkEntry entry) {
    ChunkHandle chunk = entry.handle();
    return !membership.isBusy(chunk)
        && !metadata.isDeleted(entry)
        && !watcher.holdForReport(entry)
        && !watcher.holdForReport(chunk, replicas.of(chunk).keySet());
  }

  private boolean allTargetsAreBusy(boolean urgent) {
    return budget(urgent).isUsedUp()
        || (!placer.anyCandidate(server -> mayReceive(server, urgent))
            && placer.anyCandidate(_ -> true));
  }

  /** Queues one chunk of each server that is no longer busy. */
  private void unpark() {
    unpark(parked, this::mayReceive);
    unpark(parkedAtSource, (server, urgent) -> budget(urgent).maySend(server));
  }

  private void unpark(Map<ServerId, RepairQueue> queues, BiPredicate<ServerId, Boolean> isFree) {
    queues.forEach(
        (server, queue) -> queue.moveTo(ready, isFree.test(server, queue.hasUrgent()) ? 1 : 0));
    queues.values().removeIf(RepairQueue::isEmpty);
  }

  /** Removes all members of a dead server if each is replaced in part, and otherwise none. */
  void giveUp(ServerId server, long now) {
    int held = metadata.read(view -> view.chunkCountAt(server));
    if (held > replacedInPart.size() || replacedInPart.size() > MAX_GIVEN_UP) {
      return;
    }
    Map<ChunkEntry, Member> members = new LinkedHashMap<>();
    for (ChunkHandle chunk = replacedInPart.higher(new ChunkHandle(0));
        chunk != null;
        chunk = replacedInPart.higher(chunk)) {
      ChunkEntry entry = metadata.chunk(chunk);
      if (entry != null && !membership.isBusy(chunk)) {
        ReplicationPlanner.replacedInPart(facts(entry, now)).stream()
            .map(Copy::member)
            .filter(member -> member.server().equals(server))
            .forEach(member -> members.put(entry, member));
      }
    }
    if (members.size() == held) {
      members.forEach(
          (entry, member) -> membership.remove(entry, member, RemovalReason.REPLACED_IN_PART));
    }
  }

  /** Whether a copy of the chunk counts against the budget. Only {@link #check} notices its end. */
  boolean isCharged(ChunkHandle chunk) {
    return budget.isCharged(chunk);
  }

  void forget(ChunkHandle chunk) {
    replacedInPart.remove(chunk);
    ready.remove(chunk);
    budget.release(chunk);
    urgentBudget.release(chunk);
    blockedWrites.resetExclusions(chunk);
  }

  Facts facts(ChunkEntry entry, long now) {
    return repairFacts.of(entry, moves, now);
  }

  Optional<AddCopy> addition(Facts facts) {
    return planner.plan(facts).stream()
        .filter(AddCopy.class::isInstance)
        .map(AddCopy.class::cast)
        .findFirst();
  }

  /** A chunk that no server can take leaves the queue until its next check. */
  private void start(ChunkEntry entry, AddCopy add, int priority) {
    ChunkHandle chunk = entry.handle();
    boolean urgent = priority <= RepairQueue.ENDANGERED;
    Optional<ServerId> source = onlySource(entry);
    if (source.isPresent() && !budget(urgent).maySend(source.get())) {
      parkedAtSource.computeIfAbsent(source.get(), _ -> new RepairQueue()).add(chunk, priority);
      return;
    }
    Predicate<ServerId> hasBudget = server -> mayReceive(server, urgent);
    Optional<Candidate> target = placer.choose(entry, bestTargets(entry, priority, hasBudget));
    if (target.isPresent() && hasBudget.test(target.get().server())) {
      addLearner(entry, target.get());
      return;
    }
    queue.dependOnAll(chunk);
    if (target.isEmpty() && priority != RepairQueue.MISPLACED && isInUse(entry)) {
      placer.askForRoom(entry, repairFacts.occupied(entry));
    }
    if (target.isPresent()) {
      parked.computeIfAbsent(target.get().server(), _ -> new RepairQueue()).add(chunk, priority);
    } else if (add.good() == 0) {
      rebuildInPlace(entry, placer.candidatesFor(entry, hasBudget));
    } else {
      useOccupiedServer(entry, add);
    }
  }

  /** One removed file does not have to give way to the repair of another. */
  private boolean isInUse(ChunkEntry entry) {
    return metadata.file(entry).filter(file -> file.place() == FileEntry.Place.VISIBLE).isPresent();
  }

  /** A sample of the best servers for a copy. They are busy only if the copy should wait. */
  private List<Candidate> bestTargets(
      ChunkEntry entry, int priority, Predicate<ServerId> hasBudget) {
    if (priority == RepairQueue.MISPLACED) {
      List<Candidate> idle = misplacement.targets(entry, hasBudget, clock.nanos());
      return idle.isEmpty() ? misplacement.targets(entry, _ -> true, clock.nanos()) : idle;
    }
    Predicate<ServerId> isFree = Predicate.not(repairFacts.occupied(entry)::contains);
    List<Candidate> idle = placer.candidatesFor(entry, isFree.and(hasBudget));
    List<Candidate> idleAndSafe = onSafeRacks(entry, priority, idle);
    if (!idleAndSafe.isEmpty()) {
      return idleAndSafe;
    }
    List<Candidate> any = placer.candidatesFor(entry, isFree);
    if (any.isEmpty() && priority == RepairQueue.WRITES_BLOCKED) {
      return placer.standInsFor(entry, isFree);
    }
    List<Candidate> safe = onSafeRacks(entry, priority, any);
    if (!safe.isEmpty()) {
      return safe;
    }
    return idle.isEmpty() ? any : idle;
  }

  /** Replaces a useless replica, because no server without one has room. */
  private void useOccupiedServer(ChunkEntry entry, AddCopy add) {
    List<Candidate> candidates =
        repairFacts.occupied(entry).stream()
            .flatMap(server -> placer.candidateFor(entry, server).stream())
            .toList();
    blockedWrites.deleteSpareOrphan(entry, RepairFacts.servers(candidates));
    occupiedTargets.resolve(
        entry, server -> chooseOnly(server, entry, candidates).isPresent(), clock.nanos());
    blockedWrites
        .onFailedDisk(entry)
        .filter(member -> chooseOnly(member.server(), entry, candidates).isPresent())
        .ifPresent(member -> blockedWrites.reconfigureWithout(entry, member, clock.nanos()));
    blockedWrites
        .toReplace(entry, RepairFacts.servers(candidates))
        .flatMap(member -> chooseOnly(member.server(), entry, candidates))
        .ifPresentOrElse(
            same -> replace(entry, same, RemovalReason.MEMBER_BLOCKS_WRITES),
            () -> blockedWrites.makeRoom(entry, add.without()));
  }

  /** Empty unless the server is a candidate with room for the chunk. */
  private Optional<Candidate> chooseOnly(
      ServerId server, ChunkEntry entry, List<Candidate> candidates) {
    return placer.choose(
        entry, candidates.stream().filter(one -> one.server().equals(server)).toList());
  }

  /** A copy waits for a busy server rather than be misplaced, unless it is of a last replica. */
  private List<Candidate> onSafeRacks(ChunkEntry entry, int priority, List<Candidate> candidates) {
    boolean coded = metadata.stripe(entry.handle()).isPresent();
    if (!coded && priority <= RepairQueue.ENDANGERED) {
      return candidates;
    }
    Predicate<ServerId> isSafe = coded ? placer.onSafeRack(entry) : placer.onSecondRack(entry);
    return candidates.stream().filter(one -> isSafe.test(one.server())).toList();
  }

  /**
   * Replaces a corrupt or former replica, because every other server has a member of the stripe.
   * Block repair comes first, since it needs the others only where this one is corrupt.
   */
  private void rebuildInPlace(ChunkEntry entry, List<Candidate> candidates) {
    long now = clock.nanos();
    if (entry.active().members().stream()
        .anyMatch(member -> health.of(entry, member, now) == Health.REPAIRING)) {
      return;
    }
    placer
        .choose(
            entry,
            candidates.stream().filter(one -> entry.learnerAt(one.server()).isEmpty()).toList())
        .ifPresentOrElse(
            target -> rebuildOn(entry, target),
            () -> occupiedTargets.freeServerInStripe(entry, server -> needsServer(entry, server)));
  }

  /** Whether this server has room for the chunk, and none outside its stripe has, busy or not. */
  private boolean needsServer(ChunkEntry entry, ServerId server) {
    return placer.choose(entry, placer.candidate(server).stream().toList()).isPresent()
        && placer.choose(entry, placer.candidatesFor(entry, _ -> true)).isEmpty();
  }

  private void rebuildOn(ChunkEntry entry, Candidate target) {
    if (entry.active().memberAt(target.server()).isPresent()) {
      replace(entry, target, RemovalReason.REBUILT_IN_PLACE);
    } else {
      addLearner(entry, target);
    }
  }

  private void addLearner(ChunkEntry entry, Candidate target) {
    membership.addLearner(entry, placer.place(target));
    charge(entry, Optional.of(target.server()));
  }

  private void replace(ChunkEntry entry, Candidate target, RemovalReason reason) {
    if (membership.replace(entry, placer.place(target), reason)) {
      charge(entry, Optional.of(target.server()));
    }
  }

  /** A server that still owes its report may have a replica of the chunk already. */
  private boolean mayReceive(ServerId server, boolean urgent) {
    return budget(urgent).mayReceive(server) && !watcher.owesReport(server);
  }

  private CopyBudget budget(boolean urgent) {
    return urgent ? urgentBudget : budget;
  }

  private Optional<ServerId> onlySource(ChunkEntry entry) {
    List<ServerId> reporting =
        entry.active().members().stream()
            .map(Member::server)
            .filter(replicas.of(entry.handle())::containsKey)
            .toList();
    return reporting.size() == 1 ? Optional.of(reporting.getFirst()) : Optional.empty();
  }

  private void charge(ChunkEntry entry, Optional<ServerId> additional) {
    budget.charge(entry, additional);
    if ((additional.isPresent() || !entry.learners().isEmpty()) && health.isEndangered(entry)) {
      urgentBudget.charge(entry, additional);
    } else {
      urgentBudget.release(entry.handle());
    }
  }

  /** The number of further losses that would destroy the chunk, unless it blocks writes. */
  private int priority(ChunkEntry entry, Facts facts, AddCopy add) {
    if (facts.goal() > Math.max(1, health.goal(entry))) {
      return RepairQueue.MISPLACED;
    }
    if (!health.isEndangered(entry)) {
      return Math.max(RepairQueue.ENDANGERED + 1, Math.max(add.good(), facts.spareMembers() + 1));
    }
    return facts.sealed() ? RepairQueue.ENDANGERED : RepairQueue.WRITES_BLOCKED;
  }

  private static boolean isBad(Health health) {
    return health == Health.DAMAGED
        || health == Health.CORRUPT
        || health == Health.BEHIND
        || health == Health.LOST;
  }
}
