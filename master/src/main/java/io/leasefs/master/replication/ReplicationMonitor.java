package io.leasefs.master.replication;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.api.AdminApi.QuarantinedCopy;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.DeleteCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ChangeReason;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.ForgetClients;
import io.leasefs.master.log.Operation.JoinReplica;
import io.leasefs.master.log.Operation.OrderReplica;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.Operation.RemoveReplica;
import io.leasefs.master.placement.PlacementPolicy.Candidate;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.repair.Quarantine;
import io.leasefs.master.repair.ReplicationPlanner;
import io.leasefs.master.repair.ReplicationPlanner.AddCopy;
import io.leasefs.master.repair.ReplicationPlanner.Copy;
import io.leasefs.master.repair.ReplicationPlanner.DropCopy;
import io.leasefs.master.repair.ReplicationPlanner.Facts;
import io.leasefs.master.repair.ReplicationPlanner.Health;
import io.leasefs.master.repair.ReplicationPlanner.LeaveOut;
import io.leasefs.master.repair.ReplicationPlanner.Step;
import io.leasefs.master.state.ChunkEntry;
import io.leasefs.master.state.ChunkEntry.Learner;
import io.leasefs.master.state.ChunkEntry.Pending;
import io.leasefs.master.state.ClientEntry;
import io.leasefs.master.state.FileEntry;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ReplicaPlacer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is looked at once a second: chunks to close, copies to make or drop, servers to empty,
 * things to forget. Copies are neither made nor dropped before every living server has reported
 * what it has. Tasks of the control loop only.
 */
public final class ReplicationMonitor {
  private static final Logger logger = LoggerFactory.getLogger(ReplicationMonitor.class);
  private static final long EVERY_NANOS = 1_000_000_000;

  /** Chunks looked at in one turn. */
  private static final int SCAN = 2_000;

  /** Copies under way at most: of the cluster, and into one server. */
  private static final int COPIES = 64;

  private static final int COPIES_INTO_SERVER = 4;

  /** An ordered copy that takes longer is given up. */
  private static final long COPY_NANOS = 600_000_000_000L;

  /** A client and its results are kept so long after its session's end. */
  private static final long FORGET_NANOS = 600_000_000_000L;

  /** Of so many purged chunks, the newest, it is known that they were. */
  private static final int PURGED = 100_000;

  private final LeaderContext context;
  private final Reconfigurator changes;
  private final ChunkCloser clients;
  private final ReplicaPlacer placer;
  private final ReplicationPlanner planner = new ReplicationPlanner();
  private final BlockRepair blockRepair;

  /** Since when a server has no session, as this leader saw it. */
  private final Map<ServerId, Long> awaySince = new TreeMap<>();

  /** Since when a client's session has ended, as this leader saw it. */
  private final Map<ClientId, Long> endedSince = new TreeMap<>();

  /** Since when each learner is on its way, as this leader saw it. */
  private final Map<ChunkHandle, Long> copyingSince = new TreeMap<>();

  /** Members that have not told of what they must have. */
  private final Map<CopyName, Lacking> lackingSince = new HashMap<>();

  /** The members of a birth have one replica id together: only with the server it names a copy. */
  private record CopyName(ChunkHandle chunk, Member member) {}

  /** Since when a member lacks this version, or its seal, as this leader saw it. */
  private record Lacking(long version, boolean sealed, long sinceNanos) {}

  private record Try(long nextNanos, long pauseNanos) {}

  /** When a learner of the chunk may be tried to be taken in again. */
  private final Map<ChunkHandle, Try> joins = new TreeMap<>();

  /** When a bad member of the open chunk may be tried to be left out again. */
  private final Map<ChunkHandle, Try> leaving = new TreeMap<>();

  private final Map<ChunkHandle, AddCopy> needed = new TreeMap<>();
  private final Set<ChunkHandle> ordering = new TreeSet<>();

  /** Since when a copy is there of a chunk that the log does not know, as this leader saw it. */
  private final Map<AdminApi.CopyName, Long> unknownSince = new HashMap<>();

  /** Chunks of files that this leader has purged: the log said that they are to go. */
  private final Set<ChunkHandle> purged = new LinkedHashSet<>();

  /** Servers that could take copies when this turn began. */
  private final Set<ServerId> roomy = new TreeSet<>();

  private ChunkHandle cursor = new ChunkHandle(0);

  /** The log once went on without a part that was lost. */
  private boolean raised;

  private boolean purging;

  public ReplicationMonitor(
      LeaderContext context, Reconfigurator changes, ChunkCloser clients, ReplicaPlacer placer) {
    this.context = context;
    this.changes = changes;
    this.clients = clients;
    this.placer = placer;
    this.blockRepair = new BlockRepair(context);
  }

  public void tick(long now) {

    dropDoomed();
    noteAway(now);
    handOverDraining();
    forget(now);

    if (reportsIn()) {
      learners(now);
      scan(now);
      order(now);
    }
  }

  /** Every server that lives has told this leader what it has. */
  public boolean reportsIn() {
    for (Server server : context.servers.all()) {
      if (context.session(server.id()).isPresent() && !server.reportedInFull()) {
        return false;
      }
    }
    return true;
  }

  // ------------------------------------------------------------------ servers

  private void noteAway(long now) {
    for (Server server : context.servers.all()) {
      if (context.session(server.id()).isPresent()) {
        awaySince.remove(server.id());
      } else {
        awaySince.putIfAbsent(server.id(), now);
      }
    }
  }

  /** Three times T without a session: its copies are made elsewhere. */
  private boolean isLost(ServerId server, long now) {
    if (context.servers.find(server) == null) {
      return true;
    }
    Long since = awaySince.get(server);
    return since != null && now - since > 3 * context.settings.terms().ttlNanos();
  }

  /**
   * Leases of a server that is to be emptied move to another member, each once nothing is pending.
   * The change begins before the lease is given back, so that what writers wait for is only what
   * cannot be done while the old primary still takes mutations.
   */
  private void handOverDraining() {
    for (Server server : context.servers.all()) {
      if (!server.draining() || server.session().isEmpty()) {
        continue;
      }
      for (ChunkHandle chunk : context.read(view -> view.leasesOf(server.session().get()))) {
        ChunkEntry entry = context.chunk(chunk);
        if (entry != null && entry.pending().isEmpty() && hasHeir(entry, server.id())) {
          changes.requests().want(chunk, ChangeReason.HAND_OVER, true, false, Set.of());
        }
      }
    }
  }

  private boolean hasHeir(ChunkEntry entry, ServerId draining) {
    for (Member member : entry.active().members()) {
      if (!member.server().equals(draining)
          && !context.suspect(member.server())
          && !context.draining(member.server())) {
        return true;
      }
    }
    return false;
  }

  // ------------------------------------------------------------------ copies

  /** Learners: told whom to copy, and taken in when they have caught up. */
  private void learners(long now) {
    List<ChunkHandle> chunks = context.read(view -> view.chunksWithLearners());
    copyingSince.keySet().retainAll(chunks);
    joins.keySet().retainAll(chunks);
    for (ChunkHandle chunk : chunks) {
      copyingSince.putIfAbsent(chunk, now);
      ChunkEntry entry = context.chunk(chunk);
      if (entry != null) {
        learners(entry);
      }
    }
  }

  /** Those of one chunk; whoever has nothing to copy, or nobody to copy from, is told no more. */
  private void learners(ChunkEntry entry) {
    Map<ServerId, Command> orders = new TreeMap<>();
    if (!context.isDeleted(entry)) {
      for (Learner learner : entry.learners()) {
        CopyCommand order = learner(entry, learner);
        if (order != null) {
          orders.put(learner.member().server(), order);
        }
      }
    }
    context.outbox.replace(entry.handle(), Outbox.Slot.COPY, orders);
  }

  /** What it is to copy now; null where nothing. */
  private @Nullable CopyCommand learner(ChunkEntry entry, Learner learner) {
    ServerId server = learner.member().server();
    ChunkHandle chunk = entry.handle();
    Optional<ReplicaReport> report = context.replicas.find(chunk, server);
    boolean mine = report.isPresent() && report.get().replica().equals(learner.member().replica());
    if (!context.incarnation(server).equals(Optional.of(learner.incarnation()))) {
      return null; // it cannot join any more: it is given up, and made anew if it is needed
    }
    if (entry.seal().isPresent()
        && mine
        && report.get().state() == ReplicaState.SEALED
        && report.get().seal().equals(entry.seal())) {
      join(entry, learner);
      return null;
    }
    if (entry.seal().isEmpty()
        && changes.driver().settings(entry).caughtUp().contains(learner.member().replica())
        && entry.pending().isEmpty()
        && mayTry(joins, chunk)) {
      changes.requests().want(chunk, ChangeReason.MEMBER_JOINS, false, false, Set.of());
    }
    if (report.isPresent() && !mine && isInTheWay(entry, server, report.get())) {
      if (needsRoom(entry) && !isWhole(entry, report.get())) {
        delete(server, report.get());
      } // else it is deleted as any stranger's, once nothing is under way
      return null;
    }
    Member source = source(entry, Optional.of(server));
    if (source == null) {
      return null;
    }
    return new CopyCommand(
        entry.spec(),
        learner.member(),
        entry.active().version(),
        source,
        context.address(source.server()),
        entry.seal());
  }

  /** A change in vain costs writers a moment each time: tried ever more seldom. */
  private boolean mayTry(Map<ChunkHandle, Try> tries, ChunkHandle chunk) {
    long now = context.clock.nanos();
    Try last = tries.get(chunk);
    if (last != null && now < last.nextNanos) {
      return false;
    }
    long pause = last == null ? 2 * EVERY_NANOS : Math.min(60 * EVERY_NANOS, 2 * last.pauseNanos);
    tries.put(chunk, new Try(now + pause, pause));
    return true;
  }

  private void join(ChunkEntry entry, Learner learner) {
    if (!ordering.add(entry.handle())) {
      return;
    }
    propose(
        entry.handle(),
        new JoinReplica(
            entry.handle(),
            learner.member().server(),
            learner.member().replica(),
            learner.incarnation(),
            entry.seal().orElseThrow().lengthBytes(),
            entry.seal().orElseThrow().checksum()),
        EventKind.REPLICA_ADDED,
        learner.member().server());
  }

  /**
   * From whom to copy: a primary first, then each good member in its turn. Nobody tells the master
   * of a copy that fails; one that goes well is not disturbed by an order with another source.
   */
  private @Nullable Member source(ChunkEntry entry, Optional<ServerId> without) {
    List<Member> sources = new ArrayList<>();
    for (Member member : entry.active().members()) {
      if (without.equals(Optional.of(member.server()))
          || context.suspect(member.server())
          || isBad(health(entry, member, 0))) {
        continue;
      }
      boolean primary = entry.active().primary().equals(Optional.of(member.server()));
      sources.add(primary ? 0 : sources.size(), member);
    }
    long now = context.clock.nanos();
    long takenNanos = now - copyingSince.getOrDefault(entry.handle(), now);
    return ReplicationPlanner.source(sources, takenNanos).orElse(null);
  }

  private static boolean isBad(Health health) {
    return health == Health.DAMAGED
        || health == Health.ROTTEN
        || health == Health.BEHIND
        || health == Health.LOST;
  }

  private void scan(long now) {
    raised = context.read(StateView::generation) > 0;
    roomy.clear();
    placer.candidates(Set.of()).forEach(candidate -> roomy.add(candidate.server()));
    List<ChunkEntry> entries = context.read(view -> view.chunksAfter(cursor, SCAN));
    for (ChunkEntry entry : entries) {
      cursor = entry.handle();
      look(entry, now);
    }
    for (ChunkHandle chunk : List.copyOf(needed.keySet())) {
      ChunkEntry entry = context.chunk(chunk);
      if (entry == null) {
        needed.remove(chunk);
      } else {
        look(entry, now);
      }
    }
    if (entries.size() < SCAN) {
      cursor = new ChunkHandle(0);
      lackingSince.keySet().removeIf(copy -> context.chunk(copy.chunk()) == null);
      leaving.keySet().removeIf(chunk -> context.chunk(chunk) == null);
      blockRepair.forgetGone();
      strangers(now);
    }
  }

  private void look(ChunkEntry entry, long now) {
    ChunkHandle chunk = entry.handle();
    needed.remove(chunk);
    if (!context.isDeleted(entry)) {
      blockRepair.look(entry, now);
    }
    Facts facts = facts(entry, now);
    if (facts == null || ordering.contains(chunk)) {
      return;
    }
    if (raised && isAheadOfTheLog(entry)) {
      changes.requests().want(chunk, ChangeReason.REOPEN, false, false, Set.of());
      return;
    }
    if (facts.members().stream().noneMatch(copy -> isBad(copy.health()))) {
      leaving.remove(chunk);
    }
    for (Step step : planner.plan(facts)) {
      switch (step) {
        case AddCopy add -> needed.put(chunk, add);
        case DropCopy drop -> drop(drop);
        case LeaveOut out -> leaveOut(entry, out.member());
      }
    }
  }

  /**
   * Its copies went on in a part of the log that is lost, and no longer have what the log says that
   * is sealed. Nobody could read it before the next writer opens it: so it is reopened now, with
   * all that they have, and sealed again as any chunk that nobody writes to.
   */
  private boolean isAheadOfTheLog(ChunkEntry entry) {
    boolean idle = entry.seal().isPresent() && entry.pending().isEmpty();
    return idle
        && !entry.sealedForEver()
        && entry.references() == 1
        && entry.active().members().stream().anyMatch(member -> hasGoneOn(entry, member))
        && changes.driver().canBeReopened(entry);
  }

  private boolean hasGoneOn(ChunkEntry entry, Member member) {
    return context
        .replicas
        .find(entry.handle(), member.server())
        .filter(report -> report.replica().equals(member.replica()))
        .filter(report -> report.accepted() > entry.active().version())
        .isPresent();
  }

  /**
   * A member of an open chunk has no good copy. Where it is written to, its primary finds out and
   * goes on without it; where nobody writes, nothing would happen until somebody does, and the
   * chunk had one copy less for so long.
   */
  private void leaveOut(ChunkEntry entry, Member out) {
    int standing = 0;
    for (Member member : entry.active().members()) {
      if (!member.equals(out)
          && !context.suspect(member.server())
          && !isBad(health(entry, member, 0))) {
        standing++;
      }
    }
    if (standing >= changes.driver().settings(entry).minReplicas()
        && mayTry(leaving, entry.handle())) {
      changes
          .requests()
          .want(entry.handle(), ChangeReason.MEMBER_FAILED, false, false, Set.of(out.server()));
    }
  }

  /** Null where the chunk is about to go anyway. */
  private @Nullable Facts facts(ChunkEntry entry, long now) {
    if (context.isDeleted(entry)) {
      return null;
    }
    FileEntry file = context.read(view -> view.file(entry.spec().file())).orElseThrow();
    List<Copy> members = new ArrayList<>();
    for (Member member : entry.active().members()) {
      members.add(new Copy(member, health(entry, member, now)));
    }
    List<Copy> learners = new ArrayList<>();
    for (Learner learner : entry.learners()) {
      boolean going =
          context.incarnation(learner.member().server()).equals(Optional.of(learner.incarnation()))
              && now - copyingSince.getOrDefault(entry.handle(), now) < COPY_NANOS
              && !disksFailed(learner.member().server())
              && !isUseless(entry, learner)
              && !changes.driver().needsCopy(entry.handle(), learner.member());
      learners.add(new Copy(learner.member(), going ? Health.GOOD : Health.LOST));
    }
    int goal = file.replication();
    return new Facts(
        entry.handle(),
        goal,
        ControlSettings.minReplicas(goal),
        entry.seal().isPresent(),
        entry.pending().isPresent(),
        members,
        learners,
        takers(entry));
  }

  /** Servers that could take a copy now; an old one that lies there is deleted first. */
  private Set<ServerId> takers(ChunkEntry entry) {
    Set<ServerId> takers = new TreeSet<>(roomy);
    for (ServerId server : context.replicas.of(entry.handle()).keySet()) {
      if (entry.active().memberAt(server).isEmpty()) {
        takers.remove(server);
      }
    }
    return takers;
  }

  /**
   * True where this copy can only be made anew: it is damaged, or it was copied from the chunk
   * while that was open, or sealed by an earlier version, and the chunk has been sealed since
   * without it; or its server refuses to make it, because an older copy has landed there that is no
   * older in what it has. That one goes when there are enough others, and until then another server
   * takes the next copy.
   */
  private boolean isUseless(ChunkEntry entry, Learner learner) {
    Optional<ReplicaReport> report =
        context.replicas.find(entry.handle(), learner.member().server());
    if (report.isEmpty()) {
      return false;
    }
    long version = entry.active().version();
    if (!report.get().replica().equals(learner.member().replica())) {
      // a member's that it replaces is deleted for it
      return report.get().accepted() >= version
          && !isMember(entry, learner.member().server(), report.get().replica());
    }
    ReplicaState state = report.get().state();
    boolean early = state != ReplicaState.SEALED || report.get().accepted() < version;
    boolean sealed = entry.seal().isPresent() && entry.pending().isEmpty();
    return state == ReplicaState.DAMAGED || (sealed && early);
  }

  private boolean disksFailed(ServerId server) {
    Server known = context.servers.find(server);
    return known != null && known.disksFailed();
  }

  private Health health(ChunkEntry entry, Member member, long now) {
    ServerId server = member.server();
    if (context.session(server).isEmpty()) {
      lackingSince.remove(new CopyName(entry.handle(), member));
      return now > 0 && isLost(server, now) ? Health.LOST : Health.AWAY;
    }
    Optional<ReplicaReport> report = context.replicas.find(entry.handle(), server);
    if (entry.isReplaced(member)
        || (report.isPresent() && report.get().replica().equals(ReplicaReport.UNKNOWN))) {
      return Health.DAMAGED;
    }
    boolean mine = report.isPresent() && report.get().replica().equals(member.replica());
    boolean damaged =
        mine
            ? report.get().state() == ReplicaState.DAMAGED
                || changes.driver().needsCopy(entry.handle(), member)
            : changes.driver().lacks(entry.handle(), member);
    if (damaged) {
      return !blockRepair.isMendable(entry, member)
          ? Health.DAMAGED
          : now > 0 && blockRepair.isAwaited(entry, member, now) ? Health.MENDING : Health.ROTTEN;
    }
    if (lacks(entry, member, mine ? report : Optional.empty())) {
      if (isSoForLong(entry, member, now)) {
        long started = context.replicas.accepted(entry.handle(), member);
        // who lost its version start is no more than a damaged one; another may only not know yet
        return mine && started >= entry.active().version() ? Health.BEHIND : Health.DAMAGED;
      }
      if (mine) {
        changes.seals().settleAgain(entry, server);
      }
    } else {
      lackingSince.remove(new CopyName(entry.handle(), member));
    }
    return context.draining(server) ? Health.DRAINING : Health.GOOD;
  }

  /**
   * True where a member has not told that it has what the log says it has stored: its version
   * start, or its seal. A disk was replaced, or a power cut has taken records of a {@code
   * replicated} file and what stands behind them; or it only does not know yet that its seal is
   * committed. A birth may not have reached each member, and of an open chunk a member tells when
   * it starts a version, and in full reports.
   */
  private boolean lacks(ChunkEntry entry, Member member, Optional<ReplicaReport> mine) {
    Server known = context.servers.find(member.server());
    if (known == null || !known.reportedInFull()) {
      return false;
    }
    if (entry.seal().isPresent() && mine.isEmpty()) {
      return true;
    }
    if (entry.pending().isPresent()) {
      return false; // whoever takes part in the change tells what it has
    }
    long version = entry.active().version();
    return entry.seal().isPresent()
        ? !mine.flatMap(ReplicaReport::seal).equals(entry.seal())
        : version > 1 && context.replicas.accepted(entry.handle(), member) < version;
  }

  /** What was stored a moment ago may be told with the next heartbeat only. */
  private boolean isSoForLong(ChunkEntry entry, Member member, long now) {
    if (now == 0) {
      return true; // nobody copies from there
    }
    long version = entry.active().version();
    boolean sealed = entry.seal().isPresent();
    CopyName name = new CopyName(entry.handle(), member);
    Lacking lacking = lackingSince.get(name);
    if (lacking == null || lacking.version() != version || lacking.sealed() != sealed) {
      lacking = new Lacking(version, sealed, now);
      lackingSince.put(name, lacking);
    }
    return now - lacking.sinceNanos() > context.settings.terms().ttlNanos();
  }

  private Optional<Candidate> taker(ChunkEntry entry, Set<ServerId> without) {
    return taker(entry, placer.candidates(without));
  }

  private Optional<Candidate> taker(ChunkEntry entry, List<Candidate> candidates) {
    return placer.choose(entry, candidates);
  }

  private List<Candidate> only(ServerId server) {
    return placer.candidates(Set.of()).stream()
        .filter(candidate -> candidate.server().equals(server))
        .toList();
  }

  /**
   * For people: what a copy of the chunk waits for that is missing, or is to move away from a
   * server that is emptied; empty where all are where they should be.
   */
  public Optional<AdminApi.Wait> whyNotWhole(ChunkEntry entry, long now) {
    Facts facts = facts(entry, now);
    if (facts == null) {
      return Optional.empty();
    }
    long staying = facts.members().stream().filter(c -> c.health() == Health.GOOD).count();
    if (staying >= facts.goal()) {
      return Optional.empty();
    }
    String what =
        "a copy waits: " + staying + " of " + facts.goal() + " are good, on servers that stay";
    for (Copy learner : facts.learners()) {
      if (learner.health() == Health.GOOD) {
        ServerId server = learner.member().server();
        return Optional.of(
            new AdminApi.Wait(
                entry.handle(),
                what + "; one is being made at " + server,
                Optional.of(server),
                -1));
      }
    }
    if (planner.plan(facts).stream().noneMatch(AddCopy.class::isInstance)) {
      for (Copy copy : facts.members()) {
        Long since = awaySince.get(copy.member().server());
        if (copy.health() == Health.AWAY && since != null) {
          return Optional.of(
              new AdminApi.Wait(
                  entry.handle(),
                  what + "; " + copy.member().server() + " is away, and may yet come back",
                  Optional.of(copy.member().server()),
                  Math.max(0, since + 3 * context.settings.terms().ttlNanos() - now)));
        }
      }
    }
    for (Copy copy : facts.members()) {
      if (copy.health() == Health.MENDING || copy.health() == Health.ROTTEN) {
        ServerId server = copy.member().server();
        return Optional.of(
            new AdminApi.Wait(
                entry.handle(),
                what + "; bad blocks of the one at " + server + " are fetched from the others",
                Optional.of(server),
                -1));
      }
    }
    boolean taken = taker(entry, context.replicas.of(entry.handle()).keySet()).isPresent();
    return Optional.of(
        new AdminApi.Wait(
            entry.handle(),
            what
                + (taken
                    ? "; one more is made in its turn"
                    : "; no other server that takes copies has room for one: start one more, or"
                        + " take a drained one back"),
            Optional.empty(),
            -1));
  }

  /** Orders copies, the most urgent first, as long as there is room for more under way. */
  private void order(long now) {
    if (needed.isEmpty()) {
      return;
    }
    Map<ServerId, Integer> into = new TreeMap<>();
    int underWay = ordering.size();
    for (ChunkHandle chunk : context.read(view -> view.chunksWithLearners())) {
      ChunkEntry entry = context.chunk(chunk);
      if (entry != null) {
        for (Learner learner : entry.learners()) {
          underWay++;
          into.merge(learner.member().server(), 1, Integer::sum);
        }
      }
    }
    List<AddCopy> adds = new ArrayList<>(needed.values());
    adds.sort(ReplicationPlanner.urgency());
    for (AddCopy add : adds) {
      if (underWay >= COPIES) {
        return;
      }
      ChunkEntry entry = context.chunk(add.chunk());
      if (entry == null) {
        continue;
      }
      Set<ServerId> without = new TreeSet<>(add.without());
      // an old copy there is deleted first
      without.addAll(context.replicas.of(add.chunk()).keySet());
      into.forEach(
          (server, count) -> {
            if (count >= COPIES_INTO_SERVER) {
              without.add(server);
            }
          });
      Optional<Candidate> chosen = taker(entry, without);
      Optional<ReplicaId> replaced = Optional.empty();
      if (chosen.isEmpty()) {
        Optional<Member> lost = toReplace(entry);
        chosen = lost.flatMap(member -> taker(entry, only(member.server())));
        replaced = lost.map(Member::replica);
      }
      if (chosen.isEmpty()) {
        makeRoom(entry, add.without());
        continue;
      }
      ServerId taker = chosen.get().server();
      Placement place = placer.place(chosen.get()); // may throw: nothing is noted before
      if (!ordering.add(add.chunk())) {
        continue;
      }
      underWay++;
      into.merge(taker, 1, Integer::sum);
      copyingSince.put(add.chunk(), now);
      logger.info("copy ordered chunk={} to={} good={}", add.chunk(), taker, add.good());
      context.propose(
          new OrderReplica(context.role().term(), add.chunk(), place, replaced),
          (committed, failure) -> {
            ordering.remove(add.chunk());
            needed.remove(add.chunk());
            changes.sync(add.chunk());
            ChunkEntry ordered = context.chunk(add.chunk());
            if (ordered != null) {
              learners(ordered);
            }
          });
    }
  }

  /**
   * Where no other server is left, a member whose copy is gone, is damaged for good, or lacks what
   * only a whole copy can give it, makes room for a new one: two of three servers may have lost
   * power before a young chunk was first flushed, or after the third was copied anew, or have been
   * given empty disks. Never one that waits for room or for blocks, which may be the last that
   * outlives the keeper; and only while the keeper of all that was acknowledged is heard (see
   * {@link #hasKeeper}).
   */
  private Optional<Member> toReplace(ChunkEntry entry) {
    if (entry.pending().isEmpty() || entry.seal().isPresent() || !needsRoom(entry)) {
      return Optional.empty();
    }
    return entry.active().members().stream()
        .filter(member -> roomy.contains(member.server()))
        .filter(member -> !context.suspect(member.server()) && !entry.isReplaced(member))
        .filter(
            member -> changes.driver().isLost(entry.handle(), member) || isCondemned(entry, member))
        .findFirst();
  }

  private boolean isCondemned(ChunkEntry entry, Member member) {
    return context
        .replicas
        .find(entry.handle(), member.server())
        .filter(report -> report.condemned() && isMember(entry, member.server(), report.replica()))
        .isPresent();
  }

  /**
   * Nobody can take a copy: if a chunk's writing stands still for want of one, an old copy that is
   * in the way goes, one at a time; while it lies there, it might stand still for ever.
   */
  private void makeRoom(ChunkEntry entry, Set<ServerId> without) {
    if (!needsRoom(entry)) {
      return;
    }
    for (Map.Entry<ServerId, ReplicaReport> one : context.replicas.of(entry.handle()).entrySet()) {
      ServerId server = one.getKey();
      ReplicaReport report = one.getValue();
      if (!without.contains(server)
          && !context.suspect(server)
          && !context.draining(server)
          && !disksFailed(server)
          && isOutside(entry, server, report)
          && !isWhole(entry, report)) {
        delete(server, report);
        return;
      }
    }
  }

  /** Writing stands still for want of a copy, and an old one may be deleted for that. */
  private boolean needsRoom(ChunkEntry entry) {
    boolean standsStill =
        entry.pending().isPresent()
            ? changes.driver().waitsForReplicas(entry)
            : standing(entry) < changes.driver().settings(entry).minReplicas();
    return standsStill && hasKeeper(entry) && source(entry, Optional.empty()) != null;
  }

  /**
   * The learner was ordered before it was known that an old copy lies at its server which has
   * started as much as the active version. That one is not overwritten: it has to be deleted.
   */
  private boolean isInTheWay(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return isOutside(entry, server, report) && accepted(server, report) >= entry.active().version();
  }

  /** Members with which its primary can write now. */
  private int standing(ChunkEntry entry) {
    Set<ServerId> blamed = changes.failures().blamed(entry);
    int standing = 0;
    for (Member member : entry.active().members()) {
      if (!context.suspect(member.server())
          && !blamed.contains(member.server())
          && !isReportedBad(entry, member)) {
        standing++;
      }
    }
    return standing;
  }

  /**
   * True where a member of a chunk that is written to is known that has all that was ever
   * acknowledged, so that an old copy elsewhere may be deleted though fewer members than usual are
   * good:
   *
   * <ul>
   *   <li>While a change waits for others it is the lone seed. An acknowledgement takes an append
   *       by every member of the active version, and the version start before it put all that was
   *       acknowledged earlier into each of them. The seed is one of them, certain, and has
   *       promised the pending version, so nothing is acknowledged without its knowing from then
   *       on. So it is where a sealed chunk is opened again; an old copy that holds the seal stays
   *       there, for it may be byte for byte as good ({@link #isWhole}).
   *   <li>With no change under way it is the primary, by the same argument: nothing is acknowledged
   *       without its append. A sealed chunk with no change under way is not written to.
   *   <li>It is heard, and whole.
   *   <li>The old copy has nothing that counts, now or later. It is neither member nor learner, and
   *       no target: the pending version names no seed yet. A server gets a replica id once, so
   *       none of these can it become again; nothing is recovered from it, and its start of a
   *       version that was given up is in no configuration.
   *   <li>What arrives late is checked again: the order names the replica id, and a newer copy at
   *       that server has another one.
   * </ul>
   */
  private boolean hasKeeper(ChunkEntry entry) {
    Optional<Member> keeper =
        entry.pending().isPresent()
            ? changes.driver().loneSeed(entry)
            : entry
                .lease()
                .filter(lease -> !lease.revoked() && lease.version() == entry.active().version())
                .flatMap(lease -> entry.active().memberAt(lease.server()));
    return keeper.isPresent()
        && !context.suspect(keeper.get().server())
        && !isReportedBad(entry, keeper.get());
  }

  /** It holds the seal that is logged: of the bytes below it, nobody has more. */
  private static boolean isWhole(ChunkEntry entry, ReplicaReport report) {
    return entry.seal().isPresent()
        && report.state() != ReplicaState.DAMAGED
        && report.seal().equals(entry.seal());
  }

  /** The chunk is sealed, and a member that is heard holds the seal: all that there is of it. */
  private boolean isHeldWhole(ChunkEntry entry) {
    return entry.active().members().stream().anyMatch(member -> holdsSeal(entry, member));
  }

  /** It is heard, and its copy is whole. */
  private boolean holdsSeal(ChunkEntry entry, Member member) {
    return !context.suspect(member.server())
        && context
            .replicas
            .find(entry.handle(), member.server())
            .filter(report -> report.replica().equals(member.replica()))
            .filter(report -> isWhole(entry, report))
            .isPresent();
  }

  private void drop(DropCopy drop) {
    if (!ordering.add(drop.chunk())) {
      return;
    }
    logger.info("copy given up chunk={} at={} why=\"{}\"", drop.chunk(), drop.member(), drop.why());
    propose(
        drop.chunk(),
        new RemoveReplica(
            context.role().term(), drop.chunk(), drop.member().server(), drop.member().replica()),
        EventKind.REPLICA_REMOVED,
        drop.member().server());
  }

  private void propose(ChunkHandle chunk, Operation operation, EventKind kind, ServerId server) {
    context.propose(
        operation,
        (committed, failure) -> {
          ordering.remove(chunk);
          if (committed != null && committed.result().isApplied()) {
            context.event(kind, Optional.of(server), Optional.of(chunk), 0, Map.of());
          }
          changes.sync(chunk);
        });
  }

  /** Copies that the log does not count: deleted where that harms nobody. */
  private void strangers(long now) {
    Set<AdminApi.CopyName> unknown = new HashSet<>();
    for (Server server : context.servers.all()) {
      if (context.suspect(server.id()) || !server.reportedInFull()) {
        continue;
      }
      for (ChunkHandle chunk : context.replicas.at(server.id())) {
        ReplicaReport report = context.replicas.find(chunk, server.id()).orElse(null);
        if (report == null) {
          continue;
        }
        ChunkEntry entry = context.chunk(chunk);
        if (entry != null) {
          stranger(entry, server.id(), report);
        } else {
          unknown.add(new AdminApi.CopyName(server.id(), chunk));
          unknown(server.id(), report, now);
        }
      }
    }
    unknownSince.keySet().retainAll(unknown);
  }

  private void stranger(ChunkEntry entry, ServerId server, ReplicaReport report) {
    if (isOutside(entry, server, report)
        && entry.pending().isEmpty()
        && (accepted(server, report) <= entry.active().version()
            ? good(entry) >= leastGoodToDelete(entry, report)
                || (!isWhole(entry, report) && isHeldWhole(entry))
            : isLeftOver(entry, report))) {
      delete(server, report);
    }
  }

  /**
   * It had started a reopening, as its seed, and was damaged; the next one was abandoned before it
   * had a seed, so the chunk is sealed as it was before, and what this copy started is in no
   * configuration and never will be. No version can be recovered from it, and each member holds the
   * seal. It would keep its server from taking a good copy until somebody writes to the chunk.
   */
  private boolean isLeftOver(ChunkEntry entry, ReplicaReport report) {
    return report.state() == ReplicaState.DAMAGED
        && entry.seal().isPresent()
        && good(entry) == entry.active().members().size()
        && entry.active().members().stream().allMatch(member -> holdsSeal(entry, member));
  }

  /** Of no chunk of the log: at once only where this leader itself has seen its file purged. */
  private void unknown(ServerId server, ReplicaReport report, long now) {
    AdminApi.CopyName name = new AdminApi.CopyName(server, report.spec().handle());
    long since = unknownSince.computeIfAbsent(name, copy -> now);
    if (purged.contains(name.chunk())
        || (reasonOfUnknown(name.chunk()) == QuarantineReason.UNKNOWN
            && name.chunk().value() <= context.read(StateView::lastApplied)
            && now - since >= context.settings.quarantineNanos())) {
      delete(server, report);
    }
  }

  private QuarantineReason reasonOfUnknown(ChunkHandle chunk) {
    return Quarantine.ofUnknown(chunk, context.read(StateView::generation));
  }

  /** All copies that are in quarantine, by server and chunk. */
  public List<QuarantinedCopy> quarantined() {
    List<QuarantinedCopy> copies = new ArrayList<>();
    for (Server server : context.servers.all()) {
      for (ChunkHandle chunk : new TreeSet<>(context.replicas.at(server.id()))) {
        context
            .replicas
            .find(chunk, server.id())
            .flatMap(report -> quarantined(server.id(), report))
            .ifPresent(copies::add);
      }
    }
    return copies;
  }

  private Optional<QuarantinedCopy> quarantined(ServerId server, ReplicaReport report) {
    AdminApi.CopyName name = new AdminApi.CopyName(server, report.spec().handle());
    ChunkEntry entry = context.chunk(name.chunk());
    QuarantineReason reason;
    long left = -1;
    if (entry != null) {
      if (isCounted(entry, server, report.replica())
          || !Quarantine.isAhead(
              highest(server, report), entry.active().version(), entry.lastVersion())) {
        return Optional.empty();
      }
      reason = QuarantineReason.AHEAD;
    } else if (purged.contains(name.chunk())) {
      return Optional.empty();
    } else {
      reason = reasonOfUnknown(name.chunk());
      if (reason == QuarantineReason.UNKNOWN) {
        long now = context.clock.nanos();
        long since = unknownSince.getOrDefault(name, now);
        left = Math.max(0, since + context.settings.quarantineNanos() - now);
      }
    }
    return Optional.of(
        new QuarantinedCopy(
            name,
            report.replica(),
            report.spec().file(),
            report.state(),
            highest(server, report),
            report.lengthBytes(),
            reason,
            left));
  }

  /** An operator's order; false where no such copy is in quarantine. */
  public boolean deleteQuarantined(AdminApi.CopyName name, ReplicaId replica) {
    Optional<ReplicaReport> report =
        context
            .replicas
            .find(name.chunk(), name.server())
            .filter(one -> one.replica().equals(replica))
            .filter(one -> quarantined(name.server(), one).isPresent());
    report.ifPresent(one -> delete(name.server(), one));
    return report.isPresent();
  }

  /** True for a copy of before: neither the log nor a change counts on it. */
  private boolean isOutside(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return !isCounted(entry, server, report.replica())
        && report.promised() <= entry.lastVersion()
        && !Quarantine.isAhead(
            highest(server, report), entry.active().version(), entry.lastVersion());
  }

  /** A member that is being replaced has nothing that counts any more. */
  private static boolean isCounted(ChunkEntry entry, ServerId server, ReplicaId replica) {
    return entry.learnerAt(server).isPresent()
        ? entry.learner(server, replica).isPresent()
        : isMember(entry, server, replica);
  }

  private long highest(ServerId server, ReplicaReport report) {
    return Math.max(accepted(server, report), report.promised());
  }

  /** It may have started versions since it was reported. */
  private long accepted(ServerId server, ReplicaReport report) {
    Member copy = new Member(server, report.disk(), report.replica());
    return context.replicas.accepted(report.spec().handle(), copy);
  }

  private void delete(ServerId server, ReplicaReport report) {
    context.outbox.put(
        server,
        Outbox.Slot.DELETE,
        new DeleteCommand(report.spec().handle(), report.replica(), highest(server, report)),
        1);
  }

  private static boolean isMember(ChunkEntry entry, ServerId server, ReplicaId replica) {
    Optional<Member> member = entry.active().memberAt(server);
    return member.isPresent()
        && (member.get().replica().equals(replica) || replica.equals(ReplicaReport.UNKNOWN));
  }

  /** A damaged one makes room for a good one as soon as that can be made. */
  private int leastGoodToDelete(ChunkEntry entry, ReplicaReport report) {
    return report.state() == ReplicaState.DAMAGED && !report.mendable()
        ? 1
        : changes.driver().settings(entry).minReplicas();
  }

  /** Its server has another copy, or a damaged one; of an open copy it may have told nothing. */
  private boolean isReportedBad(ChunkEntry entry, Member member) {
    return context
        .replicas
        .find(entry.handle(), member.server())
        .filter(
            report ->
                !report.replica().equals(member.replica())
                    || report.state() == ReplicaState.DAMAGED)
        .isPresent();
  }

  private int good(ChunkEntry entry) {
    int good = 0;
    for (Member member : entry.active().members()) {
      if (!isReportedBad(entry, member)
          && context.replicas.accepted(entry.handle(), member) == entry.active().version()
          && !context.suspect(member.server())) {
        good++;
      }
    }
    return good;
  }

  // ------------------------------------------------------------------ garbage

  private void dropDoomed() {
    for (ChunkHandle chunk : context.read(view -> view.doomedChunksInUse(1_000))) {
      ChunkEntry entry = context.chunk(chunk);
      if (entry == null || entry.pending().filter(Pending::seal).isPresent()) {
        continue;
      }
      // What would make it writable again may never have enough copies: it is not waited for.
      if (entry.pending().isPresent() && entry.seal().isPresent()) {
        changes.sync(chunk); // abandons the reopening
      } else if (entry.pending().isPresent()) {
        changes.requests().want(chunk, ChangeReason.DELETE, true, true, Set.of());
      } else {
        clients.sealUnused(entry, ChangeReason.DELETE);
      }
    }
    if (purging) {
      return;
    }
    long before = context.clock.wallMillis() - context.settings.trashExpiryMillis();
    List<Trashed> trash = context.read(view -> view.trash());
    if (!trash.isEmpty() && trash.get(trash.size() - 1).deletedMillis() < before) {
      once(new EmptyTrash(Optional.empty(), before));
      return;
    }
    List<FileId> files = context.read(view -> view.purgeable(1_000));
    if (!files.isEmpty()) {
      purge(files);
    }
  }

  private void purge(List<FileId> files) {
    List<ChunkHandle> chunks = new ArrayList<>();
    for (FileId file : files) {
      context.read(view -> view.file(file)).map(FileEntry::chunks).ifPresent(chunks::addAll);
    }
    chunks.removeIf(this::hasCopyAhead);
    purging = true;
    context.propose(
        new PurgeFiles(files),
        (committed, failure) -> {
          purging = false;
          for (ChunkHandle chunk : chunks) {
            changes.sync(chunk);
            if (context.chunk(chunk) == null && purged.add(chunk) && purged.size() > PURGED) {
              var oldest = purged.iterator();
              oldest.next();
              oldest.remove();
            }
          }
        });
  }

  private boolean hasCopyAhead(ChunkHandle chunk) {
    for (Map.Entry<ServerId, ReplicaReport> one : context.replicas.of(chunk).entrySet()) {
      if (quarantined(one.getKey(), one.getValue()).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private void once(Operation operation) {
    purging = true;
    context.propose(operation, (committed, failure) -> purging = false);
  }

  private void forget(long now) {
    List<ClientEntry> ended = context.read(view -> view.endedClients());
    Set<ClientId> present = new TreeSet<>();
    long through = 0;
    for (ClientEntry client : ended) {
      present.add(client.client());
      long since = endedSince.computeIfAbsent(client.client(), id -> now);
      if (now - since >= FORGET_NANOS) {
        through = Math.max(through, client.endedAt());
      }
    }
    endedSince.keySet().retainAll(present);
    if (through > 0 && !purging) {
      once(new ForgetClients(context.role().term(), through));
    }
  }
}
